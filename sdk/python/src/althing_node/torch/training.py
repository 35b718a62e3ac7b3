"""Federated training of a PyTorch model, as a replacement for the training loop."""

from __future__ import annotations

import contextlib
import functools
import hashlib
import math
import os
import warnings
import weakref
from typing import Any, Callable, Iterable, Iterator, Mapping, Sequence

import numpy
import torch
from torch import nn
from torch.utils.data import ConcatDataset, Dataset, Subset

from ..isolation import computable
from ..persons import Persons, persons_in
from ..scalars import unrecorded
from ..trainer import local_node, serve
from .adapters import describe_adapter
from .agreement import require_plain, require_same
from .batches import Batches, Collate, PersonBatches, in_parts
from .buffers import LearnedBuffers, LocalState, has_statistics
from .clipping import ClippedSum, Losses, one_loss_each, totals_for
from .crops import average_crops, collate_crops, collate_each_record, gives_loss_per_crop, read_crops
from .digests import record_hashes, state_bytes_of
from .evaluation import Evaluation, Metric
from .fine_tuning import learning_rate_factors
from .independence import RecordsMix
from .kernels import make_repeatable
from .loaders import build_loader, require_dataset, require_evaluation_records, require_sampler
from .loop_guard import LoopGuard
from .persons import ClippedMeans
from .proximal import pulled_toward_start
from .ranks import Ranks
from .rendezvous import rendezvous
from .shared_answers import SharedAnswers
from .spectral import SpectralNorms
from .state import ModelState, unregistered_tensors

# Batches of an evaluation, and of a step whose job does not say how large they are.
RECORDS_AT_ONCE = 256
# Numbers that are rounded to float32 at once.
AT_ONCE = 2**20


def train(
    name: str,
    model: nn.Module,
    records: Dataset[Any],
    losses: Losses,
    *,
    persons: Any = None,
    ids: Any = None,
    evaluation_records: Dataset[Any] | None = None,
    epoch: Callable[[nn.Module, Iterable[Any]], None] | None = None,
    sampler: Iterable[Any] | None = None,
    correct: Callable[[nn.Module, Any], torch.Tensor] | None = None,
    metrics: Mapping[str, Metric] | None = None,
    batch: int = RECORDS_AT_ONCE,
    collate: Collate | None = None,
    pretrained: Iterable[nn.Module] | None = None,
    directory: str | os.PathLike[str] | None = None,
    distributed: bool | None = None,
) -> nn.Module:
    """Waits for a job that names this trainer, trains its rounds, and returns the trained model.

    Under `torchrun` or Ray Train, every rank calls it with the same model and the whole dataset, and gets the trained model.

    Args:
        name: the trainer's name, as given to `althing trainer add`.
        model: the model, already on its training device. Batches are moved there. Batch normalization that is in
            evaluation mode stays in it, and keeps its statistics. Other statistics are averaged, which needs a job
            without noise.
        records: a sized dataset. Without `persons`, epsilon protects one item. Pass all records, because the node holds
            out a test set. An item may be a list of crops, as in MONAI, and is still one record.
        losses: `losses(model, batch)` returns one loss per record. Batches are collated as by a `DataLoader`. If items
            are lists of crops, it gets the crops of one record as a batch, and its values are averaged.
        persons: the ID of each item's person, or the name of the column that holds it. Epsilon then protects all items
            of a person together. The schema must name a `person`.
        ids: a distinct, lasting name for each record, such as its file name. The node then recognizes and splits the
            records by these names instead of their values.
        evaluation_records: the same records in the same order, without augmentation or cropping. The test set is read
            from them, and the node recognizes the records by their values.
        epoch: `epoch(model, loader)`, your own training loop, optimizer included. A job without noise runs it in each
            round, and averages the results as FedAvg. `job submit` says so if a job does not run it. It must train
            only on `loader` or `loader.dataset`, which leave out the test set.
        sampler: a sampler or batch sampler over all of `records`, such as a `WeightedRandomSampler`. The loader of
            `epoch` follows it, and skips the test records that it draws. Steps that the node takes do not use it.
        correct: `correct(model, batch)` returns each record's accuracy from 0 to 1. Several values for one record
            are averaged. It is optional if a batch is inputs and class indices and the model returns one score per
            class. Otherwise, no accuracy is reported without it. For a numeric label, return
            `1 - abs(error) / (high - low)` with the schema's bounds, which the node reports as the mean error.
        metrics: more metrics by name, for jobs that list them in `training.metrics`. `metric(model, batch)` is given a
            batch of one item and returns its value. Several values, or those of a person's items, are averaged.
        batch: the number of records to process together, unless the job sets it. Larger batches use more memory.
            Private steps fill every batch to this size, up to 64 on a CPU and 256 on a GPU. With 1,
            records cannot influence each other through the batch, whatever the model does.
        collate: turns a list of items into a batch, like a `DataLoader`'s `collate_fn`.
        pretrained: the modules with pretrained weights, such as `[model.layer4]`. Jobs that leave the learning rate
            open take smaller steps in them. LoRA adapters and Hugging Face models are recognized without it.
        directory: the node's data directory, if it is not the default.
        distributed: whether all ranks of the launcher call `train`. By default, a rank trains alone if no other joins it
            within 30 seconds. True waits for 30 minutes, and False does not wait.

    Raises:
        AlthingError: the node refused this process, or ranks differ or failed. The message says what to do.
        TypeError: `records` is not a sized dataset, or `losses` does not return one loss per record.
        RuntimeError: `epoch` trains on test records, or does not read its loader.
        ValueError: an ID is missing or invalid, or a record differs each time that it is read and has no ID.
        Exception: the error from the dataset, the model, `losses` or `correct`, if it fails for every record tested
            before attaching. In a job without record-level privacy, also any error that no particular record causes.
            Otherwise, a failing record counts as zero and is logged.
    """

    require_dataset(records)
    require_evaluation_records(evaluation_records, records)
    identified = records if evaluation_records is None else evaluation_records

    def adapt() -> tuple[TorchModel, Persons | None]:
        grouped = persons_in(identified if isinstance(persons, str) else records, persons)
        build = functools.partial(
            TorchModel, model, records, losses, persons=grouped, epoch=epoch, sampler=sampler, correct=correct, metrics=metrics, batch=batch,
            collate=collate, pretrained=None if pretrained is None else list(pretrained), evaluation_records=evaluation_records,
        )
        with unrecorded():
            if collate is not None and gives_loss_per_crop(model, records, losses, collate):
                return build(has_crops=True), grouped
            state = ModelState(model)
            try:
                return build(), grouped
            except Exception:
                # A script that handles lists itself, such as two views for a contrastive loss, keeps its batches.
                if read_crops(records) is None:
                    raise
                state.restore()
                return build(has_crops=True), grouped

    with rendezvous(name, directory, distributed) as meeting:
        if meeting is None:
            trained, grouped = adapt()
            digests, shapes = record_hashes(identified, ids) if grouped is None else (grouped, None)
            serve(name, trained, digests, directory, shapes=shapes)
            return model
    with Ranks(meeting) as ranks:
        require_plain(model)
        trained, grouped = adapt()
        hashes = record_hashes(identified, ids)
        require_same(ranks, model, trained, hashes, grouped)
        leader = _leader_of(ranks, local_node(directory) is not None)
        answers = SharedAnswers(trained, model, hashes[0] if grouped is None else grouped, ranks, leader)
        if ranks.own == leader:
            digests, shapes = hashes if grouped is None else (grouped, None)
            serve(name, trained, digests, directory, shapes=shapes, answers=answers)
            answers.dismiss()
        else:
            del hashes
            answers.follow()
    return model


def _leader_of(ranks: Ranks, is_beside_node: bool) -> int:
    """The first rank on the node's machine. If there is none, rank 0 reports why it cannot attach."""
    with ranks.together():
        beside = ranks.gather(is_beside_node)
    return beside.index(True) if any(beside) else 0


class TorchModel:
    """Adapts a PyTorch model to :func:`althing_node.trainer.serve`. See :func:`train`."""

    def __init__(
        self,
        model: nn.Module,
        records: Dataset[Any],
        losses: Losses,
        *,
        persons: Persons | None = None,
        epoch: Callable[[nn.Module, Iterable[Any]], None] | None = None,
        sampler: Iterable[Any] | None = None,
        correct: Callable[[nn.Module, Any], torch.Tensor] | None = None,
        metrics: Mapping[str, Metric] | None = None,
        batch: int = RECORDS_AT_ONCE,
        collate: Collate | None = None,
        pretrained: Iterable[nn.Module] | None = None,
        evaluation_records: Dataset[Any] | None = None,
        has_crops: bool = False,
    ):
        require_sampler(sampler, epoch is not None)
        self._loop_collate = collate
        if has_crops:
            self._loop_collate = collate or collate_crops
            collate, batch = collate_each_record(self._loop_collate), 1
            losses, correct = average_crops(losses), correct and average_crops(correct)
            metrics = {name: average_crops(metric) for name, metric in (metrics or {}).items()}
        self._sampler, self._guard = sampler, LoopGuard(model, records)
        self._model, self._records, self._losses = model, records, losses
        self._epoch, self._batch = epoch, batch
        self.epoch = epoch is not None
        named = [(name, one) for name, one in model.named_parameters() if one.requires_grad]
        self._names, self._parameters = [name for name, _ in named], [one for _, one in named]
        self.layout: Sequence[tuple[str, Sequence[int]]] = [(name, list(one.shape)) for name, one in named]
        self.base = _hash_of_rest(model)
        self.learning_rate_factors = learning_rate_factors(model, pretrained)
        self.adapter = describe_adapter(model)
        self.metrics = {name: functools.partial(self._measure, metric) for name, metric in (metrics or {}).items()}
        _warn_of_unregistered_tensors(model)
        self._device = self._parameters[0].device
        self._sums = _Sums(self._parameters)
        self.rounds_sums = True
        """False keeps sums in double precision, to be added to those of other ranks."""
        self._batches_of = Batches(records, collate, self._device)
        self._person_batches = None if persons is None else PersonBatches(self._batches_of, persons)
        self._test_batches = self._batches_of if evaluation_records is None else Batches(evaluation_records, collate, self._device)
        self._test_person_batches = None if persons is None else PersonBatches(self._test_batches, persons)
        self.failed = self._test_batches.failed = self._batches_of.failed
        # Of a model that trains, layers that do not: normalization with what it has learned before.
        self._still = [layer for layer in model.modules() if not layer.training and (model.training or has_statistics(layer))]
        self._is_steady = False
        self._set_mode(training=True)
        # Whether it can be trained in private is said before anybody waits; and PyTorch has loaded what it needs.
        self.unclipped: str | None = None
        """Why the model is for jobs without record-level privacy."""
        trial = self._batches_of if persons is None else self._batches_of.subset(persons.first_rows)
        count = len(self._records if persons is None else persons)  # type: ignore[arg-type]
        written: list[torch.Tensor] = []
        # Initial parameters are sent without noise, so the trial records must leave no trace in them.
        initial = ModelState(model, self._parameters)
        try:
            if self._person_batches is None:
                self._clipped = ClippedSum(model, losses, trial, count, has_crops, batch)
            else:
                self._clipped = ClippedMeans(model, losses, trial, self._person_batches, has_crops, batch)
            written = self._clipped.written
        except RecordsMix as error:
            self.unclipped = f"{error}"
            warnings.warn(f"Jobs with record-level privacy will be refused. {error}", stacklevel=3)
        self._set_mode(training=False)
        if self.unclipped is not None:
            # Which clipping would have found out: a record twice tells a mean from losses of their own.
            with torch.no_grad():
                computable(count, 1, lambda part: one_loss_each(losses, model, trial.of(part.repeat(2)), 2))
        test_trial = self._test_batches if persons is None else self._test_batches.subset(persons.first_rows)
        self._evaluation = Evaluation(model, losses, correct, test_trial, count, written, self.unclipped is not None, batch)
        self.score_kind = self._evaluation.score_kind
        initial.restore()
        self._set_mode(training=True)
        self._buffers = LearnedBuffers(model, losses, trial, count)
        self.buffer_layout, self.needs_buffers = self._buffers.layout, self._buffers.are_needed
        self._frozen_written = [one for one in written if not one.requires_grad]
        self._spectral_norms = SpectralNorms(model)
        self._local = LocalState(model, self._buffers, self._frozen_written, has_own_loop=epoch is not None)
        self._buffers.warn_of_loss(self._spectral_norms.buffers if self.unclipped is None else [])
        if self.unclipped is None:
            _warn_of_subset(records)
        if self.unclipped is None and self._spectral_norms:
            warnings.warn(
                "A job with noise does not export the spectral normalization vectors, because they are derived from "
                "the weights. Load the exported file with `althing_node.torch.load_weights`, which computes them.",
                stacklevel=3,
            )

    def read(self) -> numpy.ndarray:
        values = numpy.empty(sum(one.numel() for one in self._parameters), numpy.float32)
        for part, one in zip(_parts_of(values, self._parameters), self._parameters):
            numpy.copyto(part, one.detach().float().cpu().numpy())
        return values

    def write(self, parameters: numpy.ndarray) -> None:
        with torch.no_grad(), warnings.catch_warnings():
            # What came from the node is only read.
            warnings.filterwarnings("ignore", "The given NumPy array is not writ")
            for part, one in zip(_parts_of(parameters, self._parameters), self._parameters):
                one.copy_(torch.from_numpy(part))
        if self.unclipped is None and self._spectral_norms:
            self._set_mode(training=True)
            self._spectral_norms.update()

    def read_buffers(self) -> numpy.ndarray:
        return self._buffers.read()

    def write_buffers(self, values: numpy.ndarray) -> None:
        self._buffers.write(values)

    def as_exported(self) -> contextlib.AbstractContextManager[None]:
        """Inside, the model has only what the job has of it, and nothing else that training has changed here."""
        return self._local.set_aside()

    @contextlib.contextmanager
    def stateless(self) -> Iterator[None]:
        """On exit, discards all state derived from the records except the trainable parameters, which each request
        overwrites.
        """
        state, was_trained = ModelState(self._model, self._local.frozen), self._local.is_trained
        try:
            yield
        finally:
            state.restore()
            self._local.is_trained = was_trained

    @contextlib.contextmanager
    def one_by_one(self) -> Iterator[None]:
        """Inside, batches are not filled, because the caller never asks for two records at once."""
        batch, self._batch = self._batch, 1
        try:
            yield
        finally:
            self._batch = batch

    def steady(self, on: bool) -> None:
        self._is_steady = on
        self._batches_of.steady(on)
        self._test_batches.steady(on)

    def clipped_sum(self, records: numpy.ndarray, norm: float) -> tuple[numpy.ndarray, int]:
        return self._clipped_sum(records, [0] * len(self._parameters), [norm])

    def clipped_sum_by_layer(self, records: numpy.ndarray, norms: dict[str, float]) -> numpy.ndarray:
        """Like `clipped_sum`, but clips each layer to its own norm. `conv1.weight` belongs to the layer `conv1`."""
        layers = list(norms)
        return self._clipped_sum(records, [layers.index(name.rpartition(".")[0]) for name in self._names], list(norms.values()))[0]

    def _clipped_sum(self, records: numpy.ndarray, groups: Sequence[int], limits: Sequence[float]) -> tuple[numpy.ndarray, int]:
        if self.unclipped is not None:
            raise RecordsMix(self.unclipped)
        self._set_mode(training=not self._is_steady)
        totals = self._sums.zeros()
        with make_repeatable(self._model):
            within = self._clipped.add(records, self._batch, groups, limits, totals)
        return self._total(), within

    def gradient_sum(self, records: numpy.ndarray) -> numpy.ndarray:
        self._set_mode(training=not self._is_steady)
        self._local.is_trained = True
        totals = self._sums.zeros()
        with make_repeatable(self._model):
            for gradients in self._gradients(records, self._batch):
                for total, gradient in zip(totals, gradients):
                    if gradient is not None:
                        total += gradient.to(total.device)
        return self._total()

    def _total(self) -> numpy.ndarray:
        return self._sums.rounded() if self.rounds_sums else self._sums.exact()

    def update(self, records: numpy.ndarray, epochs: int, batch: int, learning_rate: float) -> int:
        self._set_mode(training=True)
        self._local.is_trained = True
        if self._epoch is not None:
            records = self._items_of(records)
        for _ in range(epochs if len(records) > 0 else 0):
            if self._epoch is None:
                self._descend(numpy.random.default_rng().permutation(records), batch, learning_rate)
            else:
                with self._keeping_statistics(), self._guard.watching(records, batch) as training_set:
                    self._epoch(self._model, build_loader(training_set, records, batch, self._loop_collate, self._sampler))
                self._local.require_frozen()
        return epochs * -(-len(records) // batch)

    def proximal(self, weight: float) -> contextlib.AbstractContextManager[None]:
        """Inside, the user's loop is pulled toward the present parameters, as in FedProx."""
        return pulled_toward_start(self._parameters, weight)

    def evaluate(self, records: numpy.ndarray, bound: float) -> tuple[float, float]:
        self._set_mode(training=False)
        if bound == math.inf:
            return self._evaluation.sum_uncapped(records, self._test_person_batches)
        if self._test_person_batches is None:
            return self._evaluation.sums(records, bound, self._batch)
        return self._evaluation.means(self._test_person_batches, records, bound, self._batch)

    def _measure(self, metric: Metric, record: int) -> float:
        self._set_mode(training=False)
        return self._evaluation.mean_of(metric, map(self._test_batches.of, self._items_of(numpy.array([record]))[:, None]))

    def _items_of(self, records: numpy.ndarray) -> numpy.ndarray:
        """The dataset's indices for the node's records, which may be persons."""
        return records if self._person_batches is None else self._person_batches.persons.rows_of(records)

    def _gradients(self, records: numpy.ndarray, size: int) -> Iterator[Sequence[torch.Tensor | None]]:
        """Sums of the losses' gradients, batch by batch, without failing records. A person's loss is the mean over their rows."""
        by_person = self._person_batches

        def compute(numbers: numpy.ndarray, batch: Any) -> Sequence[torch.Tensor | None]:
            losses = one_loss_each(self._losses, self._model, batch, len(numbers))
            if by_person is not None:
                losses = losses * by_person.shares_of(numbers, losses)
            return torch.autograd.grad(losses.sum(), self._parameters, allow_unused=True)

        return (by_person or self._batches_of).map(records, size, compute)

    def _descend(self, records: numpy.ndarray, size: int, learning_rate: float) -> None:
        for chosen in in_parts(records, size):
            # More than one only where items do not fit into a batch, or a record fails.
            pieces = list(self._gradients(chosen, size))
            with torch.no_grad():
                for one, *gradients in zip(self._parameters, *pieces):
                    for gradient in gradients:
                        if gradient is not None:
                            one.sub_(gradient, alpha=learning_rate / len(chosen))

    def _set_mode(self, training: bool) -> None:
        self._model.train(training)
        for layer in self._still:
            layer.training = False

    @contextlib.contextmanager
    def _keeping_statistics(self) -> Iterator[None]:
        """Keeps frozen normalization frozen in the user's loop, which usually calls `model.train()`.

        Statistics that it learned there would make each record's gradient in a private job depend on all other records.
        """
        with contextlib.ExitStack() as undo:
            for layer in filter(has_statistics, self._still):
                undo.callback(ModelState(layer, layer.buffers()).restore)
                # TorchScript takes no hooks, so its statistics are only restored.
                if not isinstance(layer, torch.jit.ScriptModule):
                    undo.enter_context(layer.register_forward_pre_hook(_switch_to_evaluation))
            yield


def _warn_of_subset(records: Any) -> None:
    """`random_split` and slices choose by position, so one more row in the file changes which others are in the set."""
    if isinstance(records, ConcatDataset):
        for part in records.datasets:
            _warn_of_subset(part)
    elif isinstance(records, Subset) and len(records) < len(records.dataset):  # type: ignore[arg-type]
        warnings.warn(
            "The dataset is a `Subset`. If it was selected by position, as with `random_split` or a slice, one row "
            "of the original data can change many of its records, so the privacy guarantee (epsilon) does not hold "
            "for those rows. Pass all records (the node holds out a test set itself), or select each record by a "
            "hash of the record or person.",
            stacklevel=4,
        )
    elif isinstance(records, Subset):
        _warn_of_subset(records.dataset)


def _switch_to_evaluation(layer: nn.Module, _inputs: object) -> None:
    layer.training = False


def _parts_of(values: numpy.ndarray, parameters: Iterable[torch.Tensor]) -> Iterator[numpy.ndarray]:
    """Views of a vector in the parameters' shapes."""
    at = 0
    for one in parameters:
        yield values[at : at + one.numel()].reshape(one.shape)
        at += one.numel()


class _Sums:
    """Memory for a sum over all parameters, which the next one takes over when nobody has the last any more."""

    def __init__(self, parameters: Sequence[torch.Tensor]):
        self._parameters = parameters
        self._totals: list[torch.Tensor] = []
        self._given: Callable[[], object] = lambda: None

    def zeros(self) -> list[torch.Tensor]:
        """Returns double-precision zeros in the parameters' shapes."""
        if self._totals and self._given() is None:
            for one in self._totals:
                one.zero_()
        else:
            self._totals = totals_for(self._parameters)
        return self._totals

    def exact(self) -> numpy.ndarray:
        """As one vector in the same memory."""
        whole = self._totals[0]._base
        exact = (self._totals[0] if whole is None else whole).cpu().numpy()
        self._given = weakref.ref(exact)
        return exact

    def rounded(self) -> numpy.ndarray:
        """As one float32 vector, which on the CPU is in the same memory."""
        whole = self._totals[0]._base
        if whole is not None and whole.is_cuda:
            # PyTorch reuses pinned memory, and copies to it many times as fast.
            return torch.empty(len(whole), dtype=torch.float32, pin_memory=True).copy_(whole.float()).numpy()
        exact = self.exact()
        values = exact.view(numpy.float32)[: len(exact)]
        for at in range(0, len(exact), AT_ONCE):
            values[at : at + AT_ONCE] = exact[at : at + AT_ONCE]
        return values


def _hash_of_rest(model: nn.Module) -> str:
    """Hashes the frozen parameters and buffers, which must be the same at every organization."""
    digest = hashlib.sha256()
    trained = {name for name, one in model.named_parameters() if one.requires_grad}
    tied = {name for name, one in model.state_dict(keep_vars=True).items() if isinstance(one, nn.Parameter) and one.requires_grad}
    # The state leaves out buffers with persistent=False, which shape the model's answers like any other.
    for name, value in sorted({**dict(model.named_buffers()), **model.state_dict()}.items()):
        # PEFT keeps an unused copy of a layer that is trained, random at every start.
        if name not in trained and name not in tied and ".original_module." not in name:
            digest.update(f"{name}\0".encode())
            digest.update(state_bytes_of(value))
    return digest.hexdigest()


def _warn_of_unregistered_tensors(model: nn.Module) -> None:
    """A plain attribute may hold results of the records, so it is never hashed. If it is random, the models differ."""
    names = unregistered_tensors(model)
    if names:
        warnings.warn(
            f"{', '.join(names)}: a tensor that is neither a parameter nor a buffer is not compared between organizations. "
            "If the model's answers depend on it, register it with `register_buffer`.",
            stacklevel=3,
        )
