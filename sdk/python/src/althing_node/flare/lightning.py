"""`nvflare.client.lightning`: a patched `Trainer` receives in `validate` and `fit`, and sends when `fit` ends."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from typing import Any

import torch
from pytorch_lightning import Callback, LightningModule, Trainer
from pytorch_lightning.loggers import Logger

from . import api
from .fl_model import AlgorithmConstants, FLMetaKey, FLModel
from .followers import Announcements, prepare_launch
from .refusal import unsupported
from .run import ScriptRun
from .tracking import MLflowWriter


def patch(
    trainer: Trainer, restore_state: bool = True, load_state_dict_strict: bool = True, update_fit_loop: bool = True
) -> None:
    """Makes each `trainer.fit` one round.

    Args:
        restore_state: whether optimizers and schedules continue from the last round.
        update_fit_loop: whether `max_epochs` and `max_steps` count for each round.

    Raises:
        AlthingError: `trainer.flare_unsupported` for a strategy that trains in copies of this process.
    """
    if getattr(trainer.strategy, "_start_method", "popen") != "popen":
        raise unsupported("A Lightning strategy that spawns or forks its ranks", 'Use strategy="ddp".')
    run = api.get_run()
    if trainer.world_size > 1 and isinstance(run, ScriptRun) and run.announcements is None:
        run.announcements = Announcements()
        prepare_launch(run.site)
    kinds = {type(callback) for callback in trainer.callbacks}
    if _Rounds not in kinds:
        trainer.callbacks.append(_Rounds(load_state_dict_strict, update_fit_loop))
    if restore_state and _OptimizerMemory not in kinds:
        trainer.callbacks.append(_OptimizerMemory())


class _Rounds(Callback):  # type: ignore[misc]
    def __init__(self, is_strict: bool, extends_limits: bool):
        self._is_strict, self._extends_limits = is_strict, extends_limits
        # Of the round's first `trainer.validate`, which has evaluated the received model.
        self._metrics: dict[str, Any] | None = None
        self._is_validating = False
        # The trainer's step at the start of the open round's training.
        self._first_step: int | None = None
        self._limits: tuple[int, int] | None = None
        self._is_evaluation = False
        self._fedprox_mu = 0.0
        # For FedProx, each trained parameter with its value in the received model.
        self._anchors: list[tuple[torch.Tensor, torch.Tensor]] = []

    def on_validation_start(self, trainer: Trainer, module: LightningModule) -> None:
        self._is_validating = trainer.state.fn == "validate" and self._metrics is None and self._load(trainer, module)

    def on_validation_end(self, trainer: Trainer, module: LightningModule) -> None:
        if not self._is_validating:
            return
        self._metrics = dict(trainer.callback_metrics)
        if self._is_evaluation:
            self._send(FLModel(metrics=self._metrics))

    def on_train_start(self, trainer: Trainer, module: LightningModule) -> None:
        self._first_step = trainer.global_step if self._load(trainer, module) else None
        if self._first_step is None or not self._fedprox_mu:
            return
        # The term is added to the gradient, so it is missing from a loss that the optimizer evaluates itself.
        is_plain = module.automatic_optimization and not isinstance(trainer.optimizers[0], torch.optim.LBFGS)
        if not is_plain or trainer.scaler is not None:
            raise unsupported(
                "FedProx with manual optimization, L-BFGS or a gradient scaler",
                "Add PTFedProxLoss to the loss instead.",
            )
        trained = (one for group in trainer.optimizers[0].param_groups for one in group["params"] if one.requires_grad)
        self._anchors = [(one, one.detach().clone()) for one in trained]

    def on_before_optimizer_step(self, trainer: Trainer, module: LightningModule, optimizer: Any) -> None:
        for parameter, anchor in self._anchors:
            pull = self._fedprox_mu * (parameter.detach() - anchor)
            parameter.grad = pull if parameter.grad is None else parameter.grad.add_(pull)

    def on_train_end(self, trainer: Trainer, module: LightningModule) -> None:
        if self._first_step is None:
            return
        self._anchors = []
        steps = {FLMetaKey.NUM_STEPS_CURRENT_ROUND: trainer.global_step - self._first_step}
        meta = {**steps, **getattr(module, "__fl_meta__", {})}
        self._send(FLModel(params=module.state_dict(), metrics=self._metrics, meta=meta))

        trainer.num_sanity_val_steps = 0
        if self._extends_limits:
            self._extend_limits(trainer)

    def _load(self, trainer: Trainer, module: LightningModule) -> bool:
        """Gives every rank the model that rank 0 has received. Returns False if the job has ended."""
        received = api.receive()
        received, self._is_evaluation = trainer.strategy.broadcast((received, received and api.is_evaluate()), src=0)
        if received is None:
            return False
        self._fedprox_mu = received.meta.get(AlgorithmConstants.FEDPROX_MU, 0.0)
        if received.params.keys().isdisjoint(module.state_dict()):
            raise unsupported("A first model with none of the module's tensors", "Set --model to the module.")
        module.load_state_dict(received.params, strict=self._is_strict)
        return True

    def _send(self, model: FLModel) -> None:
        api.send(model)
        self._metrics = None

    def _extend_limits(self, trainer: Trainer) -> None:
        """Lightning counts epochs and steps across calls of `fit`, and would not train again."""
        epochs, steps = self._limits = self._limits or (trainer.max_epochs or -1, trainer.max_steps)
        steps_so_far = trainer.estimated_stepping_batches
        if epochs > 0:
            trainer.fit_loop.max_epochs = trainer.current_epoch + epochs
        if steps > 0:
            trainer.fit_loop.epoch_loop.max_steps = steps_so_far + steps


class _OptimizerMemory(Callback):  # type: ignore[misc]
    """Each `fit` makes new optimizers and schedules. This gives them the state of the last ones."""

    def __init__(self) -> None:
        self._states: list[dict[str, Any]] = []

    def on_fit_start(self, trainer: Trainer, module: LightningModule) -> None:
        for part, state in zip(_stateful_parts(trainer), self._states, strict=False):
            part.load_state_dict(state)

    def on_fit_end(self, trainer: Trainer, module: LightningModule) -> None:
        self._states = [copy.deepcopy(part.state_dict()) for part in _stateful_parts(trainer)]


def _stateful_parts(trainer: Trainer) -> list[Any]:
    schedules = [config.scheduler for config in trainer.lr_scheduler_configs]
    return [*trainer.optimizers, *schedules, *([trainer.scaler] if trainer.scaler else [])]


class ClientLogger(Logger):  # type: ignore[misc]
    """A Lightning logger that records as the tracking writers do."""

    name = "nvflare"
    version = "althing"

    def __init__(self, prefix: str = ""):
        super().__init__()
        self._prefix = prefix and f"{prefix}-"

    def log_metrics(self, metrics: Mapping[str, float], step: int | None = None) -> None:
        MLflowWriter().log_metrics({self._prefix + name: value for name, value in metrics.items()}, step)

    def log_hyperparams(self, params: Any, *_: Any, **__: Any) -> None:
        MLflowWriter().log_params(params)


logger = ClientLogger
