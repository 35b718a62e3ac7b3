"""Trains the mnist benchmark's network with Opacus on the pooled records: FOLDER.

FOLDER holds settings.json and float32 arrays (see mnistOpacus.ts). Prints one JSON object.
"""

import json
import sys
from pathlib import Path
from typing import Any

import numpy
import opacus
import torch
from opacus.accountants.utils import get_noise_multiplier
from opacus.optimizers import DPOptimizer
from opacus.utils.uniform_sampler import UniformWithReplacementSampler
from torch import Tensor, nn
from torch.nn.functional import cross_entropy

Records = tuple[Tensor, Tensor]


class FlattenChannelsLast(nn.Module):
    """Flattens images in Althing's order: height, width, channels."""

    def forward(self, images: Tensor) -> Tensor:
        return images.permute(0, 2, 3, 1).flatten(1)


def network(start: Tensor) -> nn.Module:
    """Returns `compact_convolutional` with Althing's flat parameters, whose kernels end in [inputs, outputs]."""
    model = nn.Sequential(
        nn.Conv2d(1, 16, 8, 2, padding=3), nn.GroupNorm(4, 16, eps=1e-3), nn.Tanh(), nn.MaxPool2d(2, 1),
        nn.Conv2d(16, 32, 4, 2), nn.GroupNorm(4, 32, eps=1e-3), nn.Tanh(), nn.MaxPool2d(2, 1),
        FlattenChannelsLast(), nn.Linear(512, 32), nn.Tanh(), nn.Linear(32, 10),
    )  # fmt: skip
    orders = {1: (0,), 2: (1, 0), 4: (2, 3, 1, 0)}
    tensors = [parameter.data.permute(orders[parameter.dim()]) for parameter in model.parameters()]
    for tensor, values in zip(tensors, start.split([tensor.numel() for tensor in tensors])):
        tensor.copy_(values.view(tensor.shape))
    return model


def train(model: nn.Module, records: Records, settings: dict[str, Any], noise_multiplier: float) -> None:
    images, labels = records
    private = opacus.GradSampleModule(model)
    adam = settings["learningRate"], tuple(settings["betas"]), settings["adamEpsilon"]
    optimizer = DPOptimizer(
        torch.optim.Adam(private.parameters(), *adam),
        noise_multiplier=noise_multiplier,
        max_grad_norm=settings["clippingNorm"],
        expected_batch_size=settings["expectedBatch"],
    )
    batches = UniformWithReplacementSampler(
        num_samples=len(labels), sample_rate=settings["samplingRate"], steps=settings["steps"]
    )
    for rows in batches:
        optimizer.zero_grad()
        cross_entropy(private(images[rows]), labels[rows]).backward()
        optimizer.step()


def main(folder: Path) -> None:
    def array(name: str) -> Tensor:
        return torch.from_numpy(numpy.fromfile(folder / name, numpy.float32))

    def records(name: str) -> Records:
        return array(f"{name}-features").view(-1, 1, 28, 28), array(f"{name}-labels").long()

    torch.set_num_threads(1)
    settings = json.loads((folder / "settings.json").read_text())
    torch.manual_seed(settings["seed"])
    images, labels = records("test")
    calibrated = get_noise_multiplier(
        target_epsilon=settings["epsilon"],
        target_delta=settings["delta"],
        sample_rate=settings["samplingRate"],
        steps=settings["steps"],
        accountant="prv",
    )
    runs = []
    for noise_multiplier in (calibrated, settings["otherMultiplier"]):
        model = network(array("start"))
        train(model, records("train"), settings, noise_multiplier)
        with torch.no_grad():
            correct = int((model.eval()(images).argmax(1) == labels).sum())
        runs.append({"noiseMultiplier": noise_multiplier, "accuracy": correct / len(labels)})
    with torch.no_grad():
        start_loss = float(cross_entropy(network(array("start"))(images), labels))
    versions = f"torch {torch.__version__}, opacus {opacus.__version__}"
    print(json.dumps({"versions": versions, "startLoss": start_loss, "calibrated": runs[0], "other": runs[1]}))


main(Path(sys.argv[1]))
