"""Trains on three local nodes, whose trainers share the device."""

import fcntl
import gzip
import json
import os
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from workloads import BATCH, Row, Workload

HERE = Path(__file__).resolve().parent
DIGITS = HERE.parents[2] / "data" / "digits-8x8.csv.gz"
NODES = 3
ROUNDS = 6
# The testnet deals rows unevenly, and refuses a trainer with more records than its node has rows.
SEED_ROWS = 200 * BATCH
# The steps of ordinary training that cover the records of one round: four batches at each node.
PLAIN_STEPS_PER_ROUND = 4 * NODES

TUTORIAL_JOB = {
    "training": {"rounds": 12, "optimizer": "adam", "momentum": 0.5, "serverLearningRate": 0.03},
    "privacy": {"epsilon": 8, "samplingRate": 0.5, "clippingNorm": 1},
}
PRIVATE_JOB = {
    "training": {"rounds": ROUNDS, "evaluateEveryRounds": ROUNDS, "optimizer": "sgd", "serverLearningRate": 0.1},
    "privacy": {"epsilon": 8, "samplingRate": 1, "clippingNorm": 1},
}
OWN_LOOP_JOB = {"model": {"loop": "epoch"}, "training": {"rounds": 3}, "privacy": {"mechanism": "none"}}

# From linux/sockios.h and linux/if.h.
SET_INTERFACE_FLAGS, INTERFACE_UP = 0x8914, 1


def start_loopback() -> None:
    """Brings up the loopback interface of a new network namespace, and refuses any other network."""
    if len(Path("/proc/net/route").read_text().splitlines()) > 1:
        sys.exit("Flower and FLARE may contact their makers. Run this under `unshare --map-root-user --net`.")
    with socket.socket() as handle:
        fcntl.ioctl(handle, SET_INTERFACE_FLAGS, struct.pack("16sH22x", b"lo", INTERFACE_UP))


def run_testnet(command: Sequence[str], kind: str, precision: str) -> Row:
    """Returns the outcome of one job, and the median duration of its rounds after the first.

    Args:
        command: starts the testnet.
        kind: `tutorial`, `own loop`, `flower`, `flare`, or the model of a private job.
    """
    environment = {"BENCH_PRECISION": precision, "FLWR_TELEMETRY_ENABLED": "0", "FLWR_DISABLE_UPDATE_CHECK": "1"}
    with tempfile.TemporaryDirectory() as temporary:
        folder = Path(temporary)
        options = ["--json", f"--nodes={NODES}", f"--directory={folder}/nodes", *prepare_job(folder, kind, precision)]
        events = []
        with subprocess.Popen([*command, *options], env=os.environ | environment, stdout=subprocess.PIPE) as testnet:
            for line in testnet.stdout or ():
                print(line.decode(), end="", file=sys.stderr)
                events.append(json.loads(line))
        logs = "".join(path.read_text() for path in folder.glob("nodes/**/trainer.log"))

    print(logs, file=sys.stderr)
    row: Row = {"job": kind, "precision": precision}
    if testnet.returncode != 0:
        codes = (event["code"] for event in events if event["event"] == "failed")
        return row | {"outcome": f"failed: {next(codes, 'a check' if events else 'usage')}"}
    seconds = [event["seconds"] for event in events if event["event"] == "round"]
    remarks = [words for words in ("one by one", "not be rechecked") if words in logs]
    return row | {"outcome": ", ".join(["passed", *remarks]), "round s": statistics.median(seconds[1:])}


def prepare_job(folder: Path, kind: str, precision: str) -> list[str]:
    """Writes a job's files, and returns the testnet's options."""
    digits = folder / "digits-8x8.csv"
    digits.write_bytes(gzip.decompress(DIGITS.read_bytes()))
    if kind in ("flower", "flare"):
        data = [f"--data={digits}", "--label=digit", f"--out={folder}/out"]
        return [f"--{kind}={HERE}/apps", f"--python={sys.executable}", *data]

    seeds, job = folder / "seeds.csv", folder / "job.yaml"
    seeds.write_text("seed,label\n" + "".join(f"{row},{'abcdefghij'[row % 10]}\n" for row in range(SEED_ROWS)))
    job.write_text(json.dumps({"tutorial": TUTORIAL_JOB, "own loop": OWN_LOOP_JOB}.get(kind, PRIVATE_JOB)))
    options = [f"--trainer={HERE}", f"--job={job}"]
    if kind == "tutorial":
        return [*options, f"--data={digits}", "--label=digit", "--", sys.executable, "digits.py", precision]
    model = "resnet" if kind == "own loop" else kind
    return [*options, f"--data={seeds}", "--label=label", "--", sys.executable, "train.py", model, precision]


def time_private_round(command: Sequence[str], workload: Workload, plain_ms: float) -> Row:
    row = run_testnet(command, workload.model, workload.precision)
    if isinstance(seconds := row.get("round s"), str | None):
        return row
    return row | {"over plain steps": 1000 * seconds / (PLAIN_STEPS_PER_ROUND * plain_ms)}
