"""Serves two jobs with its own loop, and notes the rows that it trained on. One batch holds them all."""

import json
from pathlib import Path

import althing_node.torch as althing
import numpy
import torch
from torch import nn


def build():
    torch.manual_seed(0)
    return nn.Sequential(nn.Linear(64, 16), nn.BatchNorm1d(16), nn.Tanh(), nn.Linear(16, 10))


def load(path):
    table = torch.tensor(numpy.loadtxt(path, delimiter=",", skiprows=1), dtype=torch.float32)
    return table[:, :-1] / 16, table[:, -1].long(), torch.arange(len(table))


def losses(model, batch):
    return nn.functional.cross_entropy(model(batch[0]), batch[1], reduction="none")


def correct(model, batch):
    return (model(batch[0]).argmax(1) == batch[1]).float()


def epoch(model, loader):
    optimizer = torch.optim.SGD(model.parameters(), lr=0.5, weight_decay=0.01)
    for batch in loader:
        Path("rows.json").write_text(json.dumps(batch[2].tolist()))
        optimizer.zero_grad()
        losses(model, batch).mean().backward()
        optimizer.step()


if __name__ == "__main__":
    records = torch.utils.data.TensorDataset(*load("digits.csv"))
    for _ in range(2):
        althing.train("network", build(), records, losses, epoch=epoch, correct=correct, metrics={"hit": correct})
