"""Fixes the random generators that a dataset holds itself, as MONAI's transforms do, so that its items repeat."""

from __future__ import annotations

import contextlib
import pickle
import random
from collections.abc import Iterator
from typing import Any

import numpy
import torch

from ..generators import find_generators


class HeldGenerators:
    """All generators of `random`, NumPy and PyTorch that exist at this moment, wherever they are held."""

    def __init__(self) -> None:
        self._found = [(one, _serialize_state(one), _build_fixed_state(one)) for one in find_generators()]

    def __bool__(self) -> bool:
        return bool(self._found)

    def drop_unused(self) -> None:
        """Forgets the generators that have drawn nothing since they were found."""
        self._found = [(one, initial, fixed) for one, initial, fixed in self._found if _serialize_state(one) != initial]

    @contextlib.contextmanager
    def fixed(self) -> Iterator[None]:
        """Inside, each generator starts from a constant state. Afterwards, it continues where it was before."""
        states = [(one, _read_state(one)) for one, _, _ in self._found]
        try:
            for one, _, fixed in self._found:
                _write_state(one, fixed)
            yield
        finally:
            for one, state in states:
                _write_state(one, state)


def _build_fixed_state(generator: Any) -> Any:
    """Frozen: registered datasets are recognized and split by the items that these states give."""
    if isinstance(generator, random.Random):
        return random.Random(0).getstate()
    if isinstance(generator, numpy.random.BitGenerator):
        return type(generator)(0).state
    if isinstance(generator, numpy.random.RandomState):
        return {**_build_fixed_state(generator._bit_generator), "has_gauss": 0, "gauss": 0.0}
    return torch.Generator(generator.device).manual_seed(0).get_state()


def _read_state(generator: Any) -> Any:
    if isinstance(generator, random.Random):
        return random.Random.getstate(generator)
    if isinstance(generator, numpy.random.BitGenerator):
        return generator.state
    if isinstance(generator, numpy.random.RandomState):
        return generator.get_state(legacy=False)
    return generator.get_state()


def _write_state(generator: Any, state: Any) -> None:
    if isinstance(generator, random.Random):
        random.Random.setstate(generator, state)
    elif isinstance(generator, numpy.random.BitGenerator):
        generator.state = state
    else:
        generator.set_state(state)


def _serialize_state(generator: Any) -> bytes:
    state = _read_state(generator)
    return bytes(state.numpy().tobytes()) if isinstance(state, torch.Tensor) else pickle.dumps(state)
