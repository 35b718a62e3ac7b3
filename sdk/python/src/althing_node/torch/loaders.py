"""Builds the loader that a user's training loop gets, and checks the arguments that describe it."""

from __future__ import annotations

from collections.abc import Iterable, Sized
from typing import Any

import numpy
from torch.utils.data import DataLoader, IterableDataset, Subset

from .batches import Collate


def require_dataset(records: object) -> None:
    """Checks that the node can split the records by index.

    Raises:
        TypeError: they are a loader, a stream or another object without indices.
    """
    if isinstance(records, DataLoader):
        raise TypeError(
            "`records` is a DataLoader, but the node must split the records itself. Pass `loader.dataset`. To keep the "
            "loader's settings, pass `collate=loader.collate_fn` and, with `epoch`, `sampler=loader.sampler`."
        )
    if isinstance(records, IterableDataset) or not (isinstance(records, Sized) and hasattr(records, "__getitem__")):
        raise TypeError(
            f"`records` is a {type(records).__name__}, but the node must split the records by index. Pass a dataset "
            "with `__len__` and `__getitem__`, or a list of the items."
        )


def require_evaluation_records(evaluation_records: Any, records: Any) -> None:
    """Checks the argument `evaluation_records`.

    Raises:
        TypeError: it has no indices.
        ValueError: it cannot hold the same records as `records`.
    """
    if evaluation_records is None:
        return
    require_dataset(evaluation_records)
    if len(evaluation_records) != len(records):
        raise ValueError(
            f"`evaluation_records` has {len(evaluation_records)} items, and `records` has {len(records)}. The node "
            "holds out the test set, so build both from the same list of records, and change only the transforms."
        )


def require_sampler(sampler: object, has_epoch: bool) -> None:
    """Checks the argument `sampler`.

    Raises:
        TypeError: nothing would use it, or it is not a finite sampler.
    """
    if sampler is None:
        return
    if not has_epoch:
        raise TypeError(
            "`sampler` needs `epoch`, because the node draws the records of its own steps. To weight records without "
            "your own loop, multiply their losses in `losses`."
        )
    if isinstance(sampler, DataLoader) or not (isinstance(sampler, Sized) and isinstance(sampler, Iterable)):
        raise TypeError("`sampler` must have a length and yield indices of `records`, as `loader.sampler` does.")


def build_loader(
    training_set: Subset[Any], items: numpy.ndarray, size: int, collate: Collate | None, sampler: Iterable[Any] | None
) -> DataLoader[Any]:
    """Returns a loader for one epoch.

    Args:
        items: the index in the whole dataset of each item of `training_set`.
        size: the batch size, unless `sampler` yields batches.
        sampler: yields indices of the whole dataset, or lists of them. Those outside `items` are dropped.

    Raises:
        ValueError: the sampler yields an invalid index, or no training record.
    """
    if sampler is None:
        return DataLoader(training_set, size, shuffle=True, collate_fn=collate, drop_last=_ends_alone(len(items), size))

    places = numpy.full(len(training_set.dataset), -1)
    places[items] = numpy.arange(len(items))
    drawn = list(sampler)
    if drawn and numpy.ndim(drawn[0]) > 0:
        batches = [_keep_training(batch, places) for batch in drawn]
        # Batch normalization fails for a record alone, unless the sampler itself chose that size.
        kept = [batch for batch, whole in zip(batches, drawn, strict=True) if len(batch) >= min(2, max(1, len(whole)))]
        return DataLoader(training_set, batch_sampler=_require_any(kept), collate_fn=collate)

    order = _require_any(_keep_training(drawn, places))
    return DataLoader(training_set, size, sampler=order, collate_fn=collate, drop_last=_ends_alone(len(order), size))


def _ends_alone(count: int, size: int) -> bool:
    """Whether the last batch would have one record, for which batch normalization fails."""
    return size > 1 and count > size and count % size == 1


def _keep_training(drawn: Iterable[Any], places: numpy.ndarray) -> list[int]:
    indices = numpy.array([int(index) for index in drawn], numpy.int64)
    if ((indices < 0) | (indices >= len(places))).any():
        raise ValueError(f"`sampler` must yield indices of `records`, from 0 to {len(places) - 1}.")
    return [place for place in places[indices].tolist() if place >= 0]


def _require_any(drawn: list[Any]) -> list[Any]:
    if not drawn:
        raise ValueError("`sampler` drew no record of the training set. Let it draw from all of `records`.")
    return drawn
