"""The script of the PyTorch tutorial, with its model on the GPU: `digits.py PRECISION`."""

import sys
from collections.abc import Sequence

import althing_node.torch as althing
import pandas
import torch
from torch import Tensor, nn
from torch.utils.data import TensorDataset
from workloads import DEVICE, Classifier, compute_losses


def find_correct(model: nn.Module, batch: Sequence[Tensor]) -> Tensor:
    return model(batch[0]).argmax(1) == batch[1]


table = pandas.read_csv("digits-8x8.csv")
digits = torch.tensor(table.pop("digit").values)
images = torch.tensor(table.values / 16, dtype=torch.float32).view(-1, 1, 8, 8)

network = nn.Sequential(nn.Conv2d(1, 16, 3, padding=1), nn.Tanh(), nn.MaxPool2d(2), nn.Flatten(), nn.Linear(256, 10))
model = Classifier(network, sys.argv[1] == "bfloat16").to(DEVICE)
model = althing.train("gpu", model, TensorDataset(images, digits), compute_losses, correct=find_correct)
print("Trained on", next(model.parameters()).device)
