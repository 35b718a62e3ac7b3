"""Sums of losses and correct answers, to which each record adds at most the loss bound and one, or without bounds."""

from __future__ import annotations

from typing import Any, Callable, Iterable

import numpy
import torch
from torch import Tensor, nn

from ..isolation import computable
from ..uncapped import EvaluationSums
from .batches import FILLER, MAX_LENGTH, Batches, PersonBatches
from .clipping import TRIED, Losses, one_loss_each
from .independence import REPEATED, choose_length, differing, is_independent, is_independent_in_samples, off_zero, require_even_rounding, rounding_of
from .kernels import mask_attention
from .state import ModelState

Correct = Callable[[nn.Module, Any], Tensor]
Metric = Callable[[nn.Module, Any], Tensor]


class Evaluation:
    """Evaluates a model that is in evaluation mode. For record-level privacy, records share a batch only if a test finds
    them independent.

    Args:
        correct: by default, whether the class with the highest score is the label, if the batch and the model allow that.
        written: parameters that a forward pass changes.
        needs_batches: the model is refused for record-level privacy, and may be wrong or fail for a record alone, as with a
            contrastive loss.
        size: the maximum batch size.

    Raises:
        Exception: what `losses` or `correct` raises, if it does so for every tried record.
    """

    def __init__(
        self, model: nn.Module, losses: Losses, correct: Correct | None, batches: Batches, records: int, written: list[Tensor], needs_batches: bool,
        size: int,
    ):
        self._model, self._losses, self._batches, self._written = model, losses, batches, written
        self._correct = correct
        # Repeated records would change the losses of a model that mixes them.
        self._most, self._fills = size if needs_batches else 1, not needs_batches
        self._most_bounded = self._most
        self._has_hits = False
        state = ModelState(model, written)

        def try_record(part: numpy.ndarray) -> None:
            try:
                self._figures(batches.of(part), 1, state)
            except Exception:
                if not needs_batches:
                    raise
                self._figures(batches.of(part.repeat(2)), 2, state)

        with torch.no_grad():
            tried = computable(records, TRIED, try_record)
            if correct is None:
                self._correct = _right_classes
                try:
                    computable(len(tried), 1, lambda part: try_record(numpy.array(tried)[part]))
                except Exception:
                    self._correct = None
            self.score_kind = "none" if self._correct is None else "hits" if self._has_hits else "graded"
            """What `correct` measures, as in the node's scoreKind.ts."""
            if tried and not needs_batches and size > 1:
                with off_zero([one for one in model.parameters() if one.requires_grad]):
                    self._choose_lengths(batches.items(tried), records, min(size, MAX_LENGTH), ModelState(model, written))

    def sums(self, records: numpy.ndarray, bound: float, size: int) -> tuple[float, float]:
        """Sums of the losses, each in [0, bound], and of the shares of correct answers. A failing record adds zero to both."""
        state = ModelState(self._model, self._written)
        loss, correct = 0.0, 0.0

        def measure(numbers: numpy.ndarray, batch: Any) -> Tensor:
            return self._figures(batch, len(numbers), state)[:, numbers != FILLER]

        with torch.no_grad():
            for losses, shares in self._batches.map(records, min(size, self._most_bounded), measure, fills=self._fills):
                loss += losses.nan_to_num(bound).clamp(0, bound).sum().item()
                correct += shares.sum().item()
        return loss, correct

    def sum_uncapped(self, records: numpy.ndarray, by_person: PersonBatches | None) -> EvaluationSums:
        """Like `sums` or `means`, but losses have no bounds, and scores no lower one. Failing records are left out."""
        state = ModelState(self._model, self._written)

        def measure(rows: numpy.ndarray, batch: Any) -> Tensor:
            return self._figures(batch, len(rows), state, least_share=-torch.inf)

        with torch.no_grad():
            if by_person is None:
                parts = list(self._batches.map(records, self._most, measure))
            else:

                def weigh(rows: numpy.ndarray, batch: Any) -> list[Tensor]:
                    figures = measure(rows, batch)
                    return [figures @ by_person.shares_of(rows, figures)]

                # The squares are those of each person's means, so persons share no batch.
                persons = (sums for person in records[:, None] for sums, in by_person.map(person, self._most, weigh))
                parts = [sums[:, None] for sums in persons if sums is not None]
        return EvaluationSums.add_up(*torch.cat([torch.zeros(2, 0, dtype=torch.float64), *parts], 1).numpy())

    def means(self, batches: PersonBatches, persons: numpy.ndarray, bound: float, size: int) -> tuple[float, float]:
        """Like `sums`, but each person adds the means over their rows."""
        state = ModelState(self._model, self._written)

        def weighted(rows: numpy.ndarray, batch: Any) -> list[Tensor]:
            losses, shares = self._figures(batch, len(rows), state)[:, rows != FILLER]
            return [torch.stack([losses.nan_to_num(bound).clamp(0, bound), shares]) @ batches.shares_of(rows[rows != FILLER], losses)]

        with torch.no_grad():
            parts = [sums for sums, in batches.map(persons, min(size, self._most_bounded), weighted, self._fills) if sums is not None]
        loss, correct = sum(parts, torch.zeros(2, dtype=torch.float64)).tolist()
        return loss, correct

    def mean_of(self, metric: Metric, batches: Iterable[Any]) -> float:
        """The mean of a metric over the rows of one record or person, each in a batch of its own."""
        state = ModelState(self._model, self._written)
        values = []
        for batch in batches:
            try:
                with torch.no_grad():
                    values.append(torch.as_tensor(metric(self._model, batch)).cpu().double().mean().item())
            finally:
                state.restore()
        return sum(values) / len(values)

    def _figures(self, batch: Any, records: int, state: ModelState, least_share: float = 0) -> Tensor:
        """Losses and shares of correct answers, [2, records].

        Raises:
            TypeError: `correct` has several values for each record of a batch. Their mean would depend on padding.
        """
        try:
            with mask_attention():
                losses = one_loss_each(self._losses, self._model, batch, records).cpu().double()
                shares = torch.zeros(records) if self._correct is None else torch.as_tensor(self._correct(self._model, batch))
        finally:
            state.restore()
        if records > 1 and shares.numel() != records:
            raise TypeError("`correct` must return one value per record.")
        self._has_hits = not shares.is_floating_point()
        shares = shares.cpu().double().nan_to_num(0).clamp(least_share, 1).reshape(records, -1).mean(1).nan_to_num(0)
        return torch.stack([losses, shares])

    def _choose_lengths(self, items: list[Any], count: int, size: int, state: ModelState) -> None:
        def measure(batch: Any, records: int) -> Tensor:
            return self._figures(batch, records, state)

        def is_safe(length: int) -> bool:
            alone = torch.cat([measure(self._batches.join([item] * length), length)[:, :1] for item in items], 1)
            together = measure(self._batches.join((items * length)[:length]), length)
            return (
                differing(alone.tile(length)[:, :length], together, REPEATED) == 0
                and is_independent(measure, self._batches, items)
                and is_independent_in_samples(measure, self._batches, count, rounding_of(self._model))
            )

        self._most = choose_length(size, is_safe)
        self._most_bounded = min(self._most, self._batches.max_length)
        if self._batches.is_on_gpu:
            self._most_bounded = choose_length(self._most_bounded, lambda length: require_even_rounding(measure, self._batches, items, length))


def _right_classes(model: nn.Module, batch: Any) -> Tensor:
    """Whether the class with the highest score is each record's label.

    Raises:
        TypeError: the batch is not inputs and class numbers, or the model gives no score for each class.
    """
    if isinstance(batch, (tuple, list)) and len(batch) == 2 and isinstance(batch[1], Tensor):
        inputs, labels = batch
        scores = model(inputs)
        scores = getattr(scores, "logits", scores)
        has_scores = isinstance(scores, Tensor) and scores.shape[:-1] == labels.shape and scores.shape[-1] > 1
        if has_scores and labels.dim() == 1 and not labels.is_floating_point():
            return scores.argmax(-1) == labels
    raise TypeError("Accuracy needs `correct` for this kind of batch or model.")
