"""Converts between an `FLModel`'s params and the node's float32 vector."""

from __future__ import annotations

import math
import sys
from collections.abc import Callable, Collection, Mapping
from typing import Any, TypeAlias

import numpy
from numpy.typing import NDArray

from .fl_model import ExchangeFormat, NPConstants
from .refusal import unsupported

Vector: TypeAlias = NDArray[numpy.float32]
Arrays: TypeAlias = dict[str, NDArray[Any]]

# float32 holds every integer up to this one.
MAX_INTEGER = 2**24
# Between a Keras layer's name and the index of its array, as in FLARE's saved models.
LAYER_SEPARATOR = "_nvf_"


class ParamsLayout:
    """The names, shapes and types of the first model. Tied tensors are exchanged under each name, as in FLARE.

    Args:
        first: a PyTorch or Keras model, one array, or a dictionary of tensors, arrays or Keras's lists of arrays.
        find_local: takes its arrays by name, and returns the names of those that stay at this organization.

    Raises:
        AlthingError: `trainer.flare_unsupported` for a model that float32 cannot hold.
    """

    def __init__(self, first: Any, find_local: Callable[[Arrays], Collection[str]] = lambda _: ()):
        params = _params_of(first)
        self._layers = {name: len(value) for name, value in params.items() if _is_layer(value) and value}
        tensors, arrays = _flattened(params), convert_to_arrays(params)
        self._types = {name: getattr(tensors[name], "dtype", array.dtype) for name, array in arrays.items()}
        self._integers = {name for name, array in arrays.items() if array.dtype.kind != "f"}
        self._tensors = {name for name, value in tensors.items() if _is_tensor(value)}
        local = set(find_local(arrays))
        self.first_local = {name: arrays.pop(name).copy() for name in self._types if name in local}
        if not arrays:
            raise unsupported("A first model without a shared tensor", "A job needs its shapes before the first round.")
        for name, array in arrays.items():
            _require_exchangeable(name, array)

        self.shapes = {name: array.shape for name, array in arrays.items()}
        self.types = {name: self._types[name] for name in arrays}
        self.initial: Vector = numpy.concatenate([array.ravel() for array in arrays.values()], dtype=numpy.float32)

    @property
    def exchange_format(self) -> ExchangeFormat:
        if self._tensors:
            return ExchangeFormat.PYTORCH
        return ExchangeFormat.KERAS_LAYER_WEIGHTS if self._layers else ExchangeFormat.NUMPY

    def params(self, values: Vector, local: Arrays | None = None) -> dict[str, Any]:
        """Returns a copy of the shared values and the local tensors, in the first model's form."""
        parts = {**self.split(values), **self.first_local, **(local or {})}
        params = {name: self._typed(name, parts[name]) for name in self._types}
        for layer, count in self._layers.items():
            params[layer] = [params.pop(f"{layer}{LAYER_SEPARATOR}{index}") for index in range(count)]
        return params

    def change(self, params: Any, start: Vector | None) -> Vector:
        """Returns the change of the model that a script's params describe.

        Args:
            start: the model that the script received, or None if the params are differences. Those may omit tensors.

        Raises:
            AlthingError: `trainer.flare_unsupported` if the params do not fit the first model.
        """
        sent = convert_to_arrays(params)
        if extra := sent.keys() - self.shapes.keys():
            name = min(map(str, extra))
            raise unsupported(
                f"Sending {name}, which the first model lacks,", "The model from --model must include every tensor."
            )
        # FLARE would drop an omitted tensor from the global model. Here, its first value would overwrite the script's.
        if start is not None and (omitted := self.shapes.keys() - sent.keys()):
            name = min(omitted)
            raise unsupported(
                f"Sending FULL params without {name}", "To keep it local, list it in the job's exclude_vars."
            )

        change = numpy.zeros(len(self.initial), numpy.float32)
        parts = self.split(change)
        starts: dict[str, Vector] = {} if start is None else self.split(start)
        for name, array in sent.items():
            if array.shape != self.shapes[name]:
                raise unsupported(
                    f"Sending {name} with a different shape", f"Its shape in the first model is {self.shapes[name]}."
                )
            parts[name][...] = array - starts.get(name, 0)
        return change

    def split(self, values: Vector) -> dict[str, Vector]:
        """Returns a view for each shared tensor."""
        parts, at = {}, 0
        for name, shape in self.shapes.items():
            parts[name] = values[at : at + math.prod(shape)].reshape(shape)
            at += parts[name].size
        return parts

    def _typed(self, name: str, part: Vector) -> Any:
        # As in FLARE, a mean of integers may be a fraction, which `load_state_dict` truncates.
        is_fraction = name in self._integers and not numpy.array_equal(part, numpy.trunc(part))
        if name not in self._tensors:
            return part.astype(numpy.float64 if is_fraction else self._types[name])
        tensor = sys.modules["torch"].from_numpy(part.copy())
        return tensor if is_fraction else tensor.to(self._types[name])


def convert_to_arrays(params: Any) -> Arrays:
    """Returns one array for each tensor, which may share its memory.

    Raises:
        AlthingError: `trainer.flare_unsupported` unless the params are a dictionary of real numbers.
    """
    if not isinstance(params, Mapping) or not params:
        raise unsupported("A training result without a dictionary of params", "Send the trained model.")
    return {name: _array_of(name, value) for name, value in _flattened(params).items()}


def copy_for_components(arrays: Arrays, uses_tensors: bool) -> dict[str, Any]:
    """Returns what FLARE gives a job's filters and aggregators: arrays, unless the job asks for PyTorch's tensors."""
    return {name: sys.modules["torch"].tensor(one) if uses_tensors else one.copy() for name, one in arrays.items()}


def _params_of(first: Any) -> Mapping[str, Any]:
    if isinstance(first, numpy.ndarray):
        return {NPConstants.NUMPY_KEY: first}
    if hasattr(first, "get_weights") and hasattr(first, "layers"):
        return {layer.name: layer.get_weights() for layer in first.layers}
    params = first.state_dict() if hasattr(first, "state_dict") else first
    if not isinstance(params, Mapping) or not params or not all(isinstance(name, str) for name in params):
        raise unsupported(
            f"This first model of type {type(first).__name__}",
            "Set --model to a function that returns a PyTorch module, a Keras model or a dictionary of named arrays.",
        )
    return params


def _is_tensor(value: Any) -> bool:
    return "torch" in sys.modules and isinstance(value, sys.modules["torch"].Tensor)


def _is_layer(value: Any) -> bool:
    return isinstance(value, list | tuple) and all(isinstance(one, numpy.ndarray) for one in value)


def _flattened(params: Mapping[str, Any]) -> dict[str, Any]:
    flat = {}
    for name, value in params.items():
        if _is_layer(value):
            flat.update({f"{name}{LAYER_SEPARATOR}{index}": one for index, one in enumerate(value)})
        else:
            flat[name] = value
    return flat


def _array_of(name: str, value: Any) -> NDArray[Any]:
    refusal = unsupported(f"The value of {name}", "Each must be a dense tensor or an array of real numbers.")
    try:
        if _is_tensor(value):
            # NumPy has no bfloat16.
            is_narrow = value.is_floating_point() and value.element_size() < 4
            value = (value.float() if is_narrow else value).detach().cpu().numpy()
        array = numpy.asarray(value)
    except (TypeError, ValueError, RuntimeError) as error:
        raise refusal from error
    if array.dtype.kind not in "biuf":
        raise refusal
    return array


def _require_exchangeable(name: str, array: NDArray[Any]) -> None:
    largest = MAX_INTEGER if array.dtype.kind != "f" else float(numpy.finfo(numpy.float32).max)
    if array.size == 0 or not -largest <= float(array.min()) <= float(array.max()) <= largest:
        raise unsupported(
            f"The tensor {name}",
            "The model is stored in float32, so each tensor must contain finite numbers, and integers only up to "
            f"{MAX_INTEGER}.",
        )
