"""Hashes by which the node recognizes a dataset's records and splits them."""

from __future__ import annotations

import array
import collections
import warnings
from typing import Any, Iterable, Sequence

import numpy
import torch

from ..isolation import FailedRecords
from ..packed_digests import PackedDigests
from ..trainer import INCOMPLETE, digest
from .batches import steady_items
from .state import is_dense

UNREADABLE = digest(b"althing/unreadable-record")
# Types whose `repr` shows the whole value.
SCALARS = (bool, int, float, complex, str, bytes, type(None), numpy.number, numpy.bool_)


def record_hashes(records: Any) -> tuple[PackedDigests, Sequence[int]]:
    """The `digests` and `shapes` that `serve` takes. Unreadable records share a digest, whatever their position."""
    failed = FailedRecords()

    def of_record(part: numpy.ndarray) -> tuple[bytes, int]:
        item = next(steady_items(records, part.tolist()))
        return digest(*_parts(item)), _shape_hash(item)

    digests, shapes = PackedDigests(), array.array("I")
    for index in range(len(records)):
        one, shape = next(failed.bisect(numpy.array([index]), of_record), (UNREADABLE, INCOMPLETE))
        digests.data += one
        shapes.append(shape)
    failed.report(len(records))
    incomplete = (digests[index] for index, shape in enumerate(shapes) if shape == INCOMPLETE)
    _warn_of_shared_digests(one for one in incomplete if one != UNREADABLE)
    return digests, shapes


def state_bytes_of(value: torch.Tensor) -> bytes:
    """Like `bytes_of`, for a model's tensor, which may be sparse."""
    if is_dense(value):
        return bytes_of(value)
    entries = (value if value.is_sparse else value.to_sparse()).coalesce()
    return bytes_of(entries.indices()) + bytes_of(entries.values())


def bytes_of(value: torch.Tensor) -> bytes:
    # numpy has no bfloat16.
    return value.detach().cpu().contiguous().flatten().view(torch.uint8).numpy().tobytes()


def _parts(item: Any) -> list[bytes]:
    """A record's values as bytes. Frozen: registered datasets are recognized and split by them."""
    if isinstance(item, torch.Tensor):
        return [bytes_of(item)]
    if isinstance(item, numpy.ndarray):
        return [item.tobytes()]
    if isinstance(item, dict):
        return [part for name in sorted(item) for part in [str(name).encode(), *_parts(item[name])]]
    if isinstance(item, (list, tuple)):
        # Such as a text's tokens.
        if all(type(one) is int for one in item):
            return [repr(item).encode()]
        return [part for one in item for part in _parts(one)]
    return [repr(item).encode()]


def _shape_hash(item: Any) -> int:
    shape = _shape(item)
    return INCOMPLETE if shape is None else int.from_bytes(digest(shape.encode())[:4], "little") | 1


def _shape(item: Any) -> str | None:
    """The nesting, shapes and types that `_parts` leaves out; None if it may leave out values too."""
    if isinstance(item, (torch.Tensor, numpy.ndarray)):
        is_whole = not isinstance(item, numpy.ndarray) or not (item.dtype.hasobject or numpy.ma.isMaskedArray(item))
        return f"{item.dtype}{tuple(item.shape)}" if is_whole else None
    if isinstance(item, (dict, list, tuple)):
        children = [item[name] for name in sorted(item)] if isinstance(item, dict) else item
        shapes = [_shape(child) for child in children]
        return None if None in shapes else f"{type(item).__name__}{shapes}"
    return type(item).__name__ if isinstance(item, SCALARS) else None


def _warn_of_shared_digests(incomplete: Iterable[bytes]) -> None:
    sharing = sum(count for count in collections.Counter(incomplete).values() if count > 1)
    if sharing > 0:
        warnings.warn(
            f"{sharing} records hold objects that print like those of another record. The node knows such objects only by "
            "their `repr`, so these records fall on the same side of the train/test split, which biases held-out metrics. "
            "Return tensors, arrays, numbers and strings, in tuples, lists or dicts.",
            stacklevel=4,
        )
