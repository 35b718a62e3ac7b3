"""Trains the mnist benchmark's network with Opacus on the pooled records: FOLDER.

FOLDER holds runs.json and float32 arrays (see mnistOpacus.ts). Prints one JSON object.
"""

import json
import sys
from functools import cache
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
IMAGE = (1, 28, 28)
LOSS_TOLERANCE = 1e-4


class FlattenChannelsLast(nn.Module):
    """Flattens images in Althing's order: height, width, channels."""

    def forward(self, images: Tensor) -> Tensor:
        return images.permute(0, 2, 3, 1).flatten(1)


def modules_of(layer: dict[str, Any], shape: torch.Size) -> list[nn.Module]:
    """Translates one of Althing's layers, whose input has this shape: channels first, without the batch."""
    match layer:
        case {"kind": "conv2d", "kernelSize": kernel, "strides": strides}:
            convolution = nn.Conv2d(shape[0], layer["filters"], tuple(kernel), tuple(strides), bias=layer["useBias"])
            if layer["padding"] == "valid":
                return [convolution]
            rows, columns = (max(0, k - 1 - (n - 1) % s) for n, k, s in zip(shape[1:], kernel, strides))
            return [nn.ZeroPad2d((columns // 2, (columns + 1) // 2, rows // 2, (rows + 1) // 2)), convolution]
        case {"kind": "maxPool2d", "padding": "valid"}:
            return [nn.MaxPool2d(layer["poolSize"], layer.get("strides"))]
        case {"kind": "averagePool2d", "padding": "valid"}:
            return [nn.AvgPool2d(layer["poolSize"], layer.get("strides"))]
        case {"kind": "groupNorm"}:
            return [nn.GroupNorm(layer["groups"], shape[0], layer["epsilon"])]
        case {"kind": "activation"}:
            return [{"relu": nn.ReLU, "tanh": nn.Tanh, "sigmoid": nn.Sigmoid}[layer["function"]]()]
        case {"kind": "flatten"}:
            return [FlattenChannelsLast()]
        case {"kind": "dense"}:
            return [nn.Linear(shape[0], layer["units"], layer["useBias"])]
    raise ValueError(f"This script cannot translate the layer {layer}.")


def network(layers: list[dict[str, Any]], start: Tensor) -> nn.Module:
    """Returns the network with Althing's flat parameters, whose kernels end in [inputs, outputs]."""
    model = nn.Sequential()
    for layer in layers:
        model.extend(modules_of(layer, model(torch.zeros(1, *IMAGE)).shape[1:]))
    orders = {1: (0,), 2: (1, 0), 4: (2, 3, 1, 0)}
    tensors = [parameter.data.permute(orders[parameter.dim()]) for parameter in model.parameters()]
    for tensor, values in zip(tensors, start.split([tensor.numel() for tensor in tensors])):
        tensor.copy_(values.view(tensor.shape))
    return model


def optimizer_of(model: nn.Module, settings: dict[str, Any]) -> torch.optim.Optimizer:
    rate, momentum, adam = settings["learningRate"], settings["momentum"], settings.get("adaptive")
    if adam is None:
        return torch.optim.SGD(model.parameters(), rate, momentum)
    return torch.optim.Adam(model.parameters(), rate, (momentum, adam["secondMomentDecay"]), adam["epsilon"])


@cache
def calibrated(epsilon: float, delta: float, sampling_rate: float, steps: int) -> float:
    return get_noise_multiplier(
        target_epsilon=epsilon, target_delta=delta, sample_rate=sampling_rate, steps=steps, accountant="prv"
    )


def train(model: nn.Module, records: Records, settings: dict[str, Any], noise_multiplier: float) -> None:
    images, labels = records
    private = opacus.GradSampleModule(model)
    optimizer = DPOptimizer(
        optimizer_of(private, settings["optimizer"]),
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
        return array(f"{name}-features").view(-1, *IMAGE), array(f"{name}-labels").long()

    torch.set_num_threads(1)
    images, labels = records("test")
    runs = json.loads((folder / "runs.json").read_text())
    outcomes = []
    for run, start in zip(runs, array("starts").view(len(runs), -1)):
        torch.manual_seed(run["seed"])
        model = network(run["layers"], start)
        with torch.no_grad():
            loss = float(cross_entropy(model(images), labels))
        if not abs(loss - run["startLoss"]) < LOSS_TOLERANCE:
            sys.exit(f"The networks differ: the initial loss is {run['startLoss']} in Althing and {loss} in PyTorch.")
        noise_multiplier = calibrated(run["epsilon"], run["delta"], run["samplingRate"], run["steps"])
        train(model, records("train"), run, noise_multiplier)
        with torch.no_grad():
            correct = int((model.eval()(images).argmax(1) == labels).sum())
        outcomes.append({"noiseMultiplier": noise_multiplier, "accuracy": correct / len(labels)})
    print(json.dumps({"versions": f"torch {torch.__version__}, opacus {opacus.__version__}", "outcomes": outcomes}))


main(Path(sys.argv[1]))
