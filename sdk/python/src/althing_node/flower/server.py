"""Runs an app's `ServerApp` at each organization, with a job of the node in place of `Strategy.start`.

The code before that call builds the initial arrays and the strategy. The code after it gets the trained arrays.
"""

from __future__ import annotations

import importlib
import logging
import math
import secrets
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, NoReturn, cast
from unittest import mock

import tomllib
from flwr.app import ArrayRecord, Context, RecordDict
from flwr.clientapp import ClientApp
from flwr.common.config import flatten_dict
from flwr.serverapp import ServerApp
from flwr.serverapp.strategy import FedProx, Result, Strategy
from flwr.supercore.task_identity import TaskIdentity

from ..errors import AlthingError
from ..trainer import Model, serve
from .client import RUN_ID, Config, FlowerClient
from .metrics import default_metrics
from .strategies import job_sections, require_supported, unsupported

# A job holds numbers as doubles.
MAX_CONFIG_INTEGER = 2**53 - 1
MESSAGE_API = "Use Flower's Message API: `@app.train()` in the ClientApp, and `strategy.start()` in the ServerApp."

_log = logging.getLogger("althing_node")


def run_app(name: str, folder: Path, node_config: Config, overrides: Config, directory: str | None = None) -> None:
    """Runs the app until its `ServerApp` returns. Each call of `strategy.start` serves one job.

    Args:
        overrides: replace values of the app's run configuration.

    Raises:
        AlthingError: `trainer.flower_unsupported`, naming what the node cannot run; the errors of `serve`.
    """
    settings = _read_settings(folder)
    run_config = flatten_dict(settings.get("config", {}))
    if unknown := sorted(overrides.keys() - run_config.keys()):
        raise unsupported(f"--run-config {unknown[0]}", "The app's pyproject.toml has no such key.")
    run_config |= overrides

    # Bytecode in the folder could later run in place of the approved source.
    sys.dont_write_bytecode = True
    sys.path.insert(0, str(folder.resolve()))
    node = Context(
        run_id=RUN_ID,
        node_id=1 + secrets.randbelow(2**31),
        node_config=node_config,
        state=RecordDict(),
        run_config=run_config,
    )
    # Flower's runtime sets these before any message is made.
    TaskIdentity.run_id, TaskIdentity.task_id, TaskIdentity.node_id = RUN_ID, RUN_ID, node.node_id
    client, server = _load(settings, "clientapp", ClientApp), _load(settings, "serverapp", ServerApp)
    if client._call is not None or server._main is None:
        raise unsupported("An app with client_fn or server_fn", MESSAGE_API)
    if "train.default" not in client._registered_funcs:
        raise unsupported("A ClientApp without @app.train()", MESSAGE_API)

    started = []

    def start(strategy: Any, /, *args: Any, **options: Any) -> Result:
        model = _client_for(strategy, client, node, folder, *args, **options)
        started.append(strategy)
        _log.info(
            "%s is ready as trainer %s. Its jobs get secure aggregation and no record-level privacy.",
            type(strategy).__name__,
            name,
        )
        serve(name, cast(Model, model), [], directory, answers=model)
        return Result(arrays=model.arrays())

    with mock.patch.object(Strategy, "start", start):
        server(
            _NoGrid(),
            Context(run_id=RUN_ID, node_id=0, node_config={}, state=RecordDict(), run_config=dict(run_config)),
        )
    if not started:
        raise unsupported("A ServerApp that starts no strategy", MESSAGE_API)


def _client_for(
    strategy: Any,
    app: ClientApp,
    node: Context,
    folder: Path,
    grid: object,
    initial_arrays: ArrayRecord,
    num_rounds: int = 3,
    timeout: float = 3600,
    train_config: Mapping[str, Any] | None = None,
    evaluate_config: Mapping[str, Any] | None = None,
    evaluate_fn: Callable[..., object] | None = None,
) -> FlowerClient:
    """From `grid` on, the arguments are those of `Strategy.start`."""
    job = job_sections(strategy, num_rounds, timeout)
    if metrics := default_metrics(folder, strategy.weighted_by_key):
        job["training"]["metrics"] = metrics
    if evaluate_fn is not None:
        _log.warning("evaluate_fn is not run, because there is no server. It has no effect on the model.")

    # With a positive weight, the node adds this key from the job.
    proximal = {"proximal-mu": 0.0} if isinstance(strategy, FedProx) and strategy.proximal_mu == 0 else {}
    configs = {"runConfig": _checked(node.run_config), "trainConfig": _checked({**(train_config or {}), **proximal})}
    if strategy.fraction_evaluate > 0 and "evaluate.default" in app._registered_funcs:
        configs["evaluateConfig"] = _checked(evaluate_config or {})
    return FlowerClient(app, strategy, initial_arrays, node, configs, job)


def _checked(config: Mapping[str, Any]) -> Config:
    for key, value in config.items():
        for one in value if isinstance(value, list) else [value]:
            is_number = (isinstance(one, int) and abs(one) <= MAX_CONFIG_INTEGER) or (
                isinstance(one, float) and math.isfinite(one)
            )
            if not is_number and not isinstance(one, str):
                raise unsupported(
                    f"The value of {key}",
                    "A job's configuration holds strings, booleans, finite floats and integers below 2^53.",
                )
    return dict(config)


def _read_settings(folder: Path) -> dict[str, Any]:
    path = folder / "pyproject.toml"
    try:
        return dict(tomllib.loads(path.read_text(encoding="utf-8"))["tool"]["flwr"]["app"])
    except (OSError, ValueError, KeyError) as error:
        raise AlthingError(
            f"Cannot read [tool.flwr.app] from {path}. Pass the folder of a Flower app.", code="trainer.unreadable_code"
        ) from error


def _load(settings: Mapping[str, Any], component: str, kind: type) -> Any:
    module, _, attribute = settings.get("components", {}).get(component, "").partition(":")
    found = getattr(importlib.import_module(module), attribute, None) if module else None
    if not isinstance(found, kind):
        message = (
            f"tool.flwr.app.components.{component} in pyproject.toml must name a {kind.__name__}, as module:attribute."
        )
        raise AlthingError(message, code="trainer.unreadable_code")
    return found


class _NoGrid:
    """Refuses a `ServerApp` that talks to nodes itself, since no organization's reply is ever visible alone."""

    def __getattr__(self, name: str) -> NoReturn:
        # A strategy with its own `start` is best refused by its name.
        frame = sys._getframe(1)
        while frame is not None:
            if isinstance(caller := frame.f_locals.get("self"), Strategy):
                require_supported(caller)
            frame = frame.f_back  # type: ignore[assignment]
        raise unsupported(f"A ServerApp that uses grid.{name}", "Only a strategy's `start` may use the grid.")
