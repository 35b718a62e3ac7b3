"""`nvflare.client.hf`: a patched `Trainer` receives in `evaluate` and `train`, and sends when `train` ends."""

from __future__ import annotations

import importlib
import math
import weakref
from pathlib import Path
from typing import Any

from torch import distributed
from transformers import Trainer, TrainerCallback

from . import api
from .fl_model import FLMetaKey, FLModel
from .refusal import unsupported
from .tracking import SummaryWriter

# Each round resumes from the last one's checkpoint.
_KEPT_CHECKPOINTS = 2

# By run of the script, its patched trainer.
_patched: weakref.WeakKeyDictionary[object, _Rounds] = weakref.WeakKeyDictionary()


def patch(
    trainer: Trainer,
    restore_state: bool = True,
    load_state_dict_strict: bool = True,
    params_scope: str = "auto",
    server_key_prefix: str | None = None,
    local_epochs: float | None = None,
    local_steps: int | None = None,
    stream_metrics: bool = False,
) -> Trainer:
    """Makes each `trainer.train` one round.

    Args:
        restore_state: whether the optimizer, the schedule and the order of the records continue from the last round.
        params_scope: `model`, `adapter`, or `auto` for the adapter of a PEFT model.
        server_key_prefix: what the first model's names have before those of the trainer's model.
        local_epochs, local_steps: the length of a round. By default, it is that of the trainer's arguments.

    Raises:
        AlthingError: `trainer.flare_unsupported` for options with which the trainer would not send what it has trained.
    """
    if (earlier := _patched.get(api.get_run())) is not None:
        if earlier.trainer is not trainer:
            raise unsupported("Patching a second Trainer", "Create a single Trainer, before the loop.")
        return trainer
    if params_scope not in ("auto", "model", "adapter") or None not in (local_epochs, local_steps):
        raise ValueError(
            "params_scope must be auto, model or adapter, and local_epochs and local_steps cannot both be set."
        )
    for option in ("deepspeed", "fsdp", "load_best_model_at_end", *(["save_only_model"] if restore_state else [])):
        if getattr(trainer.args, option, None):
            raise unsupported(f"A patched Trainer with {option}", "FLARE does not support it either.")
    if restore_state and trainer.args.save_total_limit is None:
        trainer.args.save_total_limit = _KEPT_CHECKPOINTS

    weights = _Weights(trainer, params_scope, server_key_prefix or "", load_state_dict_strict)
    rounds = _patched[api.get_run()] = _Rounds(trainer, weights, restore_state, local_epochs, local_steps)
    trainer.add_callback(rounds)
    if stream_metrics:
        trainer.add_callback(_Curves())
    trainer.train, trainer.evaluate = rounds.train, rounds.evaluate
    return trainer


def is_running(ctx: object = None) -> bool:
    if (rounds := _patched.get(api.get_run())) is not None:
        rounds.await_task()
    return api.is_running()


class _Weights:
    def __init__(self, trainer: Trainer, scope: str, prefix: str, is_strict: bool):
        self._trainer, self._prefix, self._is_strict = trainer, prefix, is_strict
        is_peft = any(kind.__name__ == "PeftModel" for kind in type(self.model).__mro__)
        self._peft = importlib.import_module("peft") if scope == "adapter" or (scope == "auto" and is_peft) else None

    @property
    def model(self) -> Any:
        return self._trainer.accelerator.unwrap_model(self._trainer.model)

    def read(self) -> dict[str, Any]:
        tensors = self._peft.get_peft_model_state_dict(self.model) if self._peft else self.model.state_dict()
        return {self._prefix + name: one for name, one in tensors.items()}

    def write(self, params: dict[str, Any]) -> None:
        own = self.read().keys()
        if own.isdisjoint(params) or (self._is_strict and own != params.keys()):
            raise unsupported(
                f"A first model whose tensors differ from the Trainer's, as in {min(own ^ params.keys())},",
                "Check params_scope and server_key_prefix.",
            )
        tensors = {name.removeprefix(self._prefix): one for name, one in params.items() if name in own}
        if self._peft:
            self._peft.set_peft_model_state_dict(self.model, tensors)
        else:
            self.model.load_state_dict(tensors, strict=False)


class _Rounds(TrainerCallback):  # type: ignore[misc]
    def __init__(self, trainer: Trainer, weights: _Weights, resumes: bool, epochs: float | None, steps: int | None):
        self.trainer, self._weights, self._resumes = trainer, weights, resumes
        self._train, self._evaluate = trainer.train, trainer.evaluate
        self._epochs, self._steps = epochs, steps
        self._received: FLModel | None = None
        self._is_evaluation = self._is_answered = self._is_training = False
        self._metrics: dict[str, Any] | None = None
        self._first_step = self._first_tokens = 0
        self._checkpoint: Path | None = None

    def await_task(self) -> None:
        if self._received is not None:
            raise RuntimeError("Call trainer.evaluate() and trainer.train() before the next flare.is_running().")
        self._is_answered = False

    def evaluate(self, *arguments: Any, **options: Any) -> Any:
        if self._is_training:
            return self._evaluate(*arguments, **options)
        if (received := self._receive()) is None:
            return None
        self._weights.write(received.params)
        metrics = self._evaluate(*arguments, **options)
        self._metrics = self._metrics or dict(metrics)
        if self._is_evaluation:
            self._send(FLModel(metrics=self._metrics))
        return metrics

    def train(self, resume_from_checkpoint: Any = None, **options: Any) -> Any:
        if (received := self._receive()) is None or self._is_evaluation:
            return None
        self._steps = self._steps or self._count_steps()
        self.trainer.args.max_steps = self._steps * ((received.total_rounds or 1) if self._resumes else 1)
        if not self._resumes:
            self.trainer.optimizer = self.trainer.lr_scheduler = None
        self._is_training = True
        try:
            return self._train(resume_from_checkpoint or (self._checkpoint and str(self._checkpoint)), **options)
        finally:
            self._is_training = False

    def on_train_begin(self, args: Any, state: Any, control: Any, **_: Any) -> None:
        """A checkpoint has replaced the weights by now."""
        assert self._received is not None
        self._weights.write(self._received.params)
        self._first_step, self._first_tokens = state.global_step, state.num_input_tokens_seen

    def on_step_end(self, args: Any, state: Any, control: Any, **_: Any) -> None:
        if state.global_step - self._first_step >= (self._steps or 0):
            control.should_training_stop = True
            control.should_save |= self._resumes

    def on_train_end(self, args: Any, state: Any, control: Any, **_: Any) -> None:
        if self._resumes:
            self._checkpoint = Path(args.output_dir, f"checkpoint-{state.global_step}")
        batch = args.per_device_train_batch_size * args.gradient_accumulation_steps * args.world_size
        weight = state.num_input_tokens_seen - self._first_tokens or (state.global_step - self._first_step) * batch
        meta = {FLMetaKey.NUM_STEPS_CURRENT_ROUND: weight, **getattr(self._weights.model, "__fl_meta__", {})}
        self._send(FLModel(params=self._weights.read(), metrics=self._metrics, meta=meta))

    def _count_steps(self) -> int:
        args = self.trainer.args
        if self._epochs is None and args.max_steps > 0:
            return int(args.max_steps)
        per_epoch: int = math.ceil(len(self.trainer.get_train_dataloader()) / args.gradient_accumulation_steps)
        return math.ceil(float(self._epochs or args.num_train_epochs) * per_epoch)

    def _receive(self) -> FLModel | None:
        """Returns the open task's model at every rank, or None if the task is answered or the job has ended."""
        if self._received is None and not self._is_answered:
            received = api.receive()
            task: list[Any] = [received, received is not None and api.is_evaluate()]
            if distributed.is_available() and distributed.is_initialized():
                distributed.broadcast_object_list(task, src=0)
            self._received, self._is_evaluation = task
        return self._received

    def _send(self, model: FLModel) -> None:
        api.send(model)
        self._received, self._metrics, self._is_answered = None, None, True


class _Curves(TrainerCallback):  # type: ignore[misc]
    def on_log(self, args: Any, state: Any, control: Any, logs: dict[str, Any] | None = None, **_: Any) -> None:
        for tag, value in (logs or {}).items():
            if isinstance(value, int | float):
                SummaryWriter().add_scalar(tag, value, state.global_step)
