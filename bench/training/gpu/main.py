"""Runs the `gpu` benchmark, and prints its tables as JSON: `main.py PARTS TESTNET-COMMAND...`."""

import json
import sys
from collections.abc import Iterator, Sequence

import torch
from federations import run_testnet, start_loopback, time_private_round
from sensitivity import measure_sensitivity, try_random_loss
from steps import measure_steps, prepare_plain, time_step
from workloads import DEVICE, Row, list_workloads

Table = tuple[str, list[Row]]


def measure(parts: Sequence[str], command: Sequence[str]) -> Iterator[Table]:
    hardware = torch.cuda.get_device_name() if DEVICE == "cuda" else "CPU, with small models"
    yield "Device", [{"device": hardware, "PyTorch": torch.__version__}]
    timed = list_workloads("resnet", "lora")

    if "steps" in parts:
        measured = [measure_steps(workload) for workload in timed]
        yield "One step", [timings for timings, _ in measured]
        for workload, (_, profile) in zip(timed, measured, strict=True):
            yield f"Profile of a clipped step: {workload.model}, {workload.precision}", profile

    if "sensitivity" in parts:
        texts = list_workloads("lora-padded", "lora-ragged")
        rows = [measure_sensitivity(one, has_persons=False) for one in (*timed, *texts)]
        rows += [measure_sensitivity(one, has_persons=True) for one in timed]
        yield "What one record or person changes, over the charged bound", rows
        yield "Batches of a random loss", [try_random_loss(one) for one in list_workloads("resnet")]

    if "rounds" in parts:
        plain_ms = {workload: time_step(prepare_plain(workload)) for workload in timed}
        # The trainers need the memory.
        torch.cuda.empty_cache()
        yield "A private round at three nodes", [time_private_round(command, one, plain_ms[one]) for one in timed]

    if "jobs" in parts:
        torch.cuda.empty_cache()
        kinds, precisions = ("tutorial", "own loop", "flower", "flare"), ("default", "bfloat16")
        yield "Other jobs at three nodes", [run_testnet(command, kind, one) for kind in kinds for one in precisions]


if __name__ == "__main__":
    start_loopback()
    for title, rows in measure(sys.argv[1].split(","), sys.argv[2:]):
        print(json.dumps({"title": title, "rows": rows}), flush=True)
