"""Converts between Flower's arrays and the node's float32 vector."""

from __future__ import annotations

import math

import numpy

from .refusals import unsupported

# float32 holds every integer up to this one.
MAX_INTEGER = 2**24

Named = dict[str, numpy.ndarray]


class ArrayLayout:
    """The names, shapes and types of an app's initial arrays.

    Raises:
        AlthingError: `trainer.flower_unsupported` for an array that float32 cannot hold.
    """

    def __init__(self, arrays: Named):
        if not arrays:
            raise unsupported("An empty initial_arrays", "A job needs the model's shapes before its first round.")
        for name, one in arrays.items():
            if one.dtype.kind not in "biuf" or one.size == 0 or not numpy.isfinite(one).all():
                raise unsupported(f"The array {name}", "Every array must hold one or more finite real numbers.")
            if one.dtype.kind != "f" and numpy.abs(one.astype(float)).max() > MAX_INTEGER:
                raise unsupported(
                    f"The array {name}",
                    f"The model is stored as float32, so an integer's absolute value must not exceed {MAX_INTEGER}.",
                )
        self.shapes = {name: one.shape for name, one in arrays.items()}
        self.types = {name: one.dtype for name, one in arrays.items()}

    def require_same(self, arrays: Named, subject: str) -> None:
        """Refuses arrays with other names or shapes. `subject` is what has returned them."""
        for name in {*arrays, *self.shapes}:
            if name not in arrays or arrays[name].shape != self.shapes.get(name):
                raise unsupported(
                    f"{subject} that adds, omits or reshapes the array {name}",
                    "Return arrays with the same names and shapes as the initial ones.",
                )

    def flatten(self, arrays: Named) -> numpy.ndarray:
        """Returns the arrays as one float64 vector."""
        self.require_same(arrays, "A reply")
        return numpy.concatenate([arrays[name].ravel() for name in self.shapes], dtype=numpy.float64)

    def split(self, values: numpy.ndarray) -> Named:
        """Returns views of a vector in the arrays' shapes."""
        ends = numpy.cumsum([math.prod(shape) for shape in self.shapes.values()])
        parts = zip(self.shapes.items(), numpy.split(values, ends[:-1]), strict=True)
        return {name: part.reshape(shape) for (name, shape), part in parts}

    def unflatten(self, values: numpy.ndarray) -> Named:
        """Returns the arrays in their initial types. As in Flower, a mean of integers may be a fraction."""
        arrays = {}
        for name, part in self.split(values).items():
            typed = part.astype(self.types[name])
            is_exact = typed.dtype.kind == "f" or numpy.array_equal(typed, part)
            arrays[name] = typed if is_exact else part.astype(numpy.float64)
        return arrays


def round_to_float32(arrays: Named) -> Named:
    """Returns the arrays with the values that the node would hold, each in its own type."""
    return {name: one.astype(numpy.float32).astype(one.dtype, copy=False) for name, one in arrays.items()}
