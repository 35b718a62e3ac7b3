"""Loads trained models as PyTorch modules, for inspection or further training."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Callable, Mapping

import numpy
import torch
from torch import nn

from ..models import fetch_weights

if TYPE_CHECKING:
    from ..connection import Node

Tensors = Mapping[str, torch.Tensor]
ACTIVATIONS: dict[str, Callable[[], nn.Module]] = {"relu": nn.ReLU, "tanh": nn.Tanh, "sigmoid": nn.Sigmoid}


def load_model(node: Node, job: str, *, personal: bool = False) -> nn.Module:
    """Returns a job's latest model as a PyTorch module.

    The module accepts `[records, inputs]`, encoded from a file's columns as described by the `records.json` of
    `althing model export --format safetensors`. It returns logits, or the scaled label of a regression.
    If the job derives columns, `althing_node.derivation.fetch_derivation(node, job).network_inputs(frame)` encodes them.

    Raises:
        AlthingError: `model.not_found`, `model.no_personal`.
        ValueError: the model has an unsupported layer. Use its ONNX export instead.
    """
    network, weights = fetch_weights(node, job, personal)
    return build_model(network, weights)


def build_model(network: Mapping[str, Any], weights: Mapping[str, numpy.ndarray]) -> nn.Module:
    """Builds a module from the network description and weights in a node's safetensors file."""
    shape = network.get("inputShape") or [network["inputs"]]
    # Images are [height, width, channels] at a node, and the other way round in PyTorch.
    first: list[nn.Module] = [nn.Unflatten(1, shape)] if len(shape) > 1 else []
    if len(shape) == 3:
        first.append(_Permute(0, 3, 1, 2))
    tensors = {name: torch.tensor(value) for name, value in weights.items()}
    layers = _layers(network["layers"], "layers", tensors, is_image=len(shape) == 3)
    return nn.Sequential(*first, *layers)


def _layers(layers: list[dict[str, Any]], path: str, weights: Tensors, is_image: bool) -> list[nn.Module]:
    built: list[nn.Module] = []
    for place, layer in enumerate(layers):
        kind, name = layer["kind"], f"{path}.{place}"
        build = BUILDERS.get(kind)
        if build is None or (kind == "residual" and layer["projection"]):
            raise ValueError(f"Layers of kind {kind} are not supported. Use `althing model export --format onnx` instead.")
        tensors = {key.removeprefix(f"{name}."): value for key, value in weights.items() if key.startswith(f"{name}.")}
        built.append(build(layer, tensors, is_image))
        is_image = is_image and kind not in ("flatten", "globalAveragePool")
    return built


class _Permute(nn.Module):
    def __init__(self, *axes: int):
        super().__init__()
        self.axes = axes

    def forward(self, values: torch.Tensor) -> torch.Tensor:
        return values.permute(self.axes)


class _PaddedAs(nn.Module):
    """Zeros around an image so that windows reach ceil(size / stride) places; what is odd goes to the end, as in Keras."""

    def __init__(self, layer: Mapping[str, Any], window: list[int], value: float = 0.0):
        super().__init__()
        self.window, self.strides, self.value = window, layer.get("strides") or window, value

    def forward(self, image: torch.Tensor) -> torch.Tensor:
        around: list[int] = []
        for size, window, stride in zip(image.shape[:1:-1], self.window[::-1], self.strides[::-1]):
            missing = max(0, (-(-size // stride) - 1) * stride + window - size)
            around += [missing // 2, missing - missing // 2]
        return nn.functional.pad(image, around, value=self.value)


def _filled(module: nn.Module, **tensors: torch.Tensor | None) -> nn.Module:
    with torch.no_grad():
        for name, tensor in tensors.items():
            if tensor is not None:
                getattr(module, name).copy_(tensor)
    return module


def _dense(layer: dict[str, Any], tensors: Tensors, is_image: bool) -> nn.Module:
    kernel = tensors["kernel"]
    inputs, outputs = kernel.shape
    return _filled(nn.Linear(inputs, outputs, bias=layer["useBias"]), weight=kernel.T, bias=tensors.get("bias"))


def _convolution(layer: dict[str, Any], tensors: Tensors, is_image: bool) -> nn.Module:
    kernel = tensors["kernel"].permute(3, 2, 0, 1)
    filters, channels = kernel.shape[:2]
    module = nn.Conv2d(channels, filters, layer["kernelSize"], layer["strides"], bias=layer["useBias"])
    _filled(module, weight=kernel, bias=tensors.get("bias"))
    return module if layer["padding"] == "valid" else nn.Sequential(_PaddedAs(layer, layer["kernelSize"]), module)


def _maximum(layer: dict[str, Any], tensors: Tensors, is_image: bool) -> nn.Module:
    module = nn.MaxPool2d(layer["poolSize"], layer.get("strides") or layer["poolSize"])
    if layer["padding"] == "valid":
        return module
    return nn.Sequential(_PaddedAs(layer, layer["poolSize"], float("-inf")), module)


def _flatten(layer: dict[str, Any], tensors: Tensors, is_image: bool) -> nn.Module:
    return nn.Sequential(_Permute(0, 2, 3, 1), nn.Flatten()) if is_image else nn.Flatten()


class _GlobalAverage(nn.Module):
    def __init__(self, axes: tuple[int, ...]):
        super().__init__()
        self.axes = axes

    def forward(self, values: torch.Tensor) -> torch.Tensor:
        return values.mean(self.axes)


def _norm(layer: dict[str, Any], tensors: Tensors, is_image: bool) -> nn.Module:
    size = len(tensors["scale"])
    is_group = layer["kind"] == "groupNorm"
    module = nn.GroupNorm(layer["groups"], size, layer["epsilon"]) if is_group else nn.LayerNorm(size, layer["epsilon"])
    return _filled(module, weight=tensors["scale"], bias=tensors["bias"])


class _Residual(nn.Module):
    def __init__(self, inner: nn.Module):
        super().__init__()
        self.inner = inner

    def forward(self, values: torch.Tensor) -> torch.Tensor:
        return values + self.inner(values)


BUILDERS: dict[str, Callable[[dict[str, Any], Tensors, bool], nn.Module]] = {
    "dense": _dense,
    "conv2d": _convolution,
    "maxPool2d": _maximum,
    "globalAveragePool": lambda layer, tensors, is_image: _GlobalAverage((2, 3) if is_image else (1,)),
    "flatten": _flatten,
    "activation": lambda layer, tensors, is_image: ACTIVATIONS[layer["function"]](),
    "dropout": lambda layer, tensors, is_image: nn.Dropout(layer["rate"]),
    "layerNorm": _norm,
    "groupNorm": _norm,
    "residual": lambda layer, tensors, is_image: _Residual(nn.Sequential(*_layers(layer["layers"], "layers", tensors, is_image))),
}
