"""Reports when certain items of a dataset are read, through whatever loader or subset."""

from __future__ import annotations

import contextlib
import functools
import threading
from collections.abc import Callable, Iterator
from typing import Any

import numpy
from torch.utils.data import ConcatDataset, Subset

_nesting = threading.local()


@contextlib.contextmanager
def reporting_reads(records: Any, is_watched: numpy.ndarray, report: Callable[[], None]) -> Iterator[None]:
    """Inside, calls `report` for each read that includes a watched item. Reads of a built-in list go unnoticed.

    Args:
        is_watched: one Boolean for each item of `records`.
    """
    watched: dict[int, numpy.ndarray] = {}
    unwatched: dict[int, numpy.ndarray] = {}
    classes: set[type] = set()
    for masks, chosen in ((watched, is_watched), (unwatched, ~is_watched)):
        for source, indices in _trace_items(records, numpy.flatnonzero(chosen)):
            masks.setdefault(id(source), numpy.zeros(len(source), bool))[indices] = True
            classes.add(type(source))
    # A subset may list one item of its source twice.
    for key in watched.keys() & unwatched.keys():
        watched[key] &= ~unwatched[key]

    with contextlib.ExitStack() as undo:
        for kind in classes:
            for name in ("__getitem__", "__getitems__"):
                _wrap_method(kind, name, watched, report, undo)
        yield


def _trace_items(records: Any, indices: numpy.ndarray) -> Iterator[tuple[Any, numpy.ndarray]]:
    """Yields the datasets that hold these items, with the items' indices in each."""
    if type(records) is Subset:
        yield from _trace_items(records.dataset, numpy.asarray(records.indices, numpy.int64)[indices])
    elif type(records) is ConcatDataset:
        for part, end in zip(records.datasets, records.cumulative_sizes, strict=True):
            start = end - len(part)
            yield from _trace_items(part, indices[(indices >= start) & (indices < end)] - start)
    elif hasattr(records, "__len__"):
        yield records, indices


def _wrap_method(
    kind: type, name: str, watched: dict[int, numpy.ndarray], report: Callable[[], None], undo: contextlib.ExitStack
) -> None:
    """Python looks up `dataset[index]` on the class, so an instance cannot be wrapped alone."""
    read = getattr(kind, name, None)
    if read is None:
        return

    @functools.wraps(read)
    def read_and_report(self: Any, index: Any, *args: Any, **keywords: Any) -> Any:
        # A dataset may read another of its items in place of one that is damaged.
        is_outermost = id(self) in watched and not getattr(_nesting, "is_reading", False)
        if not is_outermost:
            return read(self, index, *args, **keywords)
        if _includes_any(watched[id(self)], index):
            report()
        _nesting.is_reading = True
        try:
            return read(self, index, *args, **keywords)
        finally:
            _nesting.is_reading = False

    is_own = name in vars(kind)
    try:
        setattr(kind, name, read_and_report)
    except TypeError:
        return
    undo.callback(lambda: setattr(kind, name, read) if is_own else delattr(kind, name))


def _includes_any(mask: numpy.ndarray, index: Any) -> bool:
    try:
        return bool(mask[index].any())
    except (IndexError, TypeError, ValueError):
        # The index is no position, but a column's name for example.
        return False
