# shellcheck shell=bash

# expect CODE TEXT COMMAND...: ends the script unless the command exits with CODE and prints TEXT.
expect() {
    local output code=0
    output=$("${@:3}" 2>&1) || code=$?
    # Failure reports wrap long lines, with an indent. Undo the wrapping before searching for $2.
    if [[ $code == "$1" && ${output//$'\n           '/ } == *"$2"* ]]; then return; fi
    echo "$output" >&2
    echo "FAILED: ${*:3}: exit code $code; expected $1 and the text '$2'" >&2
    exit 1
}
