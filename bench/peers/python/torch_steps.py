"""Median milliseconds of a training step in PyTorch and Opacus on one thread, in the fastest of their variants.

A variant counts only if its gradient equals the one that Althing computed from the same parameters and batch.
"""

import statistics
import sys
import time

from measurement import SETTING, say

import numpy as np
import torch
from opacus import PrivacyEngine
from torch import nn

BATCH = SETTING["batch"]
TOLERANCE = 2e-3
WARM_UP_STEPS = 2
LEAST_STEPS = 5


def read(name, part):
    return torch.from_numpy(np.fromfile(f"{SETTING['folder']}/{name}.{part}", np.float32))


class FlattenChannelsLast(nn.Module):
    def forward(self, images):
        return images.permute(0, 2, 3, 1).flatten(1)


class Contiguous(nn.Module):
    """Opacus computes wrong gradients of a convolution whose input has its channels last."""

    def forward(self, images):
        return images.contiguous()


def network(name, is_private):
    if name == "dense":
        return nn.Sequential(nn.Linear(784, 256), nn.ReLU(), nn.Linear(256, 10))
    # Pooling before the ReLU is the same function, with less work.
    return nn.Sequential(
        nn.Unflatten(1, (1, 28, 28)),
        nn.Conv2d(1, 16, 5, padding=2), nn.MaxPool2d(2), nn.ReLU(),
        Contiguous() if is_private else nn.Identity(),
        nn.Conv2d(16, 32, 5, padding=2), nn.MaxPool2d(2), nn.ReLU(),
        FlattenChannelsLast(), nn.Linear(32 * 7 * 7, 10),
    )


def in_our_order(tensor):
    """A view with Althing's axes: [height, width, inputs, outputs] or [inputs, outputs]."""
    return tensor.permute(2, 3, 1, 0) if tensor.dim() == 4 else tensor.t()


def step_ms(name, layout, mode):
    """mode: Opacus' grad_sample_mode, or None for a plain step. Returns None if the gradient is wrong."""
    features, labels = read(name, "features").reshape(BATCH, -1), read(name, "labels").long()
    model = network(name, mode is not None).to(memory_format=layout)
    views = [in_our_order(parameter.data) for parameter in model.parameters()]
    for view, values in zip(views, read(name, "parameters").split([view.numel() for view in views])):
        view.copy_(values.reshape(view.shape))
    optimizer, criterion = torch.optim.SGD(model.parameters(), lr=0.01), nn.CrossEntropyLoss()
    if mode is not None:
        model, optimizer, *rest = PrivacyEngine().make_private(
            module=model,
            optimizer=optimizer,
            criterion=criterion,
            data_loader=torch.utils.data.DataLoader(range(BATCH), batch_size=BATCH),
            noise_multiplier=0,
            max_grad_norm=SETTING["clippingNorm"],
            poisson_sampling=False,
            grad_sample_mode=mode,
        )
        criterion = rest[0] if mode == "ghost" else criterion

    def step():
        before = time.perf_counter()
        optimizer.zero_grad()
        criterion(model(features), labels).backward()
        optimizer.step()
        return (time.perf_counter() - before) * 1000

    step()
    gradient = BATCH * torch.cat([in_our_order(parameter.grad).flatten() for parameter in model.parameters()])
    expected = read(name, "plain" if mode is None else "private")
    if not (gradient - expected).norm() <= TOLERANCE * expected.norm():
        return None
    if mode is not None:
        optimizer.noise_multiplier = SETTING["noiseMultiplier"]
    times = []
    while len(times) < WARM_UP_STEPS + LEAST_STEPS or sum(times) < SETTING["seconds"] * 1000:
        times.append(step())
    return statistics.median(times[WARM_UP_STEPS:])


torch.set_num_threads(1)
torch.set_flush_denormal(True)
figures = {}
for name, layouts in {
    "dense": [torch.contiguous_format],
    "convolutional": [torch.contiguous_format, torch.channels_last],
}.items():
    for kind, modes in {"plain": [None], "private": ["ghost", "hooks"]}.items():
        variants = {(layout, mode): step_ms(name, layout, mode) for layout in layouts for mode in modes}
        print(name, kind, variants, file=sys.stderr)
        if not any(variants.values()):
            sys.exit(f"No variant has Althing's gradient of the {kind} {name} step.")
        figures[f"{kind} {name}"] = min(filter(None, variants.values()))
say("result", **figures)
