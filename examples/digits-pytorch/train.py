"""Classifies handwritten digits with a small convolutional network."""

import althing_node.torch as althing
import pandas
import torch
from torch import nn
from torch.utils.data import DataLoader, TensorDataset, random_split

table = pandas.read_csv("digits-8x8.csv")
digits = torch.tensor(table.pop("digit").values)
images = torch.tensor(table.values / 16, dtype=torch.float32).view(-1, 1, 8, 8)
records, test_set = random_split(TensorDataset(images, digits), [0.8, 0.2], torch.Generator().manual_seed(0))

model = nn.Sequential(
    nn.Conv2d(1, 16, 3, padding=1), nn.Tanh(), nn.MaxPool2d(2),
    nn.Conv2d(16, 32, 3, padding=1), nn.Tanh(), nn.MaxPool2d(2),
    nn.Flatten(), nn.Linear(128, 10),
)  # fmt: skip


def losses(model, batch):
    x, y = batch
    return nn.functional.cross_entropy(model(x), y, reduction="none")


def correct(model, batch):
    x, y = batch
    return model(x).argmax(1) == y


model = althing.train("digits-pytorch", model, records, losses, correct=correct)

model.eval()
x, y = next(iter(DataLoader(test_set, len(test_set))))
print(f"{(model(x).argmax(1) == y).float().mean():.1%} accuracy on {len(y)} test digits")
