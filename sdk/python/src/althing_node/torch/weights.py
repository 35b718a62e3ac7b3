"""Loads the export of a trainer's job into the model that was trained."""

from __future__ import annotations

import os
from pathlib import Path

import torch
from torch import nn

from ..models import read_safetensors
from .spectral import SpectralNorms


def load_weights(model: nn.Module, path: str | os.PathLike[str]) -> nn.Module:
    """Makes `model` the one that a job evaluated, and returns it in evaluation mode.

    Args:
        model: built as it was for `train`, with the same frozen parameters and buffers.
        path: the `.safetensors` file from `althing model export`.

    Raises:
        ValueError: the file is invalid, or is of a model with other trainable parameters.
    """
    _, weights = read_safetensors(Path(path).read_bytes())
    tensors = dict(model.named_parameters()) | dict(model.named_buffers())
    trainable = [name for name, one in model.named_parameters() if one.requires_grad]
    for name in (*trainable, *weights):
        if name not in weights or name not in tensors or weights[name].shape != tensors[name].shape:
            raise ValueError(f"The file and the model differ in {name}. Build the model as it was for `train`.")

    for name in weights.keys() - dict(model.named_buffers()).keys():
        tensors[name].data.copy_(torch.tensor(weights[name]))
    # As in training, these vectors follow from the weights unless the job has its own, or their layer alone is
    # in evaluation mode.
    SpectralNorms(model if model.training else model.train()).update()
    for name in weights.keys() & dict(model.named_buffers()).keys():
        tensors[name].data.copy_(torch.tensor(weights[name]))
    return model.eval()
