"""Temporary settings of the kernels that PyTorch chooses on a GPU."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

import torch
from torch import nn


@contextlib.contextmanager
def multiply_precisely(device: torch.device) -> Iterator[None]:
    """Inside, float32 products ignore the script's autocast and its choice of TF32, which keeps only 10 bits."""
    # PyTorch 2.9 has replaced the second setting, and refuses to read it once the first has been used.
    setting = ("fp32_precision", "ieee") if torch.__version__ >= "2.9" else ("allow_tf32", False)
    without_autocast = torch.autocast("cuda" if device.type == "cuda" else "cpu", enabled=False)
    with _override(torch.backends.cuda.matmul, *setting), without_autocast:
        yield


@contextlib.contextmanager
def make_repeatable(model: nn.Module) -> Iterator[None]:
    """Inside, cuDNN gives the same gradients each time, and the model has gradients in its present mode."""
    cudnn = torch.backends.cudnn
    # cuDNN has no backward pass for a recurrent layer in evaluation mode.
    is_usable = all(layer.training for layer in model.modules() if isinstance(layer, nn.RNNBase))
    with _override(cudnn, "deterministic", True), _override(cudnn, "enabled", cudnn.enabled and is_usable):
        yield


@contextlib.contextmanager
def _override(owner: object, name: str, value: object) -> Iterator[None]:
    before = getattr(owner, name)
    setattr(owner, name, value)
    try:
        yield
    finally:
        setattr(owner, name, before)
