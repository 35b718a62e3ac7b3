"""Sums of clipped per-record gradients for DP-SGD, in one pass over the batch if the model allows it."""

from __future__ import annotations

import contextlib
import warnings
from typing import Any, Callable, Iterator, Sequence

import numpy
import torch
from torch import Tensor, nn

from ..isolation import NotFinite, computable, unless_exit
from .batches import FILLER, MAX_LENGTH, Batches, drawn_from
from .gradients import Gradients, Sum, Whole, precise, settle
from .independence import REPEATED, ROUNDING, SEED, RecordsMix, choose_length, clearly_mixes, is_independent, is_independent_in_samples, off_zero, rounding_of
from .kernels import make_repeatable, multiply_precisely
from .state import ModelState, is_dense, same
from .watching import NotSeparable, Places, WatchedPass

Losses = Callable[[nn.Module, Any], Tensor]
Settled = dict[int, tuple[Tensor, Sum]]
"""The records' gradients by parameter index, as `settle` returns them."""
# Records that are tried out at the start.
TRIED = 5
# A model is refused by the majority of three groups of records, so that no single unusual record decides it.
GROUPS, GROUP_RECORDS = 3, 4
# Parameters that records have copies of, at once: 512 MiB.
MOST_COPIED = 2**27
# Longer gradients count as not finite: their clipping factors would underflow in float32.
MAX_NORM = 1e19
# Relative change of a norm that is lost in the rounding of float32 sums.
NEGLIGIBLE = 2.0**-20
# Random samples on which a batch's gradients are compared with those of its records alone.
COMPARED_SAMPLES = 2
# Frozen parameters up to this size are watched for changes by a forward pass.
MAX_WATCHED = 2**18
# What a model raises that does not go with what is put in its layers' place.
UNFIT = (RuntimeError, TypeError, ValueError, IndexError, AttributeError)


class OneLossEach(TypeError):
    """`losses` returned more or fewer losses than the batch has records."""


class ClippedSum:
    """Clips and sums per-record gradients, with a method chosen by testing the model on a few records.

    Args:
        losses: `losses(model, batch)` returns one loss per record.
        is_alone: never put two records in one batch, and skip the tests of whether that is safe.
        size: the maximum batch size.

    Raises:
        RecordsMix: the model cannot be trained with record-level privacy.
        TypeError: `losses` does not return one loss per record.
        Exception: the error from the dataset, the model or `losses`, if it fails for every tested record.
    """

    def __init__(self, model: nn.Module, losses: Losses, batches: Batches, records: int, is_alone: bool = False, size: int = MAX_LENGTH):
        self._model, self._losses, self._batches = model, losses, batches
        self._parameters = [one for one in model.parameters() if one.requires_grad]
        self._places = Places()
        self._units: list[str] = []
        self._most = 1 if is_alone else min(size, batches.max_length)
        self.written: list[Tensor] = [one.weight for one in model.modules() if getattr(one, "max_norm", None) is not None and hasattr(one, "weight")]
        """Parameters that a forward pass changes."""
        _refuse_batch_statistics(model)
        if records > 0:
            self._state = ModelState(model, [one for one in model.parameters() if one.requires_grad or one.numel() <= MAX_WATCHED] + self.written)
            tried = self._try_alone(records)
            groups = [part.tolist() for part in numpy.array_split(tried, min(GROUPS, max(1, len(tried) // 3)))]
            _refuse_by_majority(self._memory_in(batches.items(group)) for group in groups)
            if is_alone:
                return
            with off_zero(self._parameters):
                _refuse_by_majority(self._mixing_in(batches.fitting(group)) for group in groups)
                if self._most > 1:
                    self._find_out(tried[:TRIED], records)
                elif size > 1:
                    warnings.warn(
                        "On this GPU, DP-SGD processes records one by one, which is slow. Batches need an NVIDIA GPU and no "
                        "`collate`: have the dataset return tensors that are padded to one fixed size.",
                        stacklevel=2,
                    )

    def add(self, records: numpy.ndarray, size: int, groups: Sequence[int], limits: Sequence[float], totals: Sequence[Tensor]) -> int:
        """Adds the records' clipped gradients to `totals`.

        Args:
            size: the maximum batch size. Every batch is filled to one length.
            groups: the clipping group of each trainable parameter. Each group is clipped separately.
            limits: the clipping norm of each group.

        Returns:
            The number of records within all limits. A record that raises, or whose gradient is not finite, counts
                as zero and is added to the batches' `failed`.
        """
        self._state = ModelState(self._model, self.written)

        def compute(numbers: numpy.ndarray, batch: Any) -> tuple[numpy.ndarray, numpy.ndarray, list[tuple[int, Tensor]]]:
            """Which records are within the limits, which are to be computed alone, and the sum if there are none of those."""
            norms, sums = self._clip(batch, len(numbers), int((numbers != FILLER).sum()), groups, limits)
            is_within, suspect = judged(norms, limits)
            if len(numbers) == 1 and suspect.any():
                raise NotFinite()
            return is_within, suspect, sums

        within = 0
        size = min(size, self._most)
        pending = [(records, size)]
        while pending:
            computed = self._batches.map(*pending.pop(), lambda part, batch: (part[part != FILLER], compute(part, batch)), fills=True)
            for numbers, (is_within, suspect, sums) in computed:
                if suspect.any():
                    # A suspect may only have caught another record's NaN.
                    pending += [(numbers[~suspect], size), (numbers[suspect], 1)]
                    continue
                within += int(is_within.sum())
                add_to(totals, sums)
        return within

    def _clip(self, batch: Any, records: int, counted: int, groups: Sequence[int], limits: Sequence[float]) -> tuple[Tensor, list[tuple[int, Tensor]]]:
        return self._clip_settled(self._gradients(batch, records)[1], records, counted, groups, limits)

    def _clip_settled(
        self, found: Settled, records: int, counted: int, groups: Sequence[int], limits: Sequence[float]
    ) -> tuple[Tensor, list[tuple[int, Tensor]]]:
        """Norms before clipping, and the clipped sums by parameter index. No sums if a norm is not finite.

        Only the first `counted` records count. The norms are [2, groups, counted]: with the floor for terms that cancel,
        and without it.
        """
        norms = torch.zeros(2, len(limits), records, dtype=torch.float64)
        for group in range(len(limits)):
            squares = [square for place, (square, _) in found.items() if groups[place] == group]
            if squares:
                norms[:, group] = precise(torch.stack(squares)).sum(0).sqrt().cpu()
        norms = norms[..., :counted]
        if not (norms <= MAX_NORM).all():
            return norms, []
        factors = (torch.tensor(limits, dtype=torch.float64)[:, None] / norms[0].clamp_min(1e-30)).clamp_max(1)
        factors = nn.functional.pad(factors, (0, records - counted))
        sums = []
        # The norms are known, so coarser products could now carry a record beyond its limit.
        with multiply_precisely(self._parameters[0].device):
            for place in list(found):
                _, summed = found.pop(place)
                parameter = self._parameters[place]
                added = summed(factors[groups[place]].to(parameter.device, torch.promote_types(parameter.dtype, torch.float32)))
                sums.append((place, added.view(parameter.shape)))
        if sums and not torch.stack([added.sum() for _, added in sums]).isfinite().all():
            raise NotFinite()
        return norms, sums

    def _gradients(self, batch: Any, records: int, is_ordinary: bool = False) -> tuple[Tensor, Settled]:
        """The records' losses, and their gradients by parameter index. The model keeps nothing of the batch."""
        try:
            return self._alone(batch, records) if is_ordinary or records == 1 else self._together(batch, records)
        finally:
            self._state.restore()

    def _alone(self, batch: Any, records: int) -> tuple[Tensor, Settled]:
        """Of the first record's loss, by an ordinary backward pass: the whole gradient is its own."""
        losses = self._losses_of(batch, records)[:1]
        if not losses.requires_grad:
            return losses, {}
        gradients = torch.autograd.grad(losses.sum(), self._parameters, allow_unused=True)
        dense = {place: one.to_dense() if one.is_sparse else one for place, one in enumerate(gradients) if one is not None}
        return losses.detach(), {place: settle([Whole(one[None])]) for place, one in dense.items()}

    def _together(self, batch: Any, records: int) -> tuple[Tensor, Settled]:
        losses, found = self._watched(batch, records)
        return losses, {place: settled_parts(found.pop(place)) for place in list(found)}

    def _watched(self, batch: Any, records: int) -> tuple[Tensor, dict[int, list[tuple[int | None, Gradients]]]]:
        """The records' losses, and their gradients from each use of each parameter, by parameter index."""
        units = [self._model.get_submodule(name) for name in self._units]
        with WatchedPass(self._model, records, self._places, units) as watched:
            losses = self._losses_of(batch, records)
        found = watched.gradients(losses)
        return losses.detach(), {place: found.pop(one) for place, one in enumerate(self._parameters) if one in found}

    def _losses_of(self, batch: Any, records: int) -> Tensor:
        return one_loss_each(self._losses, self._model, batch, records)

    def _plain_losses(self, batch: Any, records: int) -> Tensor:
        """[1, records], without gradients."""
        try:
            with torch.no_grad():
                return self._losses_of(batch, records)[None]
        finally:
            self._state.restore()

    def _losses_and_norms(self, batch: Any, records: int) -> Tensor:
        """[1 + parameters, records]: the losses, and the norms of each parameter's gradients."""
        losses, found = self._gradients(batch, records)
        return torch.stack([precise(losses), *(precise(squares[0]).sqrt() for squares, _ in found.values())])

    def _try_alone(self, records: int) -> list[int]:
        """Indices of the first records that have a finite loss and gradient.

        Raises:
            RecordsMix: records can be computed in a batch only, or have no gradients.
        """

        def compute(numbers: numpy.ndarray) -> None:
            try:
                steps = _steps_back(self._losses_of(self._batches.of(numbers), 1))
            finally:
                self._state.restore()
            if "CheckpointFunctionBackward" in steps:
                # It has no gradients for who asks for those of certain parameters, and does not always say so.
                raise RecordsMix("torch.utils.checkpoint hides the gradients of recomputed layers. Pass use_reentrant=False.")
            if not self._losses_and_norms(self._batches.of(numbers), 1).isfinite().all():
                raise NotFinite("The loss or its gradient is not finite for any record that was tried.")

        try:
            return computable(records, GROUPS * GROUP_RECORDS, compute)
        except (RuntimeError, ValueError, NotFinite) as error:
            try:
                in_batch = self._plain_losses(self._batches.of(numpy.arange(min(TRIED, records))), min(TRIED, records))
            except Exception:
                raise error from None
            if not in_batch.isfinite().all():
                raise
            raise RecordsMix("The model cannot be trained on a single record, for example because it normalizes over the batch.") from error

    def _memory_in(self, items: Sequence[Any]) -> str | None:
        """The reason for a refusal if a buffer learns from the records: it is reset after each batch, so the model would not work.

        Also notes the parameters that a forward pass changes.
        """
        buffers = []
        for item in (items[0], items[-1]):
            try:
                with drawn_from(SEED), torch.no_grad():
                    self._losses_of(self._batches.join([item]), 1)
                buffers.append({name: one.clone() for name, one in self._model.named_buffers() if is_dense(one)})
                self.written += [one for one in self._state.changed() if isinstance(one, nn.Parameter)]
            finally:
                self._state.restore()
        for name, one in buffers[0].items():
            other = buffers[1].get(name, one)
            if one.shape == other.shape and not same(one, other):
                return f"The buffer {name} is updated from the records, so each record influences later ones. Keep it fixed."
        return None

    def _mixing_in(self, items: Sequence[Any]) -> str | None:
        """The reason for a refusal if losses depend on other records. Layers may do so only while they train."""
        for training in (False, True):
            with self._in_mode(training):
                try:
                    mixes = clearly_mixes(self._plain_losses, self._batches, items)
                except OneLossEach:
                    raise
                except Exception:
                    # The later tests fail as well, and records then go through the model one by one.
                    mixes = False
            if mixes:
                return (
                    "The loss of a record changes when other records are in its batch. Avoid means over the batch, and pad "
                    "texts to a fixed length or mask the padding."
                )
        return None

    @contextlib.contextmanager
    def _in_mode(self, training: bool) -> Iterator[None]:
        """In evaluation mode, or in the modes that the layers train in."""
        modes = {layer: layer.training for layer in self._model.modules()}
        if not training:
            self._model.eval()
        self._state = ModelState(self._model, self.written)
        try:
            with make_repeatable(self._model):
                yield
        finally:
            for layer, mode in modes.items():
                layer.training = mode

    def _find_out(self, tried: list[int], records: int) -> None:
        """Finds how the model's layers are to be watched. Records go one by one unless every test finds them separate."""
        items = self._batches.fitting(tried)
        try:
            with self._in_mode(training=False):
                is_steady = self._is_steady(items)
                self._choose_units(items, is_steady)
                # With random losses, only batches of one shape can be compared, which says nothing about padding.
                is_separate = not self._batches.may_pad or (
                    is_steady and is_independent_in_samples(self._plain_losses, self._batches, records, rounding_of(self._model))
                )
                if is_steady and self._most > 1:
                    is_separate = is_separate and self._is_right_in_samples(records)
            if self._most == 1:
                return
            with self._in_mode(training=True):
                is_separate = (
                    is_separate
                    and is_independent(self._losses_and_norms, self._batches, items)
                    and (not self._is_steady(items) or self._is_right(items))
                    and is_independent_in_samples(self._plain_losses, self._batches, records)
                )
            is_separate = is_separate and self._choose_length(self._batches.items(tried), is_steady)
        except Exception:
            is_separate = False
        if not is_separate:
            self._go_alone()
        elif self._units:
            self._tell_of_copies()

    def _choose_length(self, items: list[Any], is_steady: bool) -> bool:
        """Finds the length that fits in memory, and returns whether a record's place or padding leaves its rounding the same."""

        def is_safe(length: int) -> bool:
            mixed = (items * length)[:length]
            # Dropout needs more memory.
            with self._in_mode(training=True):
                self._sum_directions([mixed], length)
            if not is_steady:
                # The rounding of random losses cannot be tested.
                return not self._batches.is_on_gpu
            with self._in_mode(training=False):
                together = self._sum_directions([mixed], length)
                apart = sum(self._sum_directions([[item] * length], len(mixed[first :: len(items)])) for first, item in enumerate(items[:length]))
            return bool((together - apart).norm() <= REPEATED * length**0.5)

        self._most = choose_length(self._most, is_safe)
        return self._most > 1

    def _choose_units(self, items: list[Any], is_steady: bool) -> None:
        """Takes modules apart until a batch's gradients are those of its records alone."""
        while self._most > 1:
            unseen: Sequence[nn.Parameter] = []
            try:
                self._learn(items[0])
                if self._is_right(items) or not is_steady:
                    return
            except NotSeparable as error:
                unseen = error.args[0] if error.args else []
            except (*UNFIT, NotFinite):
                pass
            self._widen(unseen)

    def _is_steady(self, items: list[Any]) -> bool:
        """Whether losses are the same each time, so that sums can be compared; not where the model or the batch is random."""
        return same(*(self._plain_losses(self._batches.join(items), len(items)) for _ in range(2)))

    def _learn(self, item: Any) -> None:
        self._places = Places()
        units = [self._model.get_submodule(name) for name in self._units]
        for count in (1, 2):
            batch = self._batches.join([item] * count)
            self._places.begin()
            try:
                with torch.no_grad(), WatchedPass(self._model, count, self._places, units):
                    self._losses(self._model, batch)
            finally:
                self._state.restore()
        self._places.settle()

    def _is_right(self, items: list[Any]) -> bool:
        """Whether a batch's sum is that of ordinary backward passes. Each has copies of one record, to be rounded alike."""
        ordinary = self._sum_directions([[item] * len(items) for item in items], 1, is_ordinary=True)
        return bool((self._sum_directions([items], len(items)) - ordinary).norm() <= ROUNDING)

    def _sum_directions(self, batches: list[list[Any]], counted: int, is_ordinary: bool = False) -> Tensor:
        """The sum of the gradients of each batch's first `counted` records, each scaled to length 1 by its computed norm."""
        # So small that all records are clipped.
        norm = 1e-6
        totals = totals_for(self._parameters)
        for items in batches:
            found = self._gradients(self._batches.join(items), len(items), is_ordinary)[1]
            add_to(totals, self._clip_settled(found, 1 if is_ordinary else len(items), counted, [0] * len(totals), [norm])[1])
        return torch.cat([one.flatten().float() for one in totals]) / norm

    def _is_right_in_samples(self, records: int) -> bool:
        """The first records may be too alike to show that a model reorders its batch, as by length."""
        for sample in numpy.random.default_rng(SEED).integers(records, size=(COMPARED_SAMPLES, TRIED)):
            # A sample with a failing record shows nothing.
            with contextlib.suppress(Exception):
                if not unless_exit(lambda part: self._is_right(self._batches.items(part.tolist())), sample):
                    return False
        return True

    def _widen(self, unseen: Sequence[nn.Parameter]) -> None:
        """Takes modules apart that were not, or what they belong to."""
        owners = {name for name, layer in self._model.named_modules() if any(one is other for one in layer.parameters(recurse=False) for other in unseen)}
        units = _outermost({*self._units, *owners})
        if units == self._units:
            units = _outermost({name.rpartition(".")[0] for name in units} or {""})
        if units == self._units:
            return self._go_alone()
        self._units = units
        copied = sum(one.numel() for name in self._units for one in self._model.get_submodule(name).parameters())
        self._most = min(self._most, MOST_COPIED // copied)
        if self._most <= 1:
            self._go_alone()
        return None

    def _tell_of_copies(self) -> None:
        layers = [self._model.get_submodule(name) for name in self._units]
        named = ", ".join(f"{name or 'the model'} ({type(layer).__name__})" for name, layer in zip(self._units, layers))
        copied = sum(one.numel() for layer in layers for one in layer.parameters())
        warnings.warn(
            f"{named}: these parameters are used in an unrecognized way, so each record needs its own copy of "
            f"{copied} numbers, which slows down DP-SGD.",
            stacklevel=2,
        )

    def _go_alone(self) -> None:
        self._most = 1
        warnings.warn(
            "DP-SGD processes this model's records one by one, which is slow. In a batch, they might influence each "
            "other, or their gradients cannot be separated. If records differ in size, pad them all to one fixed size."
            + (" For convolutions, try `torch.backends.cudnn.allow_tf32 = False`." if self._batches.is_on_gpu else ""),
            stacklevel=2,
        )


def one_loss_each(losses: Losses, model: nn.Module, batch: Any, records: int) -> Tensor:
    """Returns the batch's losses, with shape [records].

    Raises:
        TypeError: `losses` does not return one loss per record.
    """
    found = losses(model, batch)
    if found.numel() != records:
        raise OneLossEach(
            f"`losses` returned {list(found.shape)} values for a batch of {records}. It must return one per record. "
            'Use reduction="none", and average within each record, for example over the words of a text.'
        )
    return found.flatten()


def judged(both_norms: Tensor, limits: Sequence[float]) -> tuple[numpy.ndarray, numpy.ndarray]:
    """Returns which records are within all limits, and which must be computed alone.

    Args:
        both_norms: [2, groups, records], with the floor for terms that cancel and without it.
    """
    norms, without_floor = both_norms
    allowed = torch.tensor(limits, dtype=norms.dtype)[:, None]
    # The floor exists only in a batch. If it scaled a record, that record's part would depend on whether another one
    # makes the batch fall apart.
    is_floored = norms > torch.maximum(allowed, without_floor * (1 + NEGLIGIBLE))
    return (norms <= allowed).all(0).numpy(), (is_floored | ~(norms <= MAX_NORM)).any(0).numpy()


def _refuse_batch_statistics(model: nn.Module) -> None:
    """Raises `RecordsMix` if a normalization layer uses or remembers the statistics of its batch."""
    learning = []
    for name, layer in model.named_modules():
        is_batch_norm = isinstance(layer, nn.modules.batchnorm._BatchNorm)
        # Such a layer uses the batch's statistics in evaluation mode too.
        if is_batch_norm and layer.running_mean is None:
            raise RecordsMix(f"{name} ({type(layer).__name__}) mixes the records of a batch. Use GroupNorm or LayerNorm.")
        tracks = isinstance(layer, nn.modules.instancenorm._InstanceNorm) and layer.track_running_stats
        if layer.training and (tracks or is_batch_norm):
            learning.append(f"{name} ({type(layer).__name__})")

    if learning:
        others = f", as do {len(learning) - 1} more" if len(learning) > 1 else ""
        raise RecordsMix(
            f"{learning[0]} mixes the records of a batch{others}. To keep pretrained statistics, call `model.eval()` before "
            "`train`: all other layers still train as usual. In a new model, use GroupNorm or LayerNorm."
        )


def _refuse_by_majority(reasons: Iterator[str | None]) -> None:
    """Takes one reason or None for each group of records, and reads no more than it needs.

    Raises:
        RecordsMix: most groups have a reason.
    """
    votes: list[str | None] = []
    for reason in reasons:
        votes.append(reason)
        if votes.count(None) > GROUPS // 2:
            return
    if 2 * votes.count(None) < len(votes):
        raise RecordsMix(next(reason for reason in votes if reason is not None))


def add_to(totals: Sequence[Tensor], sums: list[tuple[int, Tensor]]) -> None:
    """Empties `sums`, which are as large as the model."""
    while sums:
        place, added = sums.pop()
        totals[place].add_(added.to(totals[place].device))


def _steps_back(losses: Tensor) -> set[str]:
    """Names of all that their gradients come through."""
    seen: set[Any] = set()
    ahead: list[Any] = [losses.grad_fn]
    while ahead:
        step = ahead.pop()
        if step is not None and step not in seen:
            seen.add(step)
            ahead += [before for before, _ in step.next_functions]
    return {type(step).__name__ for step in seen}


def totals_for(parameters: Sequence[Tensor]) -> list[Tensor]:
    """Returns contiguous double-precision zeros in the parameters' shapes."""
    device = parameters[0].device
    # Apple's GPUs have no double precision.
    whole = torch.zeros(sum(one.numel() for one in parameters), dtype=torch.float64, device="cpu" if device.type == "mps" else device)
    return [part.view(one.shape) for part, one in zip(torch.split(whole, [one.numel() for one in parameters]), parameters)]


def settled_parts(parts: Sequence[tuple[int | None, Gradients]]) -> tuple[Tensor, Sum]:
    """Of a parameter of which uses took all rows, or each its own."""
    by_rows: dict[int | None, list[Gradients]] = {}
    for first, part in parts:
        by_rows.setdefault(first, []).append(part)
    if len(by_rows) == 1:
        return settle(parts=next(iter(by_rows.values())))
    if None in by_rows:
        raise NotSeparable()
    settled = [settle(by_rows[first]) for first in sorted(by_rows, key=lambda first: first or 0)]
    squares = torch.stack([squares for squares, _ in settled]).sum(0)
    return squares, lambda factors: torch.cat([summed(factors).flatten() for _, summed in settled])


def _outermost(names: set[str]) -> list[str]:
    """Without modules that belong to others of them."""
    return sorted(name for name in names if not any(other == "" or name.startswith(f"{other}.") for other in names - {name}))
