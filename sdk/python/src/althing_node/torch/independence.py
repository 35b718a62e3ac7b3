"""Tests of whether a model computes each record of a batch independently of the others.

The tests use a few records, so they can miss code that mixes records only under rare conditions.
"""

from __future__ import annotations

import contextlib
import time
from typing import Any, Callable, Iterator, Mapping, Sequence

import numpy
import torch
from torch import Tensor, nn

from ..isolation import unless_exit
from .batches import Batches, drawn_from
from .state import same

Measure = Callable[[Any, int], Tensor]
"""From a batch and its number of records to figures of each record, [figures, records]."""

# Relative difference that rounding cannot explain, even on a GPU that rounds to 10 bits.
ROUNDING = 1e-2
# The same between batches of different lengths, whose kernels differ. A division by the length exceeds it.
OTHER_LENGTH = 0.25
# Relative difference between two runs of the same kernels on the same record.
REPEATED = 1e-4
# Factors for an outlier, which makes weak mixing visible and triggers code such as "rescale the batch if it is large".
OUTLIERS = (1e3, -1e6)
SEED = 1
# Further comparisons on records from the whole dataset: at least the first number, and up to the second while time lasts.
MIN_SAMPLES, MAX_SAMPLES = 3, 64
SAMPLING_SECONDS = 2
# Records in a batch of the first comparisons, and of every second later one.
SMALL_SAMPLE, LARGE_SAMPLE = 4, 64


class RecordsMix(TypeError):
    """Records' gradients depend on each other, or cannot be computed separately, so no privacy guarantee would hold."""


class PlaceMatters(Exception):
    """A record's result changes with its position in a batch of this size, so the batch must be smaller."""


def differing(one: Tensor, other: Tensor, tolerance: float) -> int:
    """Returns the number of records (last axis) with a measurement that differs by more than a relative tolerance."""
    close = torch.isclose(one.double(), other.double(), tolerance, tolerance / 10, equal_nan=True)
    return int((~close.reshape(-1, close.shape[-1]).all(0)).sum())


def clearly_mixes(losses: Measure, batches: Batches, items: Sequence[Any]) -> bool:
    """Whether the losses of two or more records depend on the rest of their batch by more than rounding can explain.

    Where losses are random, as with dropout, one record is replaced and the random numbers are kept.

    Args:
        items: two or more that fit into one batch.
    """
    before, drawn = _run(losses, batches, items, SEED)
    if same(before, _run(losses, batches, items, SEED + 1)[0]) and same(before, _run(losses, batches, items, SEED + 2)[0]):
        copied, alone = (torch.cat([_run(losses, batches, [item] * count, SEED)[0][:, :1] for item in items], 1) for count in (len(items), 1))
        return differing(before, copied, ROUNDING) >= 2 or differing(before, alone, OTHER_LENGTH) >= 2
    if not same(before, _run(losses, batches, items, SEED)[0]):
        return False
    for index in (-1, -2):
        after, drawn_now = _run(losses, batches, _replaced(items, index, items[0]), SEED)
        if drawn_now == drawn:
            return differing(_others(before, index), _others(after, index), ROUNDING) >= 2
    return False


def is_independent(measure: Measure, batches: Batches, items: Sequence[Any]) -> bool:
    """Whether the other records' measurements are unchanged when one record is replaced, with fixed random numbers.

    Also false if no two runs are comparable because they draw different random numbers.

    Args:
        items: two or more items that fit into one batch.
    """
    before, drawn = _run(measure, batches, items, SEED)
    outliers = [(-1, _scaled(items[-1], factor), True) for factor in OUTLIERS if _has_floats(items[-1])]
    is_compared = False
    for index, item, is_outlier in [*((index, items[index - 1], False) for index in range(len(items))), *outliers]:
        if is_compared and not is_outlier:
            continue
        try:
            after, drawn_now = _run(measure, batches, _replaced(items, index, item), SEED)
        except Exception:
            # A model may reject an outlier. In a round, such a record is isolated.
            continue
        if drawn_now != drawn:
            continue
        if differing(_others(before, index), _others(after, index), REPEATED) > 0:
            return False
        # Replacing a record by its duplicate shows nothing.
        is_compared = is_compared or not same(before[:, index], after[:, index])
    return is_compared


def is_independent_in_samples(measure: Measure, batches: Batches, records: int, alone_tolerance: float | None = None) -> bool:
    """Whether half of a batch keeps its measurements when the other half is replaced, in random samples of
    `records` records.

    This detects mixing that depends on a rare class (class weights from the batch), a missing value (imputation
    from the batch) or a coin flip (mixup).

    Args:
        alone_tolerance: for deterministic measurements. Each record is then also compared with itself among its own
            copies, without padding.
    """

    def agrees(sample: numpy.ndarray, seed: int) -> bool:
        kept, *halves = (batches.items(row.tolist()) for row in sample)
        if seed % 3 == 2:
            kept[0] = _without_inputs(kept[0])
        (before, drawn), (after, drawn_now) = (_run(measure, batches, kept + other, seed) for other in halves)
        if drawn == drawn_now and differing(before[:, : len(kept)], after[:, : len(kept)], REPEATED) > 0:
            return False
        return alone_tolerance is None or differing(before[:, :1], _run(measure, batches, kept[:1] * before.shape[1], seed)[0][:, :1], alone_tolerance) == 0

    end = time.monotonic() + SAMPLING_SECONDS
    for seed in range(MAX_SAMPLES):
        if seed >= MIN_SAMPLES and time.monotonic() > end:
            break
        half = (SMALL_SAMPLE if seed < MIN_SAMPLES or seed % 2 else LARGE_SAMPLE) // 2
        sample = numpy.random.default_rng(seed).integers(records, size=(3, half))
        # A sample with a failing record shows nothing.
        with contextlib.suppress(Exception):
            if not unless_exit(lambda part: agrees(part, seed), sample):
                return False
    return True


def require_even_rounding(measure: Measure, batches: Batches, items: Sequence[Any], length: int) -> bool:
    """Returns true if at every place of a mixed batch, a record has the figures of the first place among its own copies.

    For some shapes, cuDNN adds up the last records in another order. TF32 and half precision amplify the difference.

    Raises:
        PlaceMatters: it does not, so `choose_length` tries another length.
    """
    alone = torch.cat([measure(batches.join([item] * length), length)[:, :1] for item in items], 1)
    for first in range(0, len(items), length):
        order = [(first + place) % len(items) for place in range(length)]
        together = measure(batches.join([items[index] for index in order]), length)
        if not same(together, alone[:, order]):
            raise PlaceMatters()
    return True


def choose_length(size: int, is_safe: Callable[[int], bool]) -> int:
    """Returns the length to which all batches are filled, or 1 if it is not safe.

    It is `size`, halved while the test raises, as for lack of memory. It never changes, so no sum mixes two lengths.
    """
    while size > 1:
        with contextlib.suppress(Exception):
            return size if is_safe(size) else 1
        size //= 2
    return 1


def rounding_of(model: nn.Module) -> float:
    """Relative difference between a record's loss alone and in a batch that rounding can explain for this model."""
    is_exact = all(one.element_size() >= 4 and one.device.type == "cpu" for one in model.parameters())
    return REPEATED if is_exact else ROUNDING


def _replaced(items: Sequence[Any], index: int, item: Any) -> list[Any]:
    copy = list(items)
    copy[index] = item
    return copy


def _others(figures: Tensor, index: int) -> Tensor:
    return figures[:, torch.arange(figures.shape[1]) != index % figures.shape[1]]


def _run(measure: Measure, batches: Batches, items: Sequence[Any], seed: int) -> tuple[Tensor, object]:
    """The records' figures, and a value that is equal for runs that drew the same random numbers."""
    with drawn_from(seed):
        batch = batches.join(list(items))
        figures = measure(batch, len(items)).detach().cpu()
        return figures, (_shapes(batch), torch.rand(1).item())


@contextlib.contextmanager
def off_zero(parameters: Sequence[nn.Parameter]) -> Iterator[None]:
    """Gives random values to parameters that are all zero, such as a new head or adapter: they hide all mixing before them."""
    zeros = [one for one in parameters if not one.any()]
    generator = torch.Generator().manual_seed(SEED)
    for one in zeros:
        one.data.copy_(torch.randn(one.shape, generator=generator) / max(4, one.numel()) ** 0.5)
    try:
        yield
    finally:
        for one in zeros:
            one.data.zero_()


def _leaves(value: Any) -> list[Any]:
    if isinstance(value, Mapping):
        value = list(value.values())
    return [leaf for one in value for leaf in _leaves(one)] if isinstance(value, (list, tuple)) else [value]


def _shapes(batch: Any) -> list[tuple[int, ...]]:
    return [tuple(leaf.shape) for leaf in _leaves(batch) if isinstance(leaf, Tensor)]


def _is_float(value: Any) -> bool:
    if isinstance(value, Tensor):
        return value.is_floating_point()
    return isinstance(value, float) or getattr(getattr(value, "dtype", None), "kind", "") == "f"


def _has_floats(item: Any) -> bool:
    return any(_is_float(leaf) for leaf in _leaves(item))


def _without_inputs(item: Any) -> Any:
    """An item whose first part, usually the model's input, is missing."""
    if isinstance(item, Mapping):
        return {name: _scaled(one, numpy.nan) if index == 0 else one for index, (name, one) in enumerate(item.items())}
    return type(item)([_scaled(item[0], numpy.nan), *item[1:]]) if type(item) in (list, tuple) else _scaled(item, numpy.nan)


def _scaled(item: Any, factor: float) -> Any:
    """An item with all its floating-point values multiplied."""
    if isinstance(item, Mapping):
        return {name: _scaled(one, factor) for name, one in item.items()}
    if isinstance(item, (list, tuple)):
        values = [_scaled(one, factor) for one in item]
        return type(item)(*values) if hasattr(item, "_fields") else type(item)(values)
    return item * factor if _is_float(item) else item
