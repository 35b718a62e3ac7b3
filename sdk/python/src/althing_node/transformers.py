"""Federated training of Hugging Face models, as a replacement for `Trainer.train()`."""

from __future__ import annotations

import contextlib
import copy
import os
import time
from typing import Any, Callable, Iterator, Mapping, Sequence

import numpy

from .extras import require

require("transformers", "torch", "transformers", "accelerate")

import torch
from torch import nn
from torch.nn import functional
from torch.utils.data import Subset
from transformers import Trainer
from transformers.models.auto.modeling_auto import MODEL_FOR_CAUSAL_LM_MAPPING_NAMES
from transformers.trainer_utils import TrainOutput

from .errors import AlthingError
from .isolation import computable
from .persons import Persons, persons_in
from .torch.batches import moved
from .torch.digests import record_hashes
from .torch.rendezvous import rendezvous
from .torch.training import TorchModel
from .trainer import serve

Batch = Mapping[str, Any]
Measure = Callable[[nn.Module, Batch], torch.Tensor]
"""From a batch as the data collator makes it to one value for each record."""

# For the loss of a single record, which the model computes as well.
CHECKED_RECORDS = 4
TOLERANCE = 1e-3
IGNORED = -100


def train(
    name: str,
    trainer: Trainer,
    *,
    persons: Any = None,
    ids: Any = None,
    losses: Measure | None = None,
    correct: Measure | None = None,
    metrics: Mapping[str, Measure] | None = None,
    directory: str | os.PathLike[str] | None = None,
) -> TrainOutput:
    """Waits for a job that names this trainer, trains its rounds, and leaves the trained model in `trainer`.

    Without `persons`, epsilon protects one item of the training data. A `fedavg` job without record-level privacy runs
    `trainer.train()` in each round, with the trainer's optimizer and callbacks and the job's learning rate, epochs
    and batch size. In all other jobs, the node requests gradient sums and takes the optimizer steps.

    Args:
        name: the trainer's name, as given to `althing trainer add`.
        persons: the name of the training data's column with each item's person ID, or the IDs themselves. Epsilon then
            protects all items of a person together. The schema must name a `person`.
        ids: a distinct, lasting name for each record, as for :func:`althing_node.torch.train`.
        losses: `losses(model, batch)` returns one loss per record. Defaults to the model's own loss for sequence
            and token classification, regression and language modeling.
        correct: `correct(model, batch)` returns each record's accuracy. Defaults to the accuracy of the predicted
            classes or tokens.
        metrics: more metrics by name, as for :func:`althing_node.torch.train`.
        directory: the node's data directory, if it is not the default.

    Returns:
        The number of steps and the last round's loss on the test set, in the form that `trainer.train()` returns.

    Raises:
        AlthingError: the node refused this process. The message says what to do.
        TypeError: a per-record loss cannot be derived from the trainer's loss. Pass `losses`.
        ValueError: an ID is missing or invalid, or a record differs each time that it is read and has no ID.
    """
    with rendezvous(name, directory, None) as meeting:
        if meeting is not None:
            raise AlthingError(
                "A Hugging Face `Trainer` must train on one rank. For several, pass its model to `althing_node.torch.train`.",
                code="trainer.ranks_unsupported",
            )
        started = time.monotonic()
        grouped = persons_in(trainer.train_dataset, persons)
        model = _TrainerModel(trainer, losses, correct, grouped, metrics)
        digests, shapes = record_hashes(model.records, ids) if grouped is None else (grouped, None)
        serve(name, model, digests, directory, shapes=shapes)
    return model.finish(time.monotonic() - started)


class _TrainerModel(TorchModel):
    def __init__(self, trainer: Any, losses: Measure | None, correct: Measure | None, persons: Persons | None, metrics: Mapping[str, Measure] | None = None):
        # As the trainer reads its own data: columns that the model does not take are gone, texts are padded.
        loader = trainer.get_train_dataloader()
        self.records: Any = loader.dataset
        collate = loader.collate_fn
        if persons is not None and len(self.records) != len(trainer.train_dataset):
            raise ValueError("The trainer's data loader does not read `train_dataset` item by item, so `persons` cannot be matched to it.")
        trial = self.records if persons is None else Subset(self.records, persons.first_rows.tolist())
        heads = _Heads(trainer)
        if losses is None:

            def single(index: int) -> Batch:
                return moved(collate([trial[index]]), next(trainer.model.parameters()).device)

            tried = computable(len(trial), CHECKED_RECORDS, lambda part: heads.own_loss(single(int(part[0]))))
            heads.require_own_loss([single(index) for index in tried])
            correct = correct or heads.correct
        self._trainer, self._steps = trainer, 0
        self._history: list[dict[str, float]] = []
        self._run_layers_once()
        super().__init__(
            trainer.model,
            self.records,
            losses or heads.losses,
            persons=persons,
            correct=correct,
            metrics=metrics,
            batch=trainer.args.train_batch_size,
            collate=collate,
        )

    def clipped_sum(self, records: numpy.ndarray, norm: float) -> tuple[numpy.ndarray, int]:
        self._run_layers_once()
        self._steps += 1
        return super().clipped_sum(records, norm)

    def gradient_sum(self, records: numpy.ndarray) -> numpy.ndarray:
        self._run_layers_once()
        self._steps += 1
        return super().gradient_sum(records)

    def update(self, records: numpy.ndarray, epochs: int, batch: int, learning_rate: float) -> int:
        if len(records) == 0:
            return 0
        trainer = self._trainer
        args, everything = trainer.args, trainer.train_dataset
        _set_learning_rate(trainer, learning_rate)
        try:
            self._local.is_trained = True
            with self._keeping_statistics(), self._guard.watching(self._items_of(records), batch, everything) as training_set:
                _use(trainer, _for_round(args, epochs, batch, learning_rate), training_set)
                steps = trainer.train().global_step
        finally:
            _use(trainer, args, everything)
        self._steps += steps
        return steps

    def evaluate(self, records: numpy.ndarray, bound: float) -> tuple[float, float]:
        sums = loss, correct = super().evaluate(records, bound)
        if len(records) > 0:
            accuracy = {} if self.score_kind == "none" else {"eval_accuracy": correct / len(records)}
            self._history.append({"eval_loss": loss / len(records), **accuracy, "step": self._steps})
        return sums

    @contextlib.contextmanager
    def as_one_call(self) -> Iterator[None]:
        """Counts the calls inside it, as for single records, as one step or one evaluation."""
        steps, logged = self._steps, len(self._history)
        yield
        self._steps = min(self._steps, steps + 1)
        if parts := self._history[logged:]:
            means = {name: sum(part[name] for part in parts) / len(parts) for name in parts[0]}
            self._history[logged:] = [{**means, "step": self._steps}]

    def finish(self, seconds: float) -> TrainOutput:
        """Leaves the trainer in the state that `trainer.train()` would."""
        state = self._trainer.state
        state.global_step, state.log_history = self._steps, self._history
        last = {name: value for name, value in (self._history or [{}])[-1].items() if name != "step"}
        return TrainOutput(self._steps, last.get("eval_loss", float("nan")), {"train_runtime": round(seconds, 1), **last})

    def _run_layers_once(self) -> None:
        for layer in self._trainer.model.modules():
            # It runs them again on the way back, where a record's gradient is no longer told from the others'.
            if getattr(layer, "gradient_checkpointing", False):
                layer.gradient_checkpointing = False


def _use(trainer: Any, args: Any, records: Any) -> None:
    trainer.args, trainer.train_dataset = args, records
    # Later versions read it from the arguments only when the trainer is made.
    trainer._train_batch_size = args.train_batch_size


def _for_round(args: Any, epochs: int, batch: int, learning_rate: float) -> Any:
    """The user's arguments, with what the job says for everybody."""
    args = copy.copy(args)
    args.num_train_epochs, args.max_steps = epochs, -1
    args.per_device_train_batch_size = max(1, batch // max(1, args.n_gpu) // args.gradient_accumulation_steps)
    # A schedule over a whole training would end at zero in each round.
    args.learning_rate, args.lr_scheduler_type = learning_rate, "constant"
    args.warmup_steps, args.warmup_ratio = 0, 0.0
    # A checkpoint of a round is nobody's model.
    args.save_strategy, args.load_best_model_at_end = "no", False
    return args


def _set_learning_rate(trainer: Any, learning_rate: float) -> None:
    """Of the optimizer that is kept from round to round; layers keep their rates relative to the first one's."""
    if trainer.optimizer is None:
        return
    groups = trainer.optimizer.param_groups
    rates = [group.get("initial_lr", group["lr"]) for group in groups]
    rates = [learning_rate * (rate / rates[0]) if rates[0] > 0 else learning_rate for rate in rates]
    for group, rate in zip(groups, rates):
        group["lr"] = group["initial_lr"] = rate
    # A schedule of the user's own goes on where it was.
    if hasattr(trainer.lr_scheduler, "base_lrs"):
        trainer.lr_scheduler.base_lrs = rates


class _Heads:
    """One loss and one share of right answers a record, for the usual heads of Hugging Face's models."""

    def __init__(self, trainer: Any):
        self._trainer = trainer
        model = trainer.model
        inner = model.get_base_model() if hasattr(model, "get_base_model") else model
        self._is_causal = type(inner).__name__ in MODEL_FOR_CAUSAL_LM_MAPPING_NAMES.values()
        # Such models make their decoder's inputs of the labels.
        self._takes_labels = getattr(inner.config, "is_encoder_decoder", False)
        self._smoothing = trainer.args.label_smoothing_factor
        problem = getattr(inner.config, "problem_type", None)
        self._is_regression = not self._is_causal and (problem == "regression" or (problem is None and inner.config.num_labels == 1))
        self._evaluated: tuple[Batch, torch.Tensor, torch.Tensor] | None = None
        self.correct = None if self._is_regression else self._correct

    def losses(self, model: nn.Module, batch: Batch) -> torch.Tensor:
        self._evaluated = None
        scores, labels = self._answers(model, batch)
        # An evaluation asks next how many of the same batch are correct, which then needs no second pass.
        if self.correct is not None and not (model.training or torch.is_grad_enabled()):
            self._evaluated = batch, scores, labels
        if self._is_regression:
            return (scores.reshape(len(labels), -1) - labels.reshape(len(labels), -1)).square().mean(1)
        if labels.is_floating_point():
            return functional.binary_cross_entropy_with_logits(scores, labels, reduction="none").mean(1)
        each = functional.cross_entropy(
            scores.flatten(0, -2), labels.flatten(), ignore_index=IGNORED, reduction="none", label_smoothing=self._smoothing
        )
        return _mean(each.view(labels.shape), labels)

    def _correct(self, model: nn.Module, batch: Batch) -> torch.Tensor:
        evaluated, self._evaluated = self._evaluated, None
        scores, labels = evaluated[1:] if evaluated and evaluated[0] is batch else self._answers(model, batch)
        if labels.is_floating_point():
            return ((scores > 0) == (labels > 0.5)).double().mean(1)
        return _mean((scores.argmax(-1) == labels).double(), labels)

    def own_loss(self, single: Batch) -> float:
        """The trainer's loss of one record, in evaluation mode."""
        with _evaluating(self._trainer.model) as model:
            return self._trainer.compute_loss(model, dict(single)).item()

    def require_own_loss(self, singles: Sequence[Batch]) -> None:
        """Checks that the derived per-record loss equals the trainer's own loss on single records.

        Raises:
            TypeError: the two losses differ.
        """
        for single in singles:
            own = self.own_loss(single)
            with _evaluating(self._trainer.model) as model:
                # A record without a label has none.
                if own == own and abs(self.losses(model, single).item() - own) > TOLERANCE * max(1.0, abs(own)):
                    raise TypeError(_unknown_loss(model))

    def _answers(self, model: nn.Module, batch: Batch) -> tuple[torch.Tensor, torch.Tensor]:
        """Scores [records, (tokens,) classes] and labels [records, (tokens)]."""
        if "labels" not in batch:
            raise TypeError(_unknown_loss(model))
        given = {key: value for key, value in batch.items() if key != "labels" or self._takes_labels}
        scores, labels = getattr(model(**given), "logits", None), batch["labels"]
        if not isinstance(scores, torch.Tensor) or scores.dim() not in (labels.dim(), labels.dim() + 1):
            raise TypeError(_unknown_loss(model))
        if self._is_causal:
            scores, labels = scores[:, :-1], labels[:, 1:]
        return scores.float(), labels


@contextlib.contextmanager
def _evaluating(model: nn.Module) -> Iterator[nn.Module]:
    modes = {layer: layer.training for layer in model.modules()}
    model.eval()
    try:
        with torch.no_grad():
            yield model
    finally:
        for layer, mode in modes.items():
            layer.training = mode


def _mean(values: torch.Tensor, labels: torch.Tensor) -> torch.Tensor:
    """Of a record's own tokens."""
    if labels.dim() == 1:
        return values
    counted = (labels != IGNORED).to(values.dtype)
    return (values * counted).flatten(1).sum(1) / counted.flatten(1).sum(1).clamp_min(1)


def _unknown_loss(model: nn.Module) -> str:
    return (
        f"Cannot derive a per-record loss from this trainer with a {type(model).__name__} model. "
        "Pass `losses=`, a function of the model and batch that returns one loss per record."
    )
