"""Copies one rank's buffers to the others. Training may have changed their values and shapes, or created them."""

from __future__ import annotations

import torch
from torch import Tensor, nn

from .ranks import Ranks
from .state import is_dense

_DTYPES = {str(one): one for one in vars(torch).values() if isinstance(one, torch.dtype)}


def share_buffers(model: nn.Module, ranks: Ranks, source: int) -> None:
    """All ranks must call it, inside `ranks.together`."""
    buffers = dict(model.named_buffers())
    listed = [(name, one.shape, is_dense(one), [(str(part.dtype), part.shape) for part in _parts_of(one)]) for name, one in buffers.items()]
    for name, shape, dense, kinds in ranks.broadcast(listed, source):
        if ranks.own == source:
            parts = [part.cpu().contiguous() for part in _parts_of(buffers[name])]
        else:
            parts = [torch.empty(size, dtype=_DTYPES[dtype], device="cpu") for dtype, size in kinds]
        for part in parts:
            ranks.fill(part.flatten().view(torch.uint8).numpy(), source)
        if ranks.own != source:
            _set(model, name, buffers.get(name), parts[0] if dense else torch.sparse_coo_tensor(*parts, shape).coalesce())


def _parts_of(buffer: Tensor) -> list[Tensor]:
    if is_dense(buffer):
        return [buffer.detach()]
    entries = (buffer if buffer.is_sparse else buffer.to_sparse()).detach().coalesce()
    return [entries.indices(), entries.values()]


def _set(model: nn.Module, name: str, own: Tensor | None, value: Tensor) -> None:
    value = value.to((next(model.parameters()) if own is None else own).device)
    if own is not None and own.layout == value.layout:
        # Other layers may hold the same tensor.
        own.data = value
        return
    if own is not None and own.layout == torch.sparse_csr:
        value = value.to_sparse_csr()
    path, _, attribute = name.rpartition(".")
    layer = model.get_submodule(path)
    if hasattr(layer, attribute):
        setattr(layer, attribute, value)
    else:
        layer.register_buffer(attribute, value)
