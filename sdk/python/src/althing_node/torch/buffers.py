"""What training changes in a model besides its parameters. A metric must describe the model that the job exports."""

from __future__ import annotations

import contextlib
import itertools
import warnings
from collections.abc import Iterator, Sequence

import numpy
import torch
from torch import Tensor, nn

from ..isolation import FailedRecords
from .batches import Batches, drawn_from
from .clipping import Losses
from .independence import SEED
from .state import ModelState, is_dense, same

TRIED_RECORDS = 8
# Values of frozen parameters that are copied, so that a script's own loop may change them: 128 MiB.
MAX_COPIED = 2**25


class LearnedBuffers:
    """The saved buffers of layers that change one in training, such as running means. Jobs without noise average them.

    The model must be in the mode that it trains in. A few records show which layers these are, so nothing that a job
    with noise reveals may follow from `layout`.
    """

    def __init__(self, model: nn.Module, losses: Losses, batches: Batches, records: int):
        self._model = model
        saved = model.state_dict(keep_vars=True)
        buffers = {name: one for name, one in model.named_buffers() if name in saved and _fits_float32(one)}
        layers = {name for name, layer in model.named_modules() if layer.training and has_statistics(layer)}
        self._changed = _changed_by_training(model, losses, batches, records, buffers) if buffers else []
        layers |= {_layer_of(name) for name in self._changed}

        self.layout: Sequence[tuple[str, Sequence[int]]] = [
            (name, list(one.shape)) for name, one in buffers.items() if _layer_of(name) in layers
        ]
        self.are_needed = any(_tracks_statistics(layer) for layer in model.modules())
        """Whether the kinds of layers alone show that the model is useless with its initial buffers."""

    def tensors(self) -> list[Tensor]:
        """Looks them up anew, because a layer may replace its buffer."""
        return [self._model.get_buffer(name) for name, _ in self.layout]

    def warn_of_loss(self, recomputed: Sequence[Tensor]) -> None:
        """Names the buffers that a job with noise leaves out, unless it is refused or they are `recomputed`."""
        names = [name for name in self._changed if self._model.get_buffer(name) not in set(recomputed)]
        if names and not self.are_needed:
            warnings.warn(
                f"{', '.join(names)}: training changes these buffers, and only a job without noise averages them. "
                "In a job with noise, the metrics and the exported model use the buffers' initial values.",
                stacklevel=4,
            )

    def read(self) -> numpy.ndarray:
        parts = [one.detach().float().cpu().numpy().ravel() for one in self.tensors()]
        return numpy.concatenate([numpy.zeros(0, numpy.float32), *parts])

    def write(self, values: numpy.ndarray) -> None:
        """Converts as `load_state_dict` does, which cuts off the fraction of a counter's mean."""
        tensors = self.tensors()
        for one, part in zip(tensors, torch.tensor(values).split([one.numel() for one in tensors]), strict=True):
            one.data.copy_(part.view(one.shape))


class LocalState:
    """All else that training may change: other buffers, attributes and, in a script's own loop, frozen parameters.

    Args:
        written: the frozen parameters that a forward pass changes.
    """

    def __init__(self, model: nn.Module, learned: LearnedBuffers, written: list[Tensor], has_own_loop: bool):
        frozen = [(name, one) for name, one in model.named_parameters() if has_own_loop and not one.requires_grad]
        frozen.sort(key=lambda named: named[1].numel())
        copied = sum(total <= MAX_COPIED for total in itertools.accumulate(one.numel() for _, one in frozen))

        self._model, self._learned = model, learned
        self.frozen: list[Tensor] = [*written, *(one for _, one in frozen[:copied])]
        """The frozen parameters that are part of the state."""
        self.is_trained = False
        """Whether the state may have changed."""
        self._uncopied = [(name, one, one._version) for name, one in frozen[copied:] if one not in set(written)]
        self._initial = ModelState(model, self.frozen)
        # Such as the attribute `weight` of `nn.utils.spectral_norm`. Restoring it would undo the training.
        self._initial.forget_views_of(one for one in model.parameters() if one.requires_grad)
        self._has_warned = False

    def require_frozen(self) -> None:
        """Raises `ValueError` if a frozen parameter has changed that is too large to be restored."""
        for name, one, version in self._uncopied:
            if one._version != version:
                raise ValueError(
                    f"The loop changes {name}, which was frozen when `train` began and is not part of the job's model. "
                    "Unfreeze it before `train`, or leave it as it is."
                )

    @contextlib.contextmanager
    def set_aside(self) -> Iterator[None]:
        """Inside, the state is the initial one, which the job's `base` names. The learned buffers keep their values."""
        if not self.is_trained:
            yield
            return

        local, tensors = ModelState(self._model, self.frozen), self._named_tensors()
        learned = [one.detach().clone() for one in self._learned.tensors()]
        self._initial.restore()
        for one, values in zip(self._learned.tensors(), learned, strict=True):
            one.data.copy_(values)
        self._warn_of_changes(tensors, set(local.changed()))
        try:
            yield
        finally:
            local.restore()

    def _named_tensors(self) -> dict[str, Tensor]:
        named = itertools.chain(self._model.named_buffers(), self._model.named_parameters())
        learned = dict(self._learned.layout)
        return {name: one for name, one in named if name not in learned}

    def _warn_of_changes(self, local: dict[str, Tensor], overwritten: set[Tensor]) -> None:
        initial = self._named_tensors()
        names = [name for name, one in local.items() if one in overwritten or one is not initial.get(name)]
        if names and not self._has_warned:
            self._has_warned = True
            warnings.warn(
                f"{', '.join(names)}: training has changed these tensors locally, but the job does not exchange them. "
                "The job's metrics and exported model use the tensors' initial values.",
                stacklevel=2,
            )


def has_statistics(layer: nn.Module) -> bool:
    return getattr(layer, "running_mean", None) is not None


def _tracks_statistics(layer: nn.Module) -> bool:
    return isinstance(layer, nn.modules.batchnorm._NormBase) and layer.training and layer.track_running_stats


def _changed_by_training(
    model: nn.Module, losses: Losses, batches: Batches, records: int, buffers: dict[str, Tensor]
) -> list[str]:
    """The names of the `buffers` that forward passes change. The model keeps nothing of the records."""
    before = {name: one.detach().clone() for name, one in buffers.items()}
    state = ModelState(model, [one for one in model.parameters() if one.requires_grad])
    tried = numpy.arange(min(records, TRIED_RECORDS))
    try:
        with drawn_from(SEED):
            list(batches.map(tried, TRIED_RECORDS, lambda _, batch: losses(model, batch).shape, FailedRecords()))
        after = dict(model.named_buffers())
        # A buffer that grows is a cache, which has no mean.
        kept = [name for name, one in before.items() if name in after and after[name].shape == one.shape]
        return [name for name in kept if not same(before[name], after[name])]
    finally:
        state.restore()


def _fits_float32(buffer: Tensor) -> bool:
    if not is_dense(buffer) or buffer.is_complex() or buffer.is_quantized or buffer.numel() == 0:
        return False
    # float32 holds every integer up to 2^24.
    return bool(buffer.isfinite().all() if buffer.is_floating_point() else buffer.double().abs().max() <= 2**24)


def _layer_of(name: str) -> str:
    return name.rpartition(".")[0]
