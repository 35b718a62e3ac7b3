"""ResNet-18 (He et al. 2016) on the bundled MNIST images, as a server for narrowRing.ts.

It first prints the model's tensors as a JSON line, followed by their initial values. Each request is a JSON line and
the values of all tensors as float32. The answer to `train` is a line and the change of those values, and the answer
to `evaluate` is a line.
"""

import gzip
import json
import sys
from itertools import pairwise
from pathlib import Path

import numpy as np
import torch
from torch import Tensor, nn
from torch.nn import functional

DATA = Path(__file__).parents[3] / "data"
TEST_IMAGES, BATCH, LEARNING_RATE, MOMENTUM = 1000, 32, 0.02, 0.5
DECAY_PER_ROUND = 0.9
# With the usual 0.1, the running statistics would lag behind the weights for the whole of so short a training.
STATISTICS_MOMENTUM = 0.5


def convolve(inputs: int, outputs: int, size: int, stride: int) -> nn.Sequential:
    convolution = nn.Conv2d(inputs, outputs, size, stride, size // 2, bias=False)
    return nn.Sequential(convolution, nn.BatchNorm2d(outputs, momentum=STATISTICS_MOMENTUM))


class Block(nn.Module):  # type: ignore[misc]
    def __init__(self, inputs: int, outputs: int) -> None:
        super().__init__()
        stride = outputs // inputs
        self.first = convolve(inputs, outputs, 3, stride)
        self.second = convolve(outputs, outputs, 3, 1)
        self.shortcut = nn.Identity() if stride == 1 else convolve(inputs, outputs, 1, stride)

    def forward(self, images: Tensor) -> Tensor:
        return functional.relu(self.second(functional.relu(self.first(images))) + self.shortcut(images))


def build_resnet() -> nn.Sequential:
    widths = [64, 64, 64, 128, 128, 256, 256, 512, 512]
    stem = [convolve(1, 64, 7, 2), nn.ReLU(), nn.MaxPool2d(3, 2, 1)]
    blocks = [Block(inputs, outputs) for inputs, outputs in pairwise(widths)]
    return nn.Sequential(*stem, *blocks, nn.AdaptiveAvgPool2d(1), nn.Flatten(), nn.Linear(512, 10))


def read_images() -> tuple[Tensor, Tensor]:
    """Returns the shuffled images, of shape [10000, 1, 28, 28], and their labels."""
    pixels = np.frombuffer(gzip.decompress((DATA / "mnist10k-images-idx3-ubyte.gz").read_bytes()), np.uint8, offset=16)
    labels = np.frombuffer(gzip.decompress((DATA / "mnist10k-labels-idx1-ubyte.gz").read_bytes()), np.uint8, offset=8)
    order = torch.randperm(len(labels))
    return torch.tensor(pixels).view(-1, 1, 28, 28)[order] / 255, torch.tensor(labels).long()[order]


def flatten(model: nn.Module) -> Tensor:
    return torch.cat([tensor.flatten().float() for tensor in model.state_dict().values()])


def load(model: nn.Module, values: Tensor) -> None:
    tensors = list(model.state_dict().values())
    for tensor, part in zip(tensors, values.split([tensor.numel() for tensor in tensors]), strict=True):
        tensor.copy_(part.view(tensor.shape))


def train(model: nn.Module, images: Tensor, labels: Tensor, steps: int, number: int) -> None:
    optimizer = torch.optim.SGD(model.parameters(), LEARNING_RATE * DECAY_PER_ROUND**number, MOMENTUM)
    order = torch.randperm(len(labels), generator=torch.Generator().manual_seed(number))
    for rows in order[: steps * BATCH].split(BATCH):
        optimizer.zero_grad()
        torch.autograd.backward(functional.cross_entropy(model(images[rows]), labels[rows]))
        optimizer.step()


def answer(facts: object, values: Tensor | None = None) -> None:
    sys.stdout.buffer.write(json.dumps(facts).encode() + b"\n")
    if values is not None:
        sys.stdout.buffer.write(values.numpy().tobytes())
    sys.stdout.buffer.flush()


def serve() -> None:
    torch.manual_seed(0)
    model = build_resnet()
    images, labels = read_images()
    start = flatten(model)
    answer([[name, list(tensor.shape)] for name, tensor in model.state_dict().items()], start)

    for line in sys.stdin.buffer:
        request = json.loads(line)
        values = torch.frombuffer(bytearray(sys.stdin.buffer.read(4 * len(start))), dtype=torch.float32)
        load(model, values)
        model.train(request["kind"] == "train")
        if model.training:
            own = slice(TEST_IMAGES + request["first"], TEST_IMAGES + request["first"] + request["records"])
            train(model, images[own], labels[own], request["steps"], request["round"])
            answer({}, flatten(model) - values)
        else:
            with torch.no_grad():
                scores, truth = model(images[:TEST_IMAGES]), labels[:TEST_IMAGES]
            accuracy = (scores.argmax(1) == truth).float().mean().item()
            answer({"accuracy": accuracy, "loss": functional.cross_entropy(scores, truth).item()})


if __name__ == "__main__":
    serve()
