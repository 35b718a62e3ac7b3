"""Recognizes the 26 capital letters from 16 measurements of their shapes."""

import althing_node.torch as althing
import pandas
import torch
from torch import Tensor, nn
from torch.utils.data import TensorDataset

table = pandas.read_csv("letter-recognition.csv")
letters = torch.tensor([ord(letter) - ord("A") for letter in table.pop("lettr")])
# Every measurement runs from 0 to 15. Scaling by the records' own means would leak them.
shapes = torch.tensor((table.values - 7.5) / 2.5, dtype=torch.float32)
records = TensorDataset(shapes, letters)

model = nn.Sequential(nn.Linear(16, 128), nn.Tanh(), nn.Linear(128, 26))


def losses(model: nn.Module, batch: list[Tensor]) -> Tensor:
    x, y = batch
    return nn.functional.cross_entropy(model(x), y, reduction="none")


def correct(model: nn.Module, batch: list[Tensor]) -> Tensor:
    x, y = batch
    return torch.eq(model(x).argmax(1), y)


model = althing.train("letters", model, records, losses, correct=correct)
