"""A small convolutional network for 8x8 digits, with its training loop."""

import zlib

import numpy
import torch
from torch import nn
from torch.nn import functional

Records = tuple[torch.Tensor, torch.Tensor]
BATCH = 32


def network() -> nn.Module:
    torch.manual_seed(0)
    return nn.Sequential(nn.Conv2d(1, 8, 3), nn.BatchNorm2d(8), nn.ReLU(), nn.Flatten(), nn.Linear(288, 10))


def load_data(path: str) -> tuple[Records, Records]:
    """Reads 64 pixels and the digit from each row. A hash of its pixels puts one row in five in the test set."""
    table = torch.from_numpy(numpy.loadtxt(path, numpy.float32, delimiter=",", skiprows=1))
    images, digits = table[:, :64].reshape(-1, 1, 8, 8) / 16, table[:, 64].long()
    is_test = torch.tensor([zlib.crc32(image.tobytes()) % 5 == 0 for image in images.numpy()])
    return (images[~is_test], digits[~is_test]), (images[is_test], digits[is_test])


def train(model: nn.Module, records: Records, epochs: int, learning_rate: float) -> float:
    """Returns the mean loss of the steps."""
    optimizer = torch.optim.SGD(model.parameters(), learning_rate)
    losses = []
    for _ in range(epochs):
        for images, digits in zip(records[0].split(BATCH), records[1].split(BATCH), strict=True):
            optimizer.zero_grad()
            loss = functional.cross_entropy(model(images), digits)
            loss.backward()
            optimizer.step()
            losses.append(loss.item())
    return float(numpy.mean(losses))


def test(model: nn.Module, records: Records) -> tuple[float, float]:
    """Returns the loss and the accuracy."""
    images, digits = records
    with torch.no_grad():
        scores = model.eval()(images)
    return functional.cross_entropy(scores, digits).item(), (scores.argmax(1) == digits).double().mean().item()
