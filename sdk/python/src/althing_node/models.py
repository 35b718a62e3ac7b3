"""Weights of trained models as numpy arrays (safetensors, https://huggingface.co/docs/safetensors)."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

from .extras import require

if TYPE_CHECKING:
    import numpy

    from .connection import Node

TYPES = {"F32": "<f4", "U32": "<u4"}


def read_safetensors(file: bytes) -> tuple[dict[str, str], dict[str, numpy.ndarray]]:
    """Returns the metadata and the tensors by name, without copying the data.

    Raises:
        ValueError: the bytes are not a valid safetensors file.
    """
    try:
        data_at = 8 + int.from_bytes(file[:8], "little")
        header = json.loads(file[8:data_at])
        metadata = header.pop("__metadata__", {})
        tensors = {name: _tensor(memoryview(file)[data_at:], **entry) for name, entry in header.items()}
    except (KeyError, TypeError, AttributeError, ValueError) as error:
        raise ValueError(f"This is not a safetensors file from an Althing node ({error}).") from error
    return metadata, tensors


def _tensor(data: memoryview, dtype: str, shape: list[int], data_offsets: list[int]) -> numpy.ndarray:
    # The package must be importable without NumPy, which the wheel does not install.
    import numpy

    return numpy.frombuffer(data[slice(*data_offsets)], TYPES[dtype]).reshape(shape)


def fetch_weights(node: Node, job: str, personal: bool = False) -> tuple[dict[str, Any], dict[str, numpy.ndarray]]:
    """Returns the layers of a job's latest model and its weights by name.

    Raises:
        AlthingError: `model.not_found`, `model.no_personal`, or `model.wrong_format` for a tree model.
    """
    require("notebook", "numpy")
    exported = node.model.export(job=job, format="safetensors", personal=personal or None)
    path = next(file["path"] for file in exported["files"] if file["name"].endswith(".safetensors"))
    metadata, tensors = read_safetensors(node.fetch(path))
    return json.loads(metadata["model"]), tensors
