"""Trains a million parameters at a rate that jumps twice, and saves the large tensor before and after each epoch."""

import althing_node.torch as althing
import numpy
import torch
from torch import nn

RATES = iter(enumerate([0.05, 0.05, 1.5, 0.05, 0.005]))


def losses(model, batch):
    return nn.functional.cross_entropy(model(batch[0]), batch[1], reduction="none")


def epoch(model, loader):
    number, rate = next(RATES)
    optimizer = torch.optim.SGD(model.parameters(), lr=rate)
    before = model[3].weight.detach().clone()
    (batch,) = loader
    losses(model, batch).mean().backward()
    optimizer.step()
    rows = torch.tensor([len(batch[1])])
    torch.cat([rows, before.flatten(), model[3].weight.detach().flatten()]).numpy().tofile(f"epoch-{number}.bin")


if __name__ == "__main__":
    torch.manual_seed(0)
    layers = [nn.Linear(64, 1000), nn.BatchNorm1d(1000), nn.Tanh(), nn.Linear(1000, 1000), nn.Tanh()]
    table = torch.tensor(numpy.loadtxt("digits.csv", delimiter=",", skiprows=1), dtype=torch.float32)
    records = torch.utils.data.TensorDataset(table[:, :-1] / 16, table[:, -1].long())
    althing.train("wide", nn.Sequential(*layers, nn.Linear(1000, 10)), records, losses, epoch=epoch)
