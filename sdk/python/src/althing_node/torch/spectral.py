"""Spectral normalization, whose buffers follow the weights by one power iteration in each forward pass (Miyato et al. 2018).

Private steps undo every change to buffers, and the number of passes depends on the records. So the buffers are computed
from the weights alone.
"""

from __future__ import annotations

from functools import partial
from typing import Callable

import torch
from torch import Tensor, nn
from torch.nn.utils.parametrizations import _SpectralNorm
from torch.nn.utils.parametrize import ParametrizationList
from torch.nn.utils.spectral_norm import SpectralNorm

POWER_ITERATIONS = 30


class SpectralNorms:
    """The layers of a model that use either of PyTorch's two `spectral_norm` functions, and that are in training mode."""

    def __init__(self, model: nn.Module):
        self._iterations: list[Callable[[], object]] = []
        self.buffers: list[Tensor] = []
        for layer in (one for one in model.modules() if one.training):
            for hook in layer._forward_pre_hooks.values():
                if isinstance(hook, SpectralNorm):
                    self._iterations.append(partial(hook.compute_weight, layer, do_power_iteration=True))
                    self.buffers += [getattr(layer, f"{hook.name}_{side}") for side in "uv"]
            if isinstance(layer, ParametrizationList) and any(isinstance(one, _SpectralNorm) for one in layer):
                self._iterations.append(layer)
                self.buffers += layer.buffers()
        self._initial = [(one, one.clone()) for one in self.buffers]

    def __bool__(self) -> bool:
        return len(self._iterations) > 0

    def update(self) -> None:
        """Fits the buffers to the current weights. The model must be in training mode."""
        with torch.no_grad():
            for buffer, initial in self._initial:
                buffer.copy_(initial)
            for iterate in self._iterations * POWER_ITERATIONS:
                iterate()
