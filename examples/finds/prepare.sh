# shellcheck shell=sh
# Each command sources this file in its own folder. It finds the programs, and installs the pinned packages.
PATH=$PATH:$PWD/../../../build/dev
if ! command -v lockstep >/dev/null; then
    echo "lockstep is not in PATH; install it, or type in the repository: script/build dev lockstep" >&2
    exit 2
fi
if ! node -e 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)'; then
    echo "expected Node.js 26 or newer in PATH" >&2
    exit 2
fi
if ! cmp -s package-lock.json node_modules/.installed; then
    npm ci --ignore-scripts --no-audit --no-fund --loglevel=error >&2 || exit 2
    cp package-lock.json node_modules/.installed
fi
