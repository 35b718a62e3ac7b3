"""FLARE's persistors, of which only the first model matters here. The node keeps the trained models."""

from __future__ import annotations

import importlib
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import numpy

from .components import FLComponent

# What FLARE's NumPy persistor starts from without a model.
_DEFAULT_ARRAY = [[1, 2, 3], [4, 5, 6], [7, 8, 9]]


class Persistor(FLComponent):
    """`model` is a model, a list of numbers, a dictionary that names a class, or the ID of a component."""

    def __init__(self, model: Any = None, *others: Any, **options: Any):
        self.model, self.exclude_vars = model, options.get("exclude_vars")
        self.checkpoint = options.get("source_ckpt_file_full_name") or options.get("initial_ckpt")
        self.filter_id, self.inner = options.get("filter_id"), options.get("persistor")


class PTFileModelPersistor(Persistor):
    def __init__(self, exclude_vars: str | None = None, model: Any = None, *others: Any, **options: Any):
        super().__init__(model, exclude_vars=exclude_vars, **options)


class NPModelPersistor(Persistor):
    def __init__(self, *others: Any, **options: Any):
        model = options.pop("model", options.get("initial_model"))
        super().__init__(_DEFAULT_ARRAY if model is None else model, **options)


class JoblibModelParamPersistor(Persistor):
    """Sends the script settings in place of a first model."""

    def __init__(self, initial_params: dict[str, Any] | None = None, *others: Any, **options: Any):
        super().__init__(initial_ckpt=options.get("model_path"))
        self.initial_params = initial_params or {}


def build_component(stated: Mapping[str, Any], **more: Any) -> Any:
    """Instantiates the class that a dictionary names in `path` or `class_path`, with its `args`."""
    module, _, name = (stated.get("class_path") or stated["path"]).rpartition(".")
    return getattr(importlib.import_module(module), name)(**{**(stated.get("args") or {}), **more})


def build_model(model: Any, checkpoint: Path | None) -> Any:
    """Returns a persistor's model with the checkpoint's values."""
    if isinstance(model, Mapping) and isinstance(model.get("class_path") or model.get("path"), str):
        model = build_component(model)
    if isinstance(model, list | numpy.ndarray):
        return numpy.array(model, numpy.float32) if checkpoint is None else numpy.load(checkpoint)
    # FLARE's convention for a Keras model that was not built yet.
    if not getattr(model, "built", True) and hasattr(model, "_input_shape"):
        model.build(input_shape=model._input_shape)

    if checkpoint is not None and hasattr(model, "load_weights"):
        model.load_weights(checkpoint)
    elif checkpoint is not None:
        saved = importlib.import_module("torch").load(checkpoint, map_location="cpu", weights_only=True)
        # FLARE saves the tensors under this key.
        model.load_state_dict(saved["model"] if isinstance(saved.get("model"), Mapping) else saved)
    return model
