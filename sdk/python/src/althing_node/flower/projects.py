"""Runs a project's own code: an app with a pyproject.toml, or a pair of scripts."""

from __future__ import annotations

import contextlib
import importlib
import runpy
import shlex
import sys
import tomllib
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NoReturn, Protocol
from unittest import mock

import flwr.client
import flwr.server

from ..errors import AlthingError
from .configs import Config, flattened, typed_like
from .refusals import refuse_simulation, unsupported
from .versions import new_context

# The keys of a pair's run configuration. The node configuration may have the first too, for this organization's own.
CLIENT_ARGS, SERVER_ARGS = "client-args", "server-args"


@dataclass(frozen=True)
class Scripts:
    """The files of a pair of scripts within its folder, and their arguments as a shell would get them."""

    client: str | None = None
    server: str | None = None
    client_args: str | None = None
    server_args: str | None = None


class Project(Protocol):
    run_config: Config
    """What this process would put in a job."""
    client_files: list[Path]
    """The client's source files that are not imported as modules."""

    def run_server(self, run_config: Config) -> None:
        """Runs the server's code, which should reach one of Flower's entry points."""

    def run_client(self, use: Callable[[Any], None]) -> None:
        """Runs the client's code, which calls `start_client`, or else passes its `ClientApp` to `use`."""


def open_project(folder: Path, node_config: Config, overrides: Config, scripts: Scripts) -> Project:
    """Returns the app in a folder if it has one and `scripts` asks for nothing, and otherwise its pair of scripts.

    Raises:
        AlthingError: `trainer.unreadable_code`; `trainer.flower_unsupported` for an unknown key in `overrides`.
    """
    path = folder / "pyproject.toml"
    try:
        is_read = scripts == Scripts() and path.exists()
        document = tomllib.loads(path.read_text("utf-8")) if is_read else {}
        settings = document.get("tool", {}).get("flwr", {}).get("app")
    except (OSError, ValueError) as error:
        raise _unreadable(f"Cannot read {path}: {error}") from error
    return _Pair(folder, node_config, overrides, scripts) if settings is None else _App(settings, overrides)


class _App:
    def __init__(self, settings: dict[str, Any], overrides: Config):
        own = flattened(settings.get("config", {}))
        if unknown := sorted(overrides.keys() - own.keys()):
            raise unsupported(f"--run-config {unknown[0]}", "The app's pyproject.toml has no such key.")
        self.run_config = own | typed_like(overrides, own)
        self.client_files: list[Path] = []
        self._components = settings.get("components", {})

    def run_server(self, run_config: Config) -> None:
        self._load("serverapp", flwr.server, "ServerApp")(_NoGrid(), new_context(0, {}, run_config))

    def run_client(self, use: Callable[[Any], None]) -> None:
        use(self._load("clientapp", flwr.client, "ClientApp"))

    def _load(self, component: str, package: object, kind: str) -> Any:
        module, _, attribute = self._components.get(component, "").partition(":")
        found = getattr(importlib.import_module(module), attribute, None) if module else None
        if not isinstance(found, getattr(package, kind, ())):
            raise _unreadable(
                f"tool.flwr.app.components.{component} in pyproject.toml must name a {kind}, as module:attribute."
            )
        return found


class _Pair:
    """Runs each script as `python` would. One that only defines a `ServerApp` or a `ClientApp` has that run."""

    def __init__(self, folder: Path, node_config: Config, overrides: Config, scripts: Scripts):
        self._client = _script(folder, scripts.client or "client.py")
        self._server = _script(folder, scripts.server or "server.py")
        self.client_files = [self._client]
        self._own_args = _split(scripts.client_args or str(node_config.get(CLIENT_ARGS, "")))

        self.run_config: Config = {CLIENT_ARGS: [], SERVER_ARGS: _split(scripts.server_args or "")}
        for key, value in sorted(overrides.items()):
            script, _, option = key.partition(".")
            if script not in ("client", "server") or not option:
                raise unsupported(
                    f"--run-config {key}",
                    f"For a pair of scripts, name it client.{key} or server.{key}. That script then gets --{key}.",
                )
            if value is not False:
                self.run_config[f"{script}-args"].append(f"--{option}" if value is True else f"--{option}={value}")

    def run_server(self, run_config: Config) -> None:
        if run_config[CLIENT_ARGS] != self.run_config[CLIENT_ARGS]:
            raise unsupported(
                "A job whose client arguments differ from those of this process",
                "Start this process with the submitter's --run-config, which gives "
                f"{shlex.join(run_config[CLIENT_ARGS])!r}.",
            )
        with _running(self._server, run_config[SERVER_ARGS], getattr(flwr.server, "ServerApp", ())) as app:
            if app is not None:
                app(_NoGrid(), new_context(0, {}, {}))

    def run_client(self, use: Callable[[Any], None]) -> None:
        arguments = [*self._own_args, *self.run_config[CLIENT_ARGS]]
        with _running(self._client, arguments, getattr(flwr.client, "ClientApp", ())) as app:
            if app is not None:
                use(app)


class Calls:
    """Counts the calls of `start_server` and `start_client`, by which a script is told from a module with an app."""

    count = 0


@contextlib.contextmanager
def _running(script: Path, arguments: list[str], kind: Any) -> Iterator[Any]:
    """Runs a script, and yields the app of this class that it has defined, unless it has started Flower itself."""
    before, names = Calls.count, {}
    with mock.patch.object(sys, "argv", [str(script), *arguments]):
        sys.path.insert(0, str(script.parent))
        try:
            names = runpy.run_path(str(script), run_name="__main__")
        except SystemExit as ending:
            if ending.code not in (None, 0):
                raise

        apps = [] if Calls.count > before else [name for name, one in names.items() if isinstance(one, kind)]
        if len(apps) > 1:
            raise _unreadable(f"{script.name} defines the apps {' and '.join(apps)}. Name one in a pyproject.toml.")
        yield names[apps[0]] if apps else None


def _script(folder: Path, name: str) -> Path:
    path = (folder / name).resolve()
    # The organization has approved only what is in the folder.
    if path.is_file() and path.is_relative_to(folder.resolve()):
        return path
    if name in ("client.py", "server.py") and any(
        b"start_simulation(" in one.read_bytes() for one in folder.glob("*.py")
    ):
        refuse_simulation("start_simulation")
    raise _unreadable(
        f"{folder} has no {name}. Pass a folder with [tool.flwr.app] in its pyproject.toml, "
        "or name its scripts with --client and --server."
    )


def _split(arguments: str) -> list[str]:
    try:
        return shlex.split(arguments)
    except ValueError as error:
        raise AlthingError(f"Cannot read the arguments {arguments}: {error}.", code="trainer.bad_argument") from error


def _unreadable(message: str) -> AlthingError:
    return AlthingError(message, code="trainer.unreadable_code")


class _NoGrid:
    """Refuses a `ServerApp` that talks to nodes itself, since no organization's reply is ever visible alone."""

    def __getattr__(self, name: str) -> NoReturn:
        raise unsupported(f"A ServerApp that uses grid.{name}", "Only a strategy's `start` may use the grid.")
