#!/bin/bash
# Runs a trainer under Slurm, attached over TLS to a node on another machine. See docs/how-to/train-on-a-cluster.md.
#
#   sbatch [SLURM OPTIONS] trainer.sbatch CREDENTIALS FOLDER PYTHON-ARGUMENTS...
#   sbatch --gpus-per-node=1 trainer.sbatch ~/wards.credentials ~/ward-cnn ~/ward-cnn/train.py
#
# CREDENTIALS is the file from `althing trainer grant`, and FOLDER is your copy of the approved code. Submit from another
# directory, because a log or an output inside FOLDER changes its hash. These variables are optional:
#
#   PYTHON                         the interpreter that has althing-node (default: python3)
#   RANKS_PER_NODE                 the processes on each machine, usually one for each GPU (default: 1). They share
#                                  one task, so pass a --cpus-per-task that is enough for all of them
#   ALTHING_TRAINER_IDLE_MINUTES   how long to keep the allocation while no job needs the trainer (default: 30)
#
#SBATCH --job-name=althing-trainer
#SBATCH --ntasks-per-node=1
#SBATCH --requeue
#SBATCH --open-mode=append
#SBATCH --signal=B:USR1@60
set -euo pipefail

if (($# < 3)); then
	echo "Usage: sbatch [SLURM OPTIONS] trainer.sbatch CREDENTIALS FOLDER PYTHON-ARGUMENTS..." >&2
	exit 2
fi
ALTHING_TRAINER_CREDENTIALS=$(realpath "$1")
ALTHING_TRAINER_FOLDER=$(realpath "$2")
shift 2
export ALTHING_TRAINER_CREDENTIALS ALTHING_TRAINER_FOLDER
export ALTHING_TRAINER_IDLE_MINUTES="${ALTHING_TRAINER_IDLE_MINUTES:-30}"
export PYTHONUNBUFFERED=1
# The approved hash does not cover bytecode, which could run in place of the source. `althing trainer add` removes it too.
find "$ALTHING_TRAINER_FOLDER" \( -name .venv -o -name venv \) -prune -o -type d -name __pycache__ -prune -exec rm -rf {} +

command=("${PYTHON:-python3}")
ranks_per_node="${RANKS_PER_NODE:-1}"
if ((ranks_per_node * SLURM_JOB_NUM_NODES > 1)); then
	# This script runs on the allocation's first machine. Jobs that share it get different ports.
	command+=(-m torch.distributed.run --nnodes="$SLURM_JOB_NUM_NODES" --nproc_per_node="$ranks_per_node"
		--rdzv_backend=c10d --rdzv_endpoint="$(hostname):$((20000 + SLURM_JOB_ID % 10000))"
		--rdzv_id="$SLURM_JOB_ID.${SLURM_RESTART_COUNT:-0}")
fi

# Slurm requeues a preempted job itself, but not one that reaches its time limit. The signal announces that limit.
# The node keeps the model, so there is nothing to save first.
trap 'echo "Requeuing, because the allocation is about to end."; scontrol requeue "$SLURM_JOB_ID"' USR1

echo "Starting the trainer on $(hostname), after ${SLURM_RESTART_COUNT:-0} restarts."
# In Slurm 22.05 and some later versions, srun does not inherit this option.
srun --kill-on-bad-exit ${SLURM_CPUS_PER_TASK:+--cpus-per-task="$SLURM_CPUS_PER_TASK"} "${command[@]}" "$@" &
step=$!
# Bash runs a trap only between commands or during `wait`, which then returns early.
until wait "$step"; do
	status=$?
	kill -0 "$step" 2>/dev/null || exit "$status"
done
