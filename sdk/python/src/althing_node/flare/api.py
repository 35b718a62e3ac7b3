"""The functions of `nvflare.client`, with FLARE's signatures. A process has one context, so `ctx` changes nothing."""

from __future__ import annotations

from typing import Any

from .fl_model import AppConstants, ConfigKey, FLMetaKey, FLModel, ParamsType
from .refusal import unsupported
from .run import ScriptRun

ONE_PROCESS = "Run the script as one process on one device."

_run: ScriptRun | None = None


def begin(run: ScriptRun) -> None:
    """Makes `run` the one that the script's calls reach."""
    global _run
    _run = run


def init(rank: str | int | None = None, config_file: str | None = None) -> ScriptRun | None:
    if rank not in (None, 0, "0"):
        raise unsupported("A rank other than 0", ONE_PROCESS)
    return _run


def is_running(ctx: object = None) -> bool:
    """Waits for the next task, and returns False if the job has ended instead."""
    return _current().wait() is not None


def receive(timeout: float | None = None, ctx: object = None) -> FLModel | None:
    """Returns the global model, or None after the job's end or `timeout` seconds."""
    return _current().receive(timeout)


def send(model: FLModel, clear_cache: bool = True, ctx: object = None) -> None:
    if not isinstance(model, FLModel):
        raise TypeError("flare.send() takes an FLModel.")
    _current().send(model)


def clear(ctx: object = None) -> None:
    """`send` has already released the received model."""


def shutdown(ctx: object = None) -> None:
    _current().is_over = True


def get_site_name(ctx: object = None) -> str:
    return _current().site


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
    run = _current()
    return _JobFacts({FLMetaKey.SITE_NAME: run.site, **({} if run.job is None else {FLMetaKey.JOB_ID: run.job})})


def get_config(ctx: object = None) -> dict[str, Any]:
    run = _current()
    config = system_info()
    config[ConfigKey.TASK_EXCHANGE] = {
        ConfigKey.TRAIN_WITH_EVAL: False,
        ConfigKey.EXCHANGE_FORMAT: run.params.exchange_format,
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


def _current() -> ScriptRun:
    if _run is None:
        raise unsupported(
            "Calling the Client API from another process, or while the first model is built,",
            'Call it under `if __name__ == "__main__":`.',
        )
    return _run


def _with_task() -> ScriptRun:
    run = _current()
    if run.job is None:
        run.wait()
    return run
