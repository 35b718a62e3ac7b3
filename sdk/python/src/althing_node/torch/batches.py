"""Collates a dataset's records into batches on the model's device."""

from __future__ import annotations

import contextlib
import copy
import itertools
import random
from typing import Any, Callable, Iterator, MutableMapping, Sequence, TypeVar

import numpy
import torch
from torch.utils.data import Dataset, Subset, TensorDataset
from torch.utils.data.dataloader import default_collate

from ..isolation import FailedRecords
from ..persons import Persons
from .gradients import wide
from .held_generators import HeldGenerators

Collate = Callable[[list[Any]], Any]
T = TypeVar("T")
# In place of an index: a repeated record that only fills its batch, and must not be counted.
FILLER = -1
# A CPU gains little from longer batches, and pays for each filler.
MAX_LENGTH = 64
# The longest batches whose rounding has been measured on a GPU.
MAX_GPU_LENGTH = 256


class Batches:
    """Reads batches of records by index.

    Args:
        records: a sized dataset with one item per record.
        collate: builds a batch from items, like a `DataLoader`'s `collate_fn`.
        device: the model's device.
    """

    def __init__(self, records: Dataset[Any], collate: Collate | None, device: torch.device):
        self._records: Any = records
        self._collate, self._device = collate or default_collate, device
        # No item by item where one look takes all.
        self._is_whole = type(records) is TensorDataset and collate is None
        self.may_pad = collate is not None
        self.is_on_gpu = device.type != "cpu"
        self.max_length = _limit_length(device, self.may_pad)
        """The length up to which batches are filled."""
        self._is_steady = False
        self._held: HeldGenerators | None = None
        self.failed = self.failures()

    def steady(self, on: bool) -> None:
        """Sets whether an item is the same each time, also where the dataset draws, as for cropped images."""
        if on != self._is_steady:
            self._is_steady, self._held = on, HeldGenerators() if on and may_draw(self._records) else None

    def failures(self) -> FailedRecords:
        """Returns an empty list of failing records."""
        # After a failed assertion a GPU computes nothing more, and all later records would count as zero.
        return FailedRecords(lambda: torch.ones(1, device=self._device).sum().item())

    def subset(self, numbers: numpy.ndarray) -> Batches:
        """Returns the batches of only these records."""
        return Batches(Subset(self._records, numbers.tolist()), self._collate if self.may_pad else None, self._device)

    def items(self, numbers: Sequence[int]) -> list[Any]:
        if self._is_steady:
            return [read_steadily(self._records, number, self._held) for number in numbers]
        return [self._records[number] for number in numbers]

    def join(self, items: list[Any]) -> Any:
        if self.may_pad:
            # Collators often change their items, as by `item.pop("label")`, and items are collated again after a failure.
            items = [copy.copy(item) if isinstance(item, (MutableMapping, list)) else item for item in items]
        return moved(self._collate(items), self._device)

    def of(self, numbers: numpy.ndarray) -> Any:
        """Returns the batch of these records."""
        if self._is_whole:
            return moved(self._records[torch.from_numpy(numbers)], self._device)
        return self.join(self.items(numbers.tolist()))

    def fitting(self, numbers: Sequence[int]) -> list[Any]:
        """Two or more items for tests of batches: those of `numbers`, or the first one twice if they differ in size."""
        items = self.items(numbers)
        try:
            self.join(items)
        except Exception:
            items = items[:1]
        return items if len(items) > 1 else items * 2

    def map(
        self, numbers: numpy.ndarray, size: int, compute: Callable[[numpy.ndarray, Any], T], failed: FailedRecords | None = None, fills: bool = False
    ) -> Iterator[T]:
        """Yields `compute(numbers, batch)` for batches of at most `size` records.

        A batch that cannot be read, collated or computed is halved. A record that fails alone is added to `failed`,
        which defaults to the attribute.

        Args:
            fills: repeat records, with the number `FILLER`, until the batch has `size` of them. PyTorch chooses its kernels
                by a batch's shape, so one more record would otherwise change how all the others are rounded.
        """
        for chosen in in_parts(numbers, size):
            # Items that do not fit into one batch, such as different numbers of images, are not read again for each half.
            read: dict[int, Any] = {}

            def of_length(part: numpy.ndarray, length: int) -> T:
                marked, repeated = numpy.pad(part, (0, length - len(part)), constant_values=FILLER), numpy.resize(part, length)
                if self._is_whole:
                    return compute(marked, self.of(repeated))
                for number in part.tolist():
                    if number not in read:
                        read[number] = self.items([number])[0]
                batch = self.join([read[number] for number in repeated.tolist()])
                # The model may change them in place.
                for number in part.tolist():
                    read.pop(number, None)
                return compute(marked, batch)

            def of_part(part: numpy.ndarray) -> T:
                if fills and len(part) == 1 < size:
                    # Only a record that fails among its own copies is computed alone, so no other record decides that.
                    with contextlib.suppress(Exception):
                        return of_length(part, size)
                return of_length(part, size if fills and len(part) > 1 else len(part))

            yield from (failed or self.failed).bisect(chosen, of_part)


def _limit_length(device: torch.device, may_pad: bool) -> int:
    if device.type == "cpu":
        return MAX_LENGTH
    # With a collator, one long record can change the shape of the batch, and so the kernels of all other records.
    # The rounding of other makers' GPUs has not been measured.
    return MAX_GPU_LENGTH if device.type == "cuda" and not torch.version.hip and not may_pad else 1


RowSums = Callable[[numpy.ndarray, Any], Sequence["torch.Tensor | None"]]
"""From the indices and the batch of some rows to sums over these rows. None stands for zero."""


class PersonBatches:
    """Reads batches of the rows that a request has drawn for its persons. In `rows.failed`, an index is a person."""

    def __init__(self, rows: Batches, persons: Persons):
        self.rows, self.persons = rows, persons

    def map(self, persons: numpy.ndarray, size: int, compute: RowSums, fills: bool = False) -> Iterator[list[torch.Tensor | None]]:
        """Yields `sum_of` for disjoint groups that cover all persons, except those with a failing row."""
        for chosen in in_parts(persons, size):
            yield from self.rows.failed.bisect(chosen, lambda part: self.sum_of(part, size, compute, fills))

    def sum_of(self, persons: numpy.ndarray, size: int, compute: RowSums, fills: bool = False) -> list[torch.Tensor | None]:
        """Adds up `compute` over batches of at most `size` of the persons' rows, in at least single precision.

        Raises:
            Exception: the error of a row that fails alone.
        """
        failed = self.rows.failures()
        totals: list[torch.Tensor | None] = []
        for sums in self.rows.map(self.persons.rows_of(persons), size, compute, failed, fills):
            if failed.first_error is not None:
                break
            totals = [_added(total, one) for total, one in itertools.zip_longest(totals, sums)]
        if failed.first_error is not None:
            raise failed.first_error
        return totals

    def shares_of(self, rows: numpy.ndarray, like: torch.Tensor) -> torch.Tensor:
        """Returns each row's weight in the mean over its person's rows, to multiply `like` with."""
        return torch.from_numpy(self.persons.shares_of(rows)).to(wide(like))


def _added(total: torch.Tensor | None, one: torch.Tensor | None) -> torch.Tensor | None:
    if one is None:
        return total
    dense = wide(one.to_dense() if one.is_sparse else one)
    return dense if total is None else total + dense


def may_draw(records: Any) -> bool:
    """Whether reading an item can run code that draws random numbers."""
    return type(records) not in (TensorDataset, list)


def read_steadily(records: Any, index: int, held: HeldGenerators | None) -> Any:
    """Reads an item with repeatable augmentation: `held` is fixed, and the global generators are seeded by the index."""
    if not may_draw(records):
        return records[index]
    with held.fixed() if held else contextlib.nullcontext(), drawn_from(index):
        return records[index]


@contextlib.contextmanager
def drawn_from(seed: int) -> Iterator[None]:
    """Seeds the global generators of Python, numpy and PyTorch, and restores them afterwards."""
    generators = [torch.default_generator, *(torch.cuda.default_generators if torch.cuda.is_initialized() else ())]
    states = random.getstate(), numpy.random.get_state(), [one.get_state() for one in generators]
    random.seed(seed)
    numpy.random.seed(seed)
    for one in generators:
        one.manual_seed(seed)
    try:
        yield
    finally:
        random.setstate(states[0])
        numpy.random.set_state(states[1])
        for one, state in zip(generators, states[2]):
            one.set_state(state)


def in_parts(numbers: numpy.ndarray, size: int) -> list[numpy.ndarray]:
    """Splits indices into the fewest parts of at most `size`. The parts are balanced, because batch normalization
    fails on a single record.
    """
    return numpy.array_split(numbers, -(-len(numbers) // size)) if len(numbers) > 0 else []


def moved(batch: Any, device: torch.device) -> Any:
    """Returns the batch with all its tensors moved to a device."""
    if hasattr(batch, "to"):
        return batch.to(device)
    if isinstance(batch, dict):
        return {name: moved(one, device) for name, one in batch.items()}
    if isinstance(batch, tuple) and hasattr(batch, "_fields"):
        return type(batch)(*(moved(one, device) for one in batch))
    return type(batch)(moved(one, device) for one in batch) if type(batch) in (list, tuple) else batch
