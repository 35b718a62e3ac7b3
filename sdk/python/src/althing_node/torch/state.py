"""State that a forward pass can write to, through which one record would reach the records after it."""

from __future__ import annotations

from collections import OrderedDict, defaultdict, deque
from typing import Any, Iterable

import numpy
import torch
from torch import Tensor, nn

_CONTAINERS = (list, deque, set, dict, OrderedDict, defaultdict)
_SCALARS = {str, int, float, bool, type(None)}
# Parameters, submodules and hooks.
_OF_EVERY_MODULE = set(vars(nn.Module())) - {"_buffers"}


class ModelState:
    """A snapshot of the modules' buffers and attributes, with the tensors, arrays and built-in containers in them.

    Args:
        parameters: parameters to keep as well.
    """

    def __init__(self, model: nn.Module, parameters: Iterable[Tensor] = ()):
        attributes = [vars(layer) for layer in model.modules()]
        held = _reachable([one for each in attributes for name, one in each.items() if name not in _OF_EVERY_MODULE])
        tensors = [one for one in held if isinstance(one, Tensor) and not isinstance(one, nn.Parameter)]
        self._values = {one: one.detach().clone() for one in {*tensors, *parameters} if is_dense(one)}
        self._arrays = [(one, one.copy()) for one in held if type(one) is numpy.ndarray and one.flags.writeable]
        self._containers = [(one, one.copy()) for one in (*attributes, *held) if type(one) in _CONTAINERS]

    def forget_views_of(self, parameters: Iterable[Tensor]) -> None:
        """Leaves out the tensors and arrays that share their memory with `parameters`, so that `restore` keeps those."""
        spans = [(one.data_ptr(), one.data_ptr() + one.nbytes) for one in parameters if is_dense(one)]

        def is_apart(address: int) -> bool:
            return not any(start <= address < end for start, end in spans)

        self._values = {one: kept for one, kept in self._values.items() if is_apart(one.data_ptr())}
        self._arrays = [(one, kept) for one, kept in self._arrays if is_apart(one.ctypes.data)]

    def changed(self) -> list[Tensor]:
        """The tensors that were changed in place since the snapshot."""
        return [one for one, kept in self._values.items() if not same(one, kept)]

    def restore(self) -> None:
        for container, items in self._containers:
            container.clear()
            (container.extend if isinstance(container, (list, deque)) else container.update)(items)
        for array, values in self._arrays:
            array[...] = values
        for one in self.changed():
            one.data = one.data.copy_(self._values[one]) if one.shape == self._values[one].shape else self._values[one].clone()


def _reachable(roots: list[Any]) -> list[Any]:
    """The roots and all that built-in containers and tuples hold, each once. Empties `roots`."""
    found: dict[int, Any] = {}
    while roots:
        one = roots.pop()
        if type(one) in _SCALARS or id(one) in found:
            continue
        found[id(one)] = one
        if type(one) in _CONTAINERS or isinstance(one, tuple):
            roots += one.values() if isinstance(one, dict) else one
    return list(found.values())


def unregistered_tensors(model: nn.Module) -> dict[str, Tensor]:
    """The tensors that are plain attributes of the modules, by name."""
    return {
        f"{prefix}.{name}".lstrip("."): value
        for prefix, layer in model.named_modules()
        for name, value in vars(layer).items()
        # Weight normalization, spectral normalization and pruning compute such an attribute from parameters.
        if isinstance(value, Tensor) and not any(hasattr(layer, f"{name}_{part}") for part in ("orig", "v"))
    }


def is_dense(one: Tensor) -> bool:
    """Whether a tensor can be compared value by value, unlike one in any sparse layout."""
    return one.layout == torch.strided


def same(one: Tensor, other: Tensor) -> bool:
    """Whether two tensors are equal, with NaN equal to NaN."""
    if one.shape != other.shape or one.dtype != other.dtype:
        return False
    return torch.equal(one, other) or bool(((one == other) | ((one != one) & (other != other))).all())
