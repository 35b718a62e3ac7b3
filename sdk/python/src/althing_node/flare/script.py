"""Checks a script, builds its first model, and runs it until its job has finished."""

from __future__ import annotations

import contextlib
import functools
import importlib
import inspect
import logging
import multiprocessing
import os
import runpy
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, cast

from ..apps import seed_from_system
from ..errors import AlthingError
from ..interruption import Interrupted
from ..trainer import Model, read_approved_folder, serve
from . import api
from .client import FlareClient
from .exchange import NOT_EVALUATED, Exchange
from .fl_model import FLModel
from .job.project import review_project
from .job.review import ModelCall
from .job.settings import accept_review, choose_settings
from .job.waivers import read_waivers
from .metric_order import MetricOrder
from .metrics import metric_names
from .refusal import unsupported
from .run import ScriptRun
from .source import Source
from .tensors import ParamsLayout

_STAND_IN = Path(__file__).with_name("stand_in")

_log = logging.getLogger("althing_node")


@dataclass(frozen=True)
class Script:
    path: Path
    folder: Path
    arguments: Sequence[str]
    """If there are none, the script gets those of the project's FLARE job."""
    model: str | None
    """`module:Class`, or None for that of the project's FLARE job."""
    site: str
    waived: Sequence[str] = ()
    """The parts of that job which the operator does without."""

    @property
    def roots(self) -> list[Path]:
        """The folders of its own modules."""
        return list(dict.fromkeys([self.path.parent, self.folder]))


def serve_script(name: str, script: Script, directory: str | None = None) -> None:
    """Runs a script as the trainer `name`, until its job has finished. If it ends earlier, it runs again.

    One that has ended after several rounds does not run again just to evaluate the final model. If its job is
    aborted or fails during a task, it is interrupted, and runs again for the next job.

    Raises:
        AlthingError: `trainer.flare_unsupported` or `trainer.cannot_start` before it attaches; `trainer.failed` if it
            ends without a result; and as :func:`althing_node.trainer.serve`.
        BaseException: whatever the script raises.
    """
    _require_startable(script)
    review = review_project(script.path, _find_project(name, script, directory))
    # The script's own refusals come first, because no waiver lifts them.
    Source(script.path, script.roots, "").require_supported()
    accept_review(review, {*script.waived, *read_waivers(name)})
    settings = choose_settings(review, script.path.name, script.model, script.arguments)

    roots = list(dict.fromkeys([*script.roots, settings.model.root or script.folder]))
    source = Source(script.path, roots, settings.model.reference.partition(":")[0])
    source.require_supported()
    examples = _record_count()
    sys.path[:0] = map(str, [_STAND_IN, *roots])
    own_modules = _OwnModules(roots)
    params = _first_model(settings.model)

    exchange = Exchange(lambda: serve(name, cast(Model, client), [], directory, answers=client))
    metrics, order = metric_names(source), MetricOrder(source.trees)
    if late := sorted(filter(order.is_late, metrics)):
        _log.info("No global model gets %s from a train task, where the script trains first.", ", ".join(late))
    client = FlareClient(params, exchange.ask, metrics, order.is_late, source.validates, examples, settings.rounds)
    try:
        while True:
            own_modules.forget()
            _reset_process()
            run = ScriptRun(exchange, params, script.site)
            with contextlib.suppress(Interrupted):
                run.interruption.run(functools.partial(_execute, script, settings.arguments, run))
            if not (run.has_sent or run.interruption.is_requested or exchange.has_finished):
                message = f"{script.path.name} ended without calling flare.send(). It must answer each task."
                raise AlthingError(message, code="trainer.failed")
            while (task := exchange.wait()) is not None and run.has_state_for(task):
                # A new run would evaluate without that state, and overwrite what this one has saved.
                exchange.reply(task, NOT_EVALUATED)
            if task is None:
                return
            _log.info("%s has ended, and runs again for the next task.", script.path.name)
    except BaseException as error:
        exchange.abandon(error)
        raise


def _require_startable(script: Script) -> None:
    if script.path.suffix != ".py" or not script.path.is_file():
        raise _cannot_start(f"There is no Python file {script.path}.")
    if os.environ.get("WORLD_SIZE", "1") != "1":
        raise unsupported("Starting several ranks, as torchrun does,", api.ONE_PROCESS)


def _find_project(name: str, script: Script, directory: str | None) -> list[Path]:
    """Returns the folders that may define the script's job. The approved folder can be larger than the script's."""
    approved = read_approved_folder(name, directory)
    # The same folder may be reached through a link. In a container, it may not exist.
    above = [one for one in script.path.parents if approved is not None and one.resolve() == approved.resolve()]
    return [*script.roots, *above[:1]]


def _record_count() -> int | None:
    text = os.environ.get("ALTHING_RECORD_COUNT")
    if text is not None and not (text.isascii() and text.isdigit()):
        raise _cannot_start("ALTHING_RECORD_COUNT must be the number of this organization's training records.")
    return None if text is None else int(text)


def _first_model(call: ModelCall) -> ParamsLayout:
    reference = call.reference
    module, _, name = reference.partition(":")
    if not all(part.isidentifier() for part in [*module.split("."), name]):
        raise _cannot_start("--model must name a module and a class, such as model:Net.")
    try:
        build: Any = getattr(importlib.import_module(module), name, None)
    except ModuleNotFoundError as error:
        if not f"{module}.".startswith(f"{error.name}."):
            raise
        raise _cannot_start(f"--model names the module {module}, which is not in the script's folder.") from error
    if not callable(build):
        raise _cannot_start(f"--model names {name}, which is no class or function of {module}.")
    try:
        inspect.signature(build).bind(*call.arguments, **call.keywords)
    except ValueError:
        # A compiled function, such as `numpy.array`, may have no signature.
        pass
    except TypeError as error:
        message = f"{reference} needs arguments. Let --model name a function that passes them and returns the model."
        raise _cannot_start(message) from error
    return ParamsLayout(build(*call.arguments, **call.keywords))


def _execute(script: Script, arguments: Sequence[str], run: ScriptRun) -> None:
    api.begin(run)
    sys.argv = [str(script.path), *arguments]
    try:
        runpy.run_path(str(script.path), run_name="__main__")
    except SystemExit as ending:
        if ending.code not in (None, 0):
            raise
    except AttributeError as error:
        # A loop of fixed length has outlasted the job, and has used the None from `receive` as a model.
        if not (run.is_over and error.obj is None and error.name in vars(FLModel())):
            raise
        _log.info("The job has ended, so %s stops at its flare.receive().", script.path.name)


def _reset_process() -> None:
    """FLARE gives each run a new process. A seed from the first model or an earlier run must not fix the script's."""
    seed_from_system()
    # A process may choose its start method only once.
    multiprocessing.set_start_method(None, force=True)


class _OwnModules:
    """The modules that are imported from the script's folders from now on."""

    def __init__(self, roots: Sequence[Path]):
        self._roots, self._earlier = roots, set(sys.modules)

    def forget(self) -> None:
        """Makes the next run import them anew."""
        for name in list(filter(self._is_own, sys.modules.keys() - self._earlier)):
            del sys.modules[name]

    def _is_own(self, name: str) -> bool:
        """A library in a virtual environment within the folder lies deeper than its name says."""
        module = getattr(sys.modules[name], "__dict__", {})
        places = {str(root.joinpath(*name.split("."))) for root in self._roots}
        is_package = not places.isdisjoint(getattr(module.get("__spec__"), "submodule_search_locations", None) or ())
        return is_package or module.get("__file__") in {f"{place}.py" for place in places}


def _cannot_start(message: str) -> AlthingError:
    return AlthingError(message, code="trainer.cannot_start")
