"""Runs a project's server code at each organization, with a job of the node in place of Flower's rounds.

The code before Flower's entry point builds the strategy. The entry point runs the client's code, and serves one job
with its client. The code after it gets the job's result. `Sides` keeps the two apart.
"""

from __future__ import annotations

import contextlib
import importlib
import logging
import secrets
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, cast
from unittest import mock

from ..trainer import Model, serve
from .client import FlowerClient
from .configs import Config
from .loops import Server
from .metrics import own_sources
from .offers import Offer
from .older_api import OlderServer
from .projects import Calls, Project, Scripts, open_project
from .refusals import refuse_simulation, unsupported
from .sides import Sides
from .site import Site
from .versions import check_installation, converter, replaced, set_identity

_ENTRY_POINTS = "Call start_server or strategy.start(), or give the ServerApp a server_fn."

_log = logging.getLogger("althing_node")


def run_app(
    name: str,
    folder: Path,
    node_config: Config,
    overrides: Config,
    directory: str | None = None,
    scripts: Scripts | None = None,
    server_step: bool = False,
) -> None:
    """Runs a project until its server's code ends. Each start of a strategy serves one job.

    Args:
        overrides: replace values of the run configuration.
        server_step: has the strategy take each step itself, in the jobs that this process states.

    Raises:
        AlthingError: `trainer.flower_unsupported`, naming what the node cannot run; `trainer.unreadable_code`; the
            errors of `serve`.
    """
    check_installation()
    project = open_project(folder, node_config, overrides, scripts or Scripts())
    # Bytecode in the folder could later run in place of the approved source.
    sys.dont_write_bytecode = True
    sys.path.insert(0, str(folder.resolve()))

    runner = _Runner(name, folder, project, node_config, directory, server_step)
    error = None
    with runner.entry_points():
        try:
            project.run_server(project.run_config)
        except _Ended as ended:
            error = ended.error
    if error is not None:
        raise error
    if runner.started == 0:
        raise unsupported("A server that starts no strategy", _ENTRY_POINTS)


class _Ended(BaseException):
    """Carries an error through a script that catches every `Exception` to reconnect."""

    def __init__(self, error: Exception):
        self.error = error


class _Stopped(Exception):
    """Carries the exception by which a strategy has stopped to the project's code, which may expect it."""

    def __init__(self, stop: BaseException):
        self.stop = stop


class _Reached(BaseException):
    """Stops the server's code at Flower's entry point."""

    def __init__(self, server: Any):
        self.server = server


class _Runner:
    """Stands in for Flower's entry points. None of them opens a connection."""

    def __init__(
        self, name: str, folder: Path, project: Project, node_config: Config, directory: str | None, server_step: bool
    ):
        self._server_step = server_step
        self._name, self._folder, self._project = name, folder, project
        self._node_config, self._directory = node_config, directory
        self._node_id = 1 + secrets.randbelow(2**31)
        self._use_client: Callable[[Any], None] | None = None
        self._sides = Sides(folder)
        self._is_rerun = False
        self.started = 0

    @contextlib.contextmanager
    def entry_points(self) -> Iterator[None]:
        set_identity(self._node_id)
        functions: dict[str, Callable[..., Any]] = {
            **dict.fromkeys(("start_server", "start_driver", "start_grid"), _uncaught(self._start_server)),
            **dict.fromkeys(("start_client", "start_numpy_client"), _uncaught(self._start_client)),
            **{name: _uncaught(refuse_simulation, name) for name in ("start_simulation", "run_simulation")},
            **dict.fromkeys(("secagg_mod", "secaggplus_mod"), _pass_message),
        }
        with contextlib.ExitStack() as stack:
            # Older versions have neither.
            with contextlib.suppress(ImportError):
                workflow = importlib.import_module("flwr.server.workflow").DefaultWorkflow
                stack.enter_context(mock.patch.object(workflow, "__call__", _uncaught(self._run_workflow)))
            if _has_message_api():
                from .message_api import MessageServer, intercept_starts, send_and_receive

                def start(*args: Any, **options: Any) -> Any:
                    return self._serve_job(MessageServer(*args, **options))

                stack.enter_context(intercept_starts(_uncaught(start)))
                functions["send_and_receive"] = send_and_receive
            stack.enter_context(replaced(functions))
            yield

    def _start_server(
        self, *, server: Any = None, config: Any = None, strategy: Any = None, client_manager: Any = None, **_: Any
    ) -> Any:
        outcome = self._serve_job(OlderServer(server, config, strategy, client_manager))
        if server is not None:
            server.parameters = outcome.parameters
        return outcome.history

    def _run_workflow(self, workflow: Any, /, grid: object = None, context: Any = None, driver: object = None) -> None:
        for part in (workflow.fit_workflow, workflow.evaluate_workflow):
            if type(part).__module__.startswith("flwr.") and type(part).__name__.startswith("SecAgg"):
                _log.warning(
                    "%s: the node's secure aggregation runs instead, and the job's aggregation.minimumSurvivors "
                    "replaces its threshold.",
                    type(part).__name__,
                )
            elif not getattr(part, "__module__", "").endswith(".default_workflows"):
                raise unsupported(
                    f"The workflow {getattr(part, '__name__', type(part).__name__)}",
                    "The node runs the rounds itself, with secure aggregation. Use Flower's own workflows.",
                )
        outcome = self._serve_job(OlderServer(None, context.config, context.strategy, context.client_manager))

        context.history = outcome.history
        if hasattr(context.state, "array_records"):
            context.state["parameters"] = converter("parameters_to_arrayrecord")(outcome.parameters, True)
        else:
            record = converter("parameters_to_parametersrecord")(outcome.parameters, True)
            context.state.parameters_records["parameters"] = record

    def _start_client(self, *, client: Any = None, client_fn: Any = None, **_: Any) -> None:
        Calls.count += 1
        use, self._use_client = self._use_client, None
        if use is None:
            raise unsupported(
                "start_client in the server's code, or a second time,",
                "Each organization runs one client. Call it once, in the client's script.",
            )
        if (client is None) == (client_fn is None):
            raise unsupported(
                "start_client without exactly one of client and client_fn", "Flower has the same requirement."
            )
        use(client_fn if client is None else client)

    def _serve_job(self, server: Server) -> Any:
        """Runs the client's code, serves a job with its client, and returns the job's result."""
        if self._is_rerun:
            raise _Reached(server)
        Calls.count += 1
        self.started += 1
        project, sides, results = self._project, self._sides, []
        server_sources = own_sources(self._folder, [])

        def server_for(run_config: Config, must_be_new: bool) -> Server:
            # A later strategy cannot be reached again. In the Message API, the job has all that its clients get.
            keeps_own = self.started > 1 and server.is_stock and not isinstance(server, OlderServer)
            is_own = (keeps_own or run_config == project.run_config) and not must_be_new
            return server if is_own else self._rerun_server(run_config)

        def use(client: Any) -> None:
            sources = own_sources(self._folder, project.client_files)
            site = Site(client, self._node_id, self._node_config, sides, sources, server_sources)
            with sides.as_server():
                model = FlowerClient(Offer(server, site, project.run_config, server_for, self._server_step), sides)
            _log.info(
                "%s is ready as trainer %s. Its jobs get secure aggregation and no record-level privacy.",
                type(server.strategy).__name__,
                self._name,
            )
            serve(self._name, cast(Model, model), [], self._directory, answers=model)
            results.append(model.read_ending())

        self._use_client = use
        with sides.as_client():
            project.run_client(use)
        if not results:
            raise unsupported("A client's script that starts no client", "Call start_client or start_numpy_client.")
        if results[0].stop is not None:
            raise _Stopped(results[0].stop)
        return results[0].result

    def _rerun_server(self, run_config: Config) -> Any:
        """Runs the server's code again up to the entry point, so that its functions follow a job's configuration."""
        if self.started > 1:
            raise unsupported(
                "Rebuilding a strategy other than the server's first",
                "Restart this process, with the submitter's --run-config or --server-args.",
            )
        _log.warning("Running the server's code again to build a new strategy with the job's configuration.")
        self._is_rerun = True
        try:
            self._project.run_server(run_config)
        except _Reached as reached:
            return reached.server
        finally:
            self._is_rerun = False
        raise unsupported("A server that starts no strategy under the job's configuration", _ENTRY_POINTS)


def _has_message_api() -> bool:
    try:
        return hasattr(importlib.import_module("flwr.serverapp.strategy"), "Strategy")
    except ImportError:
        return False


def _pass_message(message: object, context: object, call_next: Callable[[object, object], object]) -> object:
    """Stands in for Flower's mods for secure aggregation, whose work the node does."""
    return call_next(message, context)


def _uncaught(function: Callable[..., Any], *first: Any) -> Callable[..., Any]:
    def call(*args: Any, **options: Any) -> Any:
        try:
            return function(*first, *args, **options)
        except _Stopped as stopped:
            raise stopped.stop from None
        except Exception as error:
            raise _Ended(error) from None

    return call
