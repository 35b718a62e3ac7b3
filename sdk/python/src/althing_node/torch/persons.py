"""DP-SGD with the person as the unit of privacy: a person's row gradients are averaged, and the mean is clipped once."""

from __future__ import annotations

from typing import Any, Sequence

import numpy
import torch
from torch import Tensor, nn

from ..isolation import NotFinite
from .batches import Batches, PersonBatches, in_parts
from .clipping import ClippedSum, Losses, Settled, add_to, judged, settled_parts
from .gradients import MIN_NORM_SHARE, Gradients, Sum, Whole, folded, settle
from .state import ModelState

# The cost of a ghost norm grows with the square of a person's rows. With more rows, one backward pass per person is cheap.
MAX_FOLDED_ROWS = 16


class ClippedMeans(ClippedSum):
    """A `ClippedSum` whose records are persons.

    Persons with the same number of rows share a pass, in which their rows become further steps of one record. Any other
    person gets backward passes of their own.

    Args:
        trial: one row of each person. The model is tested on these, so that no person decides a test by having many rows.
    """

    def __init__(self, model: nn.Module, losses: Losses, trial: Batches, person_batches: PersonBatches, is_alone: bool, size: int):
        super().__init__(model, losses, trial, len(person_batches.persons), is_alone, size)
        self._person_batches = person_batches

    def add(self, records: numpy.ndarray, size: int, groups: Sequence[int], limits: Sequence[float], totals: Sequence[Tensor]) -> int:
        """As `ClippedSum.add`, for persons. `size` counts rows, and a person with a failing row counts as zero."""
        self._state = ModelState(self._model, self.written)
        size = min(size, self._most)
        counts = self._person_batches.persons.counts_of(records)
        is_folded = (counts <= min(size, MAX_FOLDED_ROWS)) & (size > 1)
        # Also a batch of one person is folded and filled. Otherwise, a person's rounding would depend on who else was sampled.
        pending = [part for count in numpy.unique(counts[is_folded]) for part in in_parts(records[counts == count], size // count)]
        alone = records[~is_folded].tolist()
        within = 0

        def together(part: numpy.ndarray) -> tuple[numpy.ndarray, Tensor, list[tuple[int, Tensor]]]:
            count = int(self._person_batches.persons.counts_of(part)[0])
            return part, *self._clip_settled(self._folded_means(part, count, size), size // count, len(part), groups, limits)

        def apart(part: numpy.ndarray) -> tuple[Tensor, list[tuple[int, Tensor]]]:
            norms, sums = self._clip_settled(self._mean_alone(part, size), 1, 1, groups, limits)
            if judged(norms, limits)[1].any():
                raise NotFinite()
            return norms, sums

        while pending:
            unfit = self._person_batches.rows.failures()
            for part, norms, sums in unfit.bisect(pending.pop(), together):
                is_within, suspect = judged(norms, limits)
                if suspect.any():
                    pending.append(part[~suspect])
                    alone += part[suspect].tolist()
                    continue
                within += int(is_within.sum())
                add_to(totals, sums)
            alone += unfit.indices
        for person in alone:
            for norms, sums in self._person_batches.rows.failed.bisect(numpy.array([person]), apart):
                within += int(judged(norms, limits)[0].sum())
                add_to(totals, sums)
        return within

    def _folded_means(self, persons: numpy.ndarray, count: int, size: int) -> Settled:
        """The mean gradients of persons with `count` rows each, from one pass that is filled to `size` rows."""
        # Also where `count` does not divide it: only this length has been tested for rounding that depends on a row's place.
        rows = numpy.resize(self._person_batches.persons.rows_of(persons), size)
        try:
            found = self._watched(self._person_batches.rows.of(rows), len(rows))[1]
        finally:
            self._state.restore()
        return {place: _settled_means(found.pop(place), count) for place in list(found)}

    def _mean_alone(self, person: numpy.ndarray, size: int) -> Settled:
        """The mean gradient of a single person, from ordinary backward passes over at most `size` rows."""

        def gradients(rows: numpy.ndarray, batch: Any) -> Sequence[Tensor | None]:
            try:
                losses = self._losses_of(batch, len(rows))
                return torch.autograd.grad(losses.sum(), self._parameters, allow_unused=True) if losses.requires_grad else [None] * len(self._parameters)
            finally:
                self._state.restore()

        count = int(self._person_batches.persons.counts_of(person)[0])
        sums = self._person_batches.sum_of(person, size, gradients)
        return {place: settle([Whole(one[None] / count)]) for place, one in enumerate(sums) if one is not None}


def _settled_means(parts: Sequence[tuple[int | None, Gradients]], count: int) -> tuple[Tensor, Sum]:
    """Like `settle`, for the mean of every `count` consecutive rows."""
    if count == 1:
        return settled_parts(parts)
    (with_floor, without_floor), summed = settled_parts([(first, folded(part, count)) for first, part in parts])
    # Huge rows that cancel leave only rounding errors, which depend on the batch. The floor has such a person computed alone.
    terms = settled_parts(parts)[0][1, : len(with_floor) * count].sqrt().view(-1, count).sum(1)
    squares = torch.stack([torch.maximum(with_floor, (MIN_NORM_SHARE * terms).square()), without_floor])
    return squares / count**2, lambda factors: summed(factors / count)
