"""Notices a user's training loop that trains on the node's test set.

The script holds all records, so nothing can stop it from reading them. This catches mistakes, in three ways:

- The model gets rows that are found only in the test set. This needs a dataset of tensors in memory.
- The loop reads test records from the dataset between its training passes, whatever it then does to them.
- The loop changes the model, and has not read its loader, or only one batch of it.

A training pass is a call of the model in training mode with gradients enabled, so a loop may evaluate on anything.
"""

from __future__ import annotations

import contextlib
import mmap
from collections.abc import Iterator, Sequence
from typing import Any

import numpy
import torch
from torch import Tensor, nn
from torch.nn.modules.module import register_module_forward_pre_hook
from torch.utils.data import Subset

from .dataset_reads import reporting_reads
from .fingerprints import RowFingerprints, fingerprint_rows

_REMEDY = (
    "The node holds out a part of `records` as its test set, and training on it invalidates the test metrics. Read all "
    "batches from the `loader` that `epoch(model, loader)` gets, or build a loader over `loader.dataset`. To keep a "
    "sampler such as WeightedRandomSampler, pass it as `train(..., sampler=...)`. Evaluate under `torch.no_grad()`."
)


class TrainsOnTestSet(RuntimeError):
    """A training loop has used records that the node did not give it."""


class _SharedCount:
    """A count that the forked workers of a `DataLoader` can raise too. Concurrent additions may be lost."""

    def __init__(self) -> None:
        self._value = memoryview(mmap.mmap(-1, 8)).cast("q")

    def add(self, count: int = 1) -> None:
        self._value[0] += count

    def take(self) -> int:
        count, self._value[0] = self._value[0], 0
        return count


class _TrainingSet(Subset[Any]):  # type: ignore[misc]
    """Counts the items that are read. A loop that takes `indices` or a copy may read any, so that counts as all."""

    def __init__(self, dataset: Any, indices: list[int], reads: _SharedCount):
        self._reads = reads
        super().__init__(dataset, indices)

    @property
    def indices(self) -> Sequence[int]:
        self._reads.add(len(self))
        return self._plain.indices  # type: ignore[no-any-return]

    @indices.setter
    def indices(self, indices: Sequence[int]) -> None:
        self._plain = Subset(self.dataset, indices)

    def __len__(self) -> int:
        return len(self._plain)

    def __getitem__(self, index: Any) -> Any:
        self._reads.add(1 if isinstance(index, int | numpy.integer) else len(self))
        return self._plain[index]

    def __getitems__(self, indices: list[int]) -> list[Any]:
        self._reads.add(len(indices))
        read_all = getattr(self._plain, "__getitems__", None)
        return read_all(indices) if read_all else [self._plain[index] for index in indices]

    def __reduce__(self) -> tuple[Any, ...]:
        return Subset, (self.dataset, self.indices)


class LoopGuard:
    """Watches the calls of one model's training loop.

    A loop may keep what it has read for later calls, so what was given and read in earlier calls still counts.
    """

    def __init__(self, model: nn.Module, records: Any):
        self._model, self._records = model, records
        self._is_withheld = numpy.ones(len(records), bool)
        self._fingerprints: RowFingerprints | None = None
        self._own_reads, self._test_reads = _SharedCount(), _SharedCount()
        self._most_own_reads = 0

    @contextlib.contextmanager
    def watching(self, items: numpy.ndarray, batch: int, source: Any = None) -> Iterator[Subset[Any]]:
        """Yields the training set for one call of the loop.

        Args:
            items: the indices of the training records.
            batch: the size of the loader's batches.
            source: the dataset to take them from, if the loop needs another form of the same records.

        Raises:
            TrainsOnTestSet: on exit, if the loop has trained on other records.
        """
        self._is_withheld[items] = False
        training_set = _TrainingSet(self._records if source is None else source, items.tolist(), self._own_reads)
        if not self._is_withheld.any():
            yield training_set
            return

        checksum = self._sum_parameters() if self._most_own_reads <= batch else None
        passes = _TrainingPasses(self._model, self._test_reads)
        with reporting_reads(self._records, self._is_withheld, self._note_test_read), passes.recording():
            yield training_set
        self._most_own_reads = max(self._most_own_reads, self._own_reads.take())

        seen = passes.list_fingerprints()
        self._fingerprints = self._fingerprints or RowFingerprints(self._records)
        if passes.follow_test_reads or self._fingerprints.includes_withheld(seen, self._is_withheld):
            raise TrainsOnTestSet(f"The training loop trains on test records, which its loader leaves out. {_REMEDY}")
        has_only_peeked = self._most_own_reads <= batch < len(items) <= len(seen)
        if (self._most_own_reads == 0 or has_only_peeked) and checksum != self._sum_parameters():
            raise TrainsOnTestSet(f"The training loop changes the model, but not with its loader's batches. {_REMEDY}")

    def _note_test_read(self) -> None:
        if torch.is_grad_enabled() and self._model.training:
            self._test_reads.add()

    def _sum_parameters(self) -> str:
        """Returns a checksum as text, so that NaN equals itself."""
        with torch.no_grad():
            trainable = [one for one in self._model.parameters() if one.requires_grad]
            return repr([(one.sum().item(), one.norm().item()) for one in trainable])


class _TrainingPasses:
    """Records the training passes of one call of the loop."""

    def __init__(self, model: nn.Module, test_reads: _SharedCount):
        self._model, self._test_reads = model, test_reads
        # A loop may bypass `forward`, as in `model.head(model.encoder(x))`. The first layer still gets the records.
        first_layer = next((one for one in model.modules() if next(one.parameters(False), None) is not None), model)
        self._entries = (model, first_layer)
        self._is_called_whole = False
        self._has_begun = False
        self._fingerprints: list[numpy.ndarray] = []
        self.follow_test_reads = False
        """Whether test records were read between two passes. Earlier reads may only have counted the classes."""

    @contextlib.contextmanager
    def recording(self) -> Iterator[None]:
        # A hook on the model itself would be copied and pickled with it. A compiled model warns of a global one.
        is_compiled = hasattr(self._model, "_orig_mod")
        with contextlib.nullcontext() if is_compiled else register_module_forward_pre_hook(self._note_call):
            yield

    def list_fingerprints(self) -> numpy.ndarray:
        """Returns the distinct fingerprints of the rows of the model's first input."""
        return numpy.unique(numpy.concatenate([numpy.zeros(0, numpy.int64), *self._fingerprints]))

    def _note_call(self, module: nn.Module, inputs: tuple[Any, ...]) -> None:
        if _is_compiling() or module not in self._entries or not (self._model.training and torch.is_grad_enabled()):
            return
        self._is_called_whole |= module is self._model
        if self._is_called_whole and module is not self._model:
            return

        self.follow_test_reads |= self._test_reads.take() > 0 and self._has_begun
        self._has_begun = True
        first = next((one for one in inputs if isinstance(one, Tensor)), None)
        # Sparse, nested and vectorized tensors have no plain rows.
        with contextlib.suppress(RuntimeError, IndexError, TypeError):
            self._fingerprints += [] if first is None else [fingerprint_rows(first)]


def _is_compiling() -> bool:
    return hasattr(torch, "compiler") and hasattr(torch.compiler, "is_compiling") and torch.compiler.is_compiling()
