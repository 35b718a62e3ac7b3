"""The functions of `nvflare.client`, with FLARE's signatures. A process has one context, so `ctx` changes nothing."""

from __future__ import annotations

from typing import Any

from .fl_model import AppConstants, ConfigKey, FLMetaKey, FLModel, ParamsType
from .followers import Follower, find_launched_follower
from .refusal import unsupported
from .run import ScriptRun

_run: ScriptRun | Follower | None = find_launched_follower()


def begin(run: ScriptRun | Follower) -> None:
    """Makes `run` the one that the script's calls reach."""
    global _run
    _run = run


def init(rank: str | int | None = None, config_file: str | None = None) -> ScriptRun | Follower | None:
    """As in FLARE, only rank 0 receives and sends. The launcher's environment says which process that is."""
    if rank is not None and _run is not None and (str(rank) == "0") != _run.is_leader:
        raise unsupported(
            f"flare.init(rank={rank}) in a process with a different rank",
            "Start the ranks with torchrun, and pass each its global rank.",
        )
    return _run


def is_running(ctx: object = None) -> bool:
    """Waits for the next task, and returns False if the job has ended instead."""
    return get_run().is_running()


def receive(timeout: float | None = None, ctx: object = None) -> FLModel | None:
    """Returns the global model, or None after the job's end or `timeout` seconds, and at every rank but 0."""
    return get_run().receive(timeout)


def send(model: FLModel, clear_cache: bool = True, ctx: object = None) -> None:
    if not isinstance(model, FLModel):
        raise TypeError("flare.send() takes an FLModel.")
    get_run().send(model)


def clear(ctx: object = None) -> None:
    """`send` has already released the received model."""


def shutdown(ctx: object = None) -> None:
    get_run().is_over = True


def get_site_name(ctx: object = None) -> str:
    return get_run().site


def get_job_id(ctx: object = None) -> str:
    """Waits for the first task, because a trainer starts before its job."""
    return _with_task().job or ""


def get_task_name(ctx: object = None) -> str:
    return _with_task().task_name or ""


def is_train(ctx: object = None) -> bool:
    return get_task_name() == AppConstants.TASK_TRAIN


def is_evaluate(ctx: object = None) -> bool:
    return get_task_name() == AppConstants.TASK_VALIDATION


def is_submit_model(ctx: object = None) -> bool:
    """Always False: an organization's own model never leaves it."""
    return False


def system_info(ctx: object = None) -> dict[str, Any]:
    run = get_run()
    return _JobFacts({FLMetaKey.SITE_NAME: run.site, **({} if run.job is None else {FLMetaKey.JOB_ID: run.job})})


def get_config(ctx: object = None) -> dict[str, Any]:
    run = get_run()
    config = system_info()
    config[ConfigKey.TASK_EXCHANGE] = {
        ConfigKey.TRAIN_WITH_EVAL: False,
        ConfigKey.EXCHANGE_FORMAT: run.exchange_format,
        ConfigKey.TRANSFER_TYPE: ParamsType.FULL,
        ConfigKey.TRAIN_TASK_NAME: AppConstants.TASK_TRAIN,
        ConfigKey.EVAL_TASK_NAME: AppConstants.TASK_VALIDATION,
        ConfigKey.SUBMIT_MODEL_TASK_NAME: AppConstants.TASK_SUBMIT_MODEL,
    }
    config[ConfigKey.TASK_NAME] = run.task_name or AppConstants.TASK_TRAIN
    return config


class _JobFacts(dict[str, Any]):
    """Waits for the job's ID only if the script reads it. Most want just the site's name, to load their records."""

    def __missing__(self, key: str) -> str:
        if key != FLMetaKey.JOB_ID:
            raise KeyError(key)
        return get_job_id()

    def get(self, key: str, default: Any = None) -> Any:
        return self[key] if key == FLMetaKey.JOB_ID else super().get(key, default)


def get_run() -> ScriptRun | Follower:
    if _run is None:
        raise unsupported(
            "Calling the Client API from another process, or while the first model is built,",
            'Call it under `if __name__ == "__main__":`.',
        )
    return _run


def _with_task() -> ScriptRun | Follower:
    run = get_run()
    if run.job is None and isinstance(run, ScriptRun):
        run.wait()
    return run
