"""Hashes by which the node recognizes a dataset's records and splits them."""

from __future__ import annotations

import array
import collections
import warnings
from collections.abc import Mapping, Set
from pathlib import PurePath
from typing import Any, Iterable, Sequence
from uuid import UUID

import numpy
import torch

from ..isolation import FailedRecords
from ..packed_digests import PackedDigests
from ..trainer import INCOMPLETE, digest
from .batches import may_draw, read_steadily
from .held_generators import HeldGenerators
from .state import is_dense

UNREADABLE = digest(b"althing/unreadable-record")
# Types whose `repr` shows the whole value.
SCALARS = (bool, int, float, complex, str, bytes, type(None), numpy.number, numpy.bool_)
# Records that are read a second time, to see that they keep their digests.
REREAD_RECORDS = 32


def record_hashes(records: Any, ids: Any = None) -> tuple[PackedDigests, Sequence[int]]:
    """The `digests` and `shapes` that `serve` takes. Unreadable records share a digest, whatever their position.

    Args:
        ids: a name for each record, which is hashed in place of its values.

    Raises:
        ValueError: `ids` is invalid.
    """
    if ids is not None:
        return _hash_ids(ids, len(records))

    held = HeldGenerators() if may_draw(records) else None
    digests, shapes, failed = _hash_items(records, range(len(records)), None)
    if held is not None:
        held.drop_unused()
        if held:
            # If those generators were seeded, an earlier release may have registered the first digests.
            former = digests
            digests, shapes, failed = _hash_items(records, range(len(records)), held)
            digests.former = None if former == digests else former
        _warn_unless_repeatable(records, digests, held)

    failed.report(len(records))
    incomplete = (digests[index] for index, shape in enumerate(shapes) if shape == INCOMPLETE)
    _warn_of_shared_digests(one for one in incomplete if one != UNREADABLE)
    return digests, shapes


def _hash_items(
    records: Any, indices: Iterable[int], held: HeldGenerators | None
) -> tuple[PackedDigests, Sequence[int], FailedRecords]:
    failed = FailedRecords()

    def of_record(part: numpy.ndarray) -> tuple[bytes, int]:
        item = read_steadily(records, int(part[0]), held)
        return digest(*_parts(item)), _shape_hash(item)

    digests, shapes = PackedDigests(), array.array("I")
    for index in indices:
        one, shape = next(failed.bisect(numpy.array([index]), of_record), (UNREADABLE, INCOMPLETE))
        digests.data += one
        shapes.append(shape)
    return digests, shapes, failed


def _warn_unless_repeatable(records: Any, digests: PackedDigests, held: HeldGenerators) -> None:
    """Reads some records again. A generator that is created for each item, or is in native code, cannot be fixed."""
    indices = numpy.linspace(0, len(records) - 1, min(len(records), REREAD_RECORDS)).astype(int).tolist()
    for index, again in zip(indices, _hash_items(records, indices, held)[0], strict=True):
        if again != digests[index] and UNREADABLE not in (again, digests[index]):
            warnings.warn(
                f"The record at index {index} differs each time that it is read, even with fixed random generators. "
                "The node will refuse this script after a restart, and cannot tell whether another dataset has the "
                "same records. Pass `ids=` to `train`, with a stable name for each record, such as its file name.",
                stacklevel=4,
            )
            return


def _hash_ids(ids: Any, count: int) -> tuple[PackedDigests, Sequence[int]]:
    names = [] if isinstance(ids, str | bytes | Mapping | Set) else list(ids.tolist() if hasattr(ids, "tolist") else ids)
    if len(names) != count:
        raise ValueError(f"`ids` must be a sequence with one name for each of the {count} records.")

    digests = PackedDigests()
    first_indices: dict[str, int] = {}
    for index, name in enumerate(names):
        if isinstance(name, bool) or not isinstance(name, str | int | numpy.integer | PurePath | UUID) or name == "":
            raise ValueError(f"`ids` has no name at index {index}. Use strings, paths or whole numbers.")
        if (first := first_indices.setdefault(str(name), index)) != index:
            raise ValueError(
                f"`ids` has the same name at indices {first} and {index}. Give each record its own name. To protect "
                "several records together, pass `persons=`."
            )
        # Frozen: registered datasets are recognized and split by these digests.
        digests.data += digest(b"althing/record-id/1", str(name).encode(errors="surrogateescape"))
    return digests, array.array("I", [1]) * count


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
    text = repr(item)
    # A PIL image prints its address, which differs at every start. A NumPy string may only quote one.
    if " at 0x" in text and hasattr(item, "__array_interface__") and not isinstance(item, numpy.generic):
        return [numpy.asarray(item).tobytes()]
    return [text.encode()]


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
            f"{sharing} records contain objects with the same `repr` as those of another record. The node identifies "
            "such objects only by their `repr`, so these records fall on the same side of the train/test split, "
            "which biases held-out metrics. Return tensors, arrays, numbers and strings, in tuples, lists or dicts.",
            stacklevel=4,
        )
