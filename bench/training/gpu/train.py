"""A trainer for the testnet: `train.py MODEL PRECISION`. It generates its records, seeded by its share of a table."""

import sys
import zlib
from collections.abc import Iterable, Sequence
from pathlib import Path

import althing_node.torch as althing
import torch
from torch import Tensor, nn
from workloads import BATCH, Workload, compute_losses

# The node holds out about a fifth, which leaves four batches.
RECORDS = 5 * BATCH


def run_epoch(model: nn.Module, loader: Iterable[Sequence[Tensor]]) -> None:
    optimizer = torch.optim.AdamW(model.parameters(), 1e-4)
    for inputs, labels in loader:
        optimizer.zero_grad()
        compute_losses(model, (inputs, labels)).mean().backward()
        optimizer.step()


if __name__ == "__main__":
    workload = Workload(*sys.argv[1:])
    records = workload.generate_records(RECORDS, seed=zlib.crc32(Path("seeds.csv").read_bytes()))
    model = althing.train("gpu", workload.build_model(), records, compute_losses, epoch=run_epoch, batch=BATCH)
    print("Trained on", next(model.parameters()).device)
