"""A small network for 8x8 digits and its training, for the Flower app and the FLARE job."""

import os

import numpy
import torch
from torch import nn

# As in most projects, the device is chosen on import, so before any server code is tried.
DEVICE = "cuda" if torch.cuda.is_available() else "cpu"
BATCH = 32


class Network(nn.Sequential):  # type: ignore[misc]
    def __init__(self) -> None:
        torch.manual_seed(0)
        super().__init__(nn.Conv2d(1, 16, 3), nn.ReLU(), nn.Flatten(), nn.Linear(576, 10))


def run_epoch(model: nn.Module) -> tuple[int, float]:
    """Trains on this site's digits, and returns their number and the last loss."""
    table = torch.from_numpy(numpy.loadtxt("digits-8x8.csv", numpy.float32, delimiter=",", skiprows=1)).to(DEVICE)
    optimizer = torch.optim.Adam(model.to(DEVICE).parameters(), 0.01)
    for rows in table.split(BATCH):
        optimizer.zero_grad()
        with torch.autocast(DEVICE, torch.bfloat16, enabled=os.environ["BENCH_PRECISION"] == "bfloat16"):
            loss = nn.functional.cross_entropy(model(rows[:, :64].view(-1, 1, 8, 8) / 16), rows[:, 64].long())
        loss.backward()
        optimizer.step()
    print("Trained on", loss.device)
    return len(table), loss.item()
