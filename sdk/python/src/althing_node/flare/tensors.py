"""Converts between an `FLModel`'s params and the node's float32 vector."""

from __future__ import annotations

import math
import sys
from collections.abc import Mapping
from typing import Any, TypeAlias

import numpy
from numpy.typing import NDArray

from .fl_model import ExchangeFormat, NPConstants
from .refusal import unsupported

Vector: TypeAlias = NDArray[numpy.float32]

# float32 holds every integer up to this one.
MAX_INTEGER = 2**24
# Between a Keras layer's name and the index of its array, as in FLARE's saved models.
LAYER_SEPARATOR = "_nvf_"


class ParamsLayout:
    """The names, shapes and types of the first model. Tied tensors are exchanged under each name, as in FLARE.

    Args:
        first: a PyTorch module, one array, or a dictionary of tensors, arrays or Keras's lists of arrays.

    Raises:
        AlthingError: `trainer.flare_unsupported` for a model that float32 cannot hold.
    """

    def __init__(self, first: Any):
        params = _params_of(first)
        self._layers = {name: len(value) for name, value in params.items() if _is_layer(value) and value}
        tensors = _flattened(params)
        arrays = {name: _array_of(name, value) for name, value in tensors.items()}
        if not arrays:
            raise unsupported("An empty first model", "A job needs the model's shapes before its first round.")
        for name, array in arrays.items():
            _require_exchangeable(name, array)

        self.shapes = {name: array.shape for name, array in arrays.items()}
        self.types = {name: getattr(tensors[name], "dtype", array.dtype) for name, array in arrays.items()}
        self.initial: Vector = numpy.concatenate([array.ravel() for array in arrays.values()], dtype=numpy.float32)
        self._integers = {name for name, array in arrays.items() if array.dtype.kind != "f"}
        self._tensors = {name for name, value in tensors.items() if _is_tensor(value)}

    @property
    def exchange_format(self) -> ExchangeFormat:
        if self._tensors:
            return ExchangeFormat.PYTORCH
        return ExchangeFormat.KERAS_LAYER_WEIGHTS if self._layers else ExchangeFormat.NUMPY

    def params(self, values: Vector) -> dict[str, Any]:
        """Returns a copy of the values in the first model's form."""
        params = {name: self._typed(name, part) for name, part in self._parts(values).items()}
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
        if not isinstance(params, Mapping) or not params:
            raise unsupported("A result of training without a dictionary of params", "Send the trained model.")
        sent = _flattened(params)
        if extra := sent.keys() - self.shapes.keys():
            name = min(map(str, extra))
            raise unsupported(f"Sending {name}, which the first model lacks,", "Let --model return every tensor.")
        # FLARE would drop an omitted tensor from the global model. Here, its first value would overwrite the script's.
        if start is not None and (omitted := self.shapes.keys() - sent.keys()):
            name = min(omitted)
            raise unsupported(f"Sending FULL params without {name}", "Let --model return only the shared tensors.")

        change = numpy.zeros(len(self.initial), numpy.float32)
        parts = self._parts(change)
        starts: dict[str, Vector] = {} if start is None else self._parts(start)
        for name, value in sent.items():
            array = _array_of(name, value)
            if array.shape != self.shapes[name]:
                raise unsupported(f"Sending {name} in another shape", f"The first model's is {self.shapes[name]}.")
            parts[name][...] = array - starts.get(name, 0)
        return change

    def _parts(self, values: Vector) -> dict[str, Vector]:
        """Returns a view for each tensor."""
        parts, at = {}, 0
        for name, shape in self.shapes.items():
            parts[name] = values[at : at + math.prod(shape)].reshape(shape)
            at += parts[name].size
        return parts

    def _typed(self, name: str, part: Vector) -> Any:
        # As in FLARE, a mean of integers may be a fraction, which `load_state_dict` truncates.
        is_fraction = name in self._integers and not numpy.array_equal(part, numpy.trunc(part))
        if name not in self._tensors:
            return part.astype(numpy.float64 if is_fraction else self.types[name])
        tensor = sys.modules["torch"].from_numpy(part.copy())
        return tensor if is_fraction else tensor.to(self.types[name])


def _params_of(first: Any) -> Mapping[str, Any]:
    if isinstance(first, numpy.ndarray):
        return {NPConstants.NUMPY_KEY: first}
    params = first.state_dict() if hasattr(first, "state_dict") else first
    if not isinstance(params, Mapping) or not all(isinstance(name, str) for name in params):
        raise unsupported(
            f"A first model of type {type(first).__name__}",
            "Let --model name a function that returns a PyTorch module or a dictionary of named arrays. "
            "For Keras, that is {layer.name: layer.get_weights() for layer in model.layers}.",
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
            f"The model is held in float32, so each must hold finite numbers, and integers only up to {MAX_INTEGER}.",
        )
