"""Packs what an app's server code keeps between rounds, such as an optimizer's moments, into one float32 vector.

The node holds that vector in the job's global state, for a process that has restarted or missed rounds. Only numbers
travel. The objects around them come from a dry run in this same process, so nothing from a peer is ever unpickled.
"""

from __future__ import annotations

import hashlib
import io
import json
import math
import pickle
import sys
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

import numpy

from .errors import AlthingError

# An object with more arrays and numbers than this is a dataset.
MAX_LEAVES = 100_000

# A scalar takes three values: two that add up to it with 48 bits of precision, and its type's place in this list.
_SCALAR_TYPES: tuple[Any, ...] = (type(None), bool, int, float, numpy.float32, numpy.float64, numpy.int64, numpy.bool_)
_NPY_MAGIC = b"\x93NUMPY"
_FINGERPRINT_VALUES = 4096


@dataclass
class Outline:
    """An object without its numbers. If it has `state_dict` and `load_state_dict`, this is its state's outline."""

    pickled: bytes
    shapes: list[tuple[int, ...]]


def split_value(value: Any) -> tuple[Outline, list[numpy.ndarray]] | None:
    """Returns an object's outline and its numbers as arrays, or None if it cannot be pickled."""
    file = io.BytesIO()
    splitter = _Splitter(file)
    try:
        splitter.dump(value.state_dict() if _is_stateful(value) else value)
    except Exception:
        return None
    return Outline(file.getvalue(), [one.shape for one in splitter.arrays]), splitter.arrays


def fingerprint(outline: Outline, arrays: list[numpy.ndarray]) -> bytes:
    """Returns a hash that shows whether an object has changed. It reads only a sample of a large array."""
    whole = hashlib.sha256(outline.pickled)
    for one in arrays:
        whole.update(one.ravel()[:: 1 + one.size // _FINGERPRINT_VALUES].tobytes())
    return whole.digest()


class Memory:
    """Some attributes of an object, each with the outline that it has after every step."""

    def __init__(self, outlines: Mapping[str, Outline]):
        self.outlines = dict(sorted(outlines.items()))
        self.size = sum(math.prod(shape) for one in outlines.values() for shape in one.shapes)

    def pack(self, owner: object) -> numpy.ndarray:
        """Returns the attributes' `size` numbers. Rounds the owner's float64 arrays to them, so both stay equal.

        Raises:
            AlthingError: `trainer.failed` if an attribute has other shapes than in its outline.
        """
        parts = [numpy.zeros(0, numpy.float32)]
        for name, outline in self.outlines.items():
            split = split_value(getattr(owner, name, None))
            if split is None or split[0].shapes != outline.shapes:
                raise AlthingError(
                    f"The server code's attribute {name} has changed its size, so it cannot be passed to a member "
                    "that has missed rounds. Give it its final size in the first round.",
                    code="trainer.failed",
                )
            for one in split[1]:
                parts.append(one.astype(numpy.float32).ravel())
                if one.dtype == numpy.float64 and one.flags.writeable:
                    one[...] = parts[-1].reshape(one.shape)
        return numpy.concatenate(parts)

    def restore(self, owner: object, values: numpy.ndarray) -> None:
        """Gives the attributes these numbers. Modules, optimizers and tensors are changed in place."""
        at = 0
        for name, outline in self.outlines.items():
            arrays = []
            for shape in outline.shapes:
                arrays.append(values[at : at + math.prod(shape)].reshape(shape))
                at += arrays[-1].size
            restored, present = _Joiner(outline, iter(arrays)).load(), getattr(owner, name, None)
            if _is_stateful(present):
                present.load_state_dict(restored)  # type: ignore[union-attr]
            elif not _copy_tensors(restored, present):
                setattr(owner, name, restored)


def _is_stateful(value: object) -> bool:
    return not isinstance(value, type) and all(hasattr(type(value), name) for name in ("state_dict", "load_state_dict"))


def _is_tensor(value: object) -> bool:
    return isinstance(value, getattr(sys.modules.get("torch"), "Tensor", ()))


def _copy_tensors(source: Any, target: Any) -> bool:
    """Copies a tensor, or a list or dictionary of them, if the target has tensors that an optimizer may hold."""

    def list_items(value: Any) -> list[Any]:
        if isinstance(value, dict):
            return list(value.values())
        return list(value) if isinstance(value, (list, tuple)) else [value]

    sources, targets = list_items(source), list_items(target)
    if not sources or len(sources) != len(targets) or not all(_is_tensor(one) and one.requires_grad for one in targets):
        return False
    for new, old in zip(sources, targets, strict=True):
        old.data.copy_(new)
    return True


class _Splitter(pickle.Pickler):
    def __init__(self, file: io.BytesIO):
        super().__init__(file)
        self.arrays: list[numpy.ndarray] = []

    def persistent_id(self, value: Any) -> str | None:
        if type(value) in _SCALAR_TYPES:
            number = float(value or 0)
            with numpy.errstate(over="ignore"):
                high = float(numpy.float32(number))
            parts = [high, number - high if math.isfinite(high) else 0, _SCALAR_TYPES.index(type(value))]
            return self._add(numpy.array(parts, numpy.float32), "scalar")
        if isinstance(value, (numpy.ndarray, numpy.generic)) and value.dtype.kind in "biuf":
            return self._add(numpy.asarray(value), "array", value.dtype.str)
        if isinstance(value, bytes) and value.startswith(_NPY_MAGIC):
            array = numpy.load(io.BytesIO(value))
            return self._add(array, "npy", array.dtype.str)
        if _is_tensor(value):
            kind = str(value.dtype).removeprefix("torch.")
            return self._add(value.detach().cpu().float().numpy(), "tensor", kind, str(value.device))
        return None

    def _add(self, array: numpy.ndarray, *form: str) -> str:
        if len(self.arrays) >= MAX_LEAVES:
            raise pickle.PicklingError("too many values")
        self.arrays.append(array)
        return json.dumps(form)


class _Joiner(pickle.Unpickler):
    def __init__(self, outline: Outline, arrays: Iterator[numpy.ndarray]):
        super().__init__(io.BytesIO(outline.pickled))
        self._arrays = arrays

    def persistent_load(self, form: str) -> Any:
        (kind, *details), array = json.loads(form), next(self._arrays)
        if kind == "scalar":
            high, low, place = map(float, array)
            make = _SCALAR_TYPES[int(place)]
            return None if place == 0 else make(high + low)
        if kind == "tensor":
            torch = sys.modules["torch"]
            return torch.tensor(array).to(dtype=getattr(torch, details[0]), device=details[1])

        typed = array.astype(details[0])
        if kind == "array":
            return typed
        file = io.BytesIO()
        numpy.save(file, typed)
        return file.getvalue()
