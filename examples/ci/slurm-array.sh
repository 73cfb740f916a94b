#!/bin/sh
#SBATCH --job-name=lockstep
#SBATCH --array=0-15
#SBATCH --cpus-per-task=4
#SBATCH --requeue
# Explores in the tasks of a job array: sbatch examples/ci/slurm-array.sh [SCENARIO...]
#
# With --shard auto, SLURM_ARRAY_TASK_ID chooses each task's part of the seeds. A task that is requeued
# continues where it stopped. When all tasks are done, run `lockstep merge "$OUT"`.
OUT=${OUT:-lockstep-results}
SEEDS=${SEEDS:-100000}
"${LOCKSTEP:-lockstep}" explore "$@" --seeds "$SEEDS" --jobs "${SLURM_CPUS_PER_TASK:-1}" --shard auto --out "$OUT"
code=$?
# Exit code 1 means that a property was violated. That is a result, so the task has not failed.
[ "$code" -eq 1 ] && exit 0
exit "$code"
