#!/bin/sh
# Explores in several processes, or on hosts that share a file system, with GNU parallel:
#
#     examples/ci/parallel.sh [SCENARIO...]
#     HOSTS=a,b,c SHARDS=12 SEEDS=100000 OUT=results examples/ci/parallel.sh chaos
#
# Then merges the shards. The exit code is that of the merged result. If you stop the script and run
# the same command again, it continues where it stopped.
set -eu
SHARDS=${SHARDS:-4}
SEEDS=${SEEDS:-1000}
OUT=${OUT:-lockstep-results}
LOCKSTEP=${LOCKSTEP:-lockstep}
command -v parallel >/dev/null || { echo "parallel.sh: GNU parallel is not installed" >&2; exit 2; }
# Exit code 1 means that a property was violated. That is a result, so the other shards go on.
seq "$SHARDS" | parallel ${HOSTS:+--sshlogin "$HOSTS" --workdir .} --halt soon,fail=1 --quote \
    sh -c '"$@" || [ $? -eq 1 ]' shard \
    "$LOCKSTEP" explore "$@" --seeds "$SEEDS" --jobs 1 --shard "{}/$SHARDS" --out "$OUT"
exec "$LOCKSTEP" merge "$OUT"
