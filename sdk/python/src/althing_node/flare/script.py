"""Checks a script, builds its first model, and runs it until its job has finished."""

from __future__ import annotations

import ast
import contextlib
import dataclasses
import functools
import logging
import shlex
import sys
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import cast

from ..app_process import read_record_count
from ..errors import AlthingError, printable
from ..installation import find_data_directory
from ..interruption import Interrupted
from ..trainer import Model, read_approved_folder, serve
from .client import FlareClient
from .exchange import NOT_EVALUATED, Exchange
from .execution import STAND_IN, Launch, OwnModules
from .first_model import build_first_model
from .fl_model import AlgorithmConstants
from .followers import Follower
from .job.plan import Plan, read_plan
from .job.project import defines_job, load_definition
from .job.review import Review
from .job.server import Server
from .job.steps import ServerSteps
from .job.trial import Trial
from .local_tensors import LocalTensors
from .metric_order import MetricOrder
from .metrics import metric_names
from .names import install
from .ranks import Team, become_torchrun, find_torchrun_options, join_team
from .refusal import cannot_start
from .run import ScriptRun, Site
from .source import Source
from .tensors import ParamsLayout

_log = logging.getLogger("althing_node")


@dataclass(frozen=True)
class Script:
    """What the operator has asked for."""

    path: Path
    """The training script, the Python file that defines the job, or the project's folder."""
    folder: Path
    arguments: Sequence[str]
    """For that script or job. If a script has neither these nor `model`, it gets those of the job."""
    model: str | None
    """`module:Class`, or None for the job's model."""
    site: str
    waived: Sequence[str] = ()
    """The parts of the job which the operator does without."""
    added_arguments: Sequence[str] = ()
    """These follow the training script's other arguments."""

    @property
    def roots(self) -> list[Path]:
        """The folders of its own modules."""
        return list(dict.fromkeys([self.path if self.path.is_dir() else self.path.parent, self.folder]))


def serve_script(name: str, script: Script, directory: str | None = None) -> None:
    """Runs a script as the trainer `name`, until its job has finished. If it ends earlier, it runs again.

    One that has ended after several rounds does not run again just to evaluate the final model. If its job is
    aborted or fails during a task, it is interrupted, and runs again for the next job. A script with several ranks
    runs only once. If the job's command is torchrun, this process becomes that.

    Raises:
        AlthingError: `trainer.flare_unsupported` or `trainer.cannot_start` before it attaches; `trainer.failed` if it
            ends without a result; `trainer.rank_failed`; and as :func:`althing_node.trainer.serve`.
        BaseException: whatever the script raises.
    """
    if not script.path.is_dir() and (script.path.suffix != ".py" or not script.path.is_file()):
        raise cannot_start(f"There is no Python file or folder {script.path}.")
    sys.path[:0] = map(str, [STAND_IN, *script.roots])
    install()
    with join_team(name, directory) as team:
        if team is None or team.is_leader:
            _lead(name, script, directory, team)
        elif (shared := team.share(None)) is not None:
            sys.path[:0] = shared["paths"]
            Launch(Path(shared["script"]), shared["arguments"]).run(
                Follower(script.site, shared["job"], team.announcements)
            )


def _lead(name: str, script: Script, directory: str | None, team: Team | None) -> None:
    own_modules, earlier_paths = OwnModules(), set(sys.path) - set(map(str, script.roots))
    plan, launch = _read_project(name, script, directory)
    sys.path.insert(0, str(launch.path.parent))
    # The job's definition may have added to these.
    roots = [Path(one) for one in dict.fromkeys(sys.path) if one not in earlier_paths and "site-packages" not in one]
    source = Source(launch.path, roots, _name_model_module(script, plan))
    metrics, order = metric_names(source), MetricOrder(source.trees)
    if late := sorted(filter(order.is_late, metrics)):
        _log.info(
            "In train tasks, %s is not reported for the global model, because the script computes it during or after "
            "training.",
            ", ".join(late),
        )

    examples = read_record_count()
    model = build_first_model(plan, script.model, launch, script.site)
    params = ParamsLayout(model, plan.filters.find_excluded)
    if params.first_local:
        _log.info(printable(f"These tensors stay at this organization: {', '.join(params.first_local)}"))
    steps = None
    if plan.controller is not None:
        # `lightning.patch` reads this key without the script's naming it.
        text = "\n".join([AlgorithmConstants.FEDPROX_MU, *map(ast.unparse, source.trees)])
        server = Server(plan, params, model)
        steps = ServerSteps(Trial(server, plan.rounds, sorted(metrics), text), checks_start=script.model is None)
        _log.info("Every participant runs the server steps of %s on the securely aggregated mean.", server.name)
    source.require_known_meta(
        [*(steps.meta_keys if steps else ()), *([AlgorithmConstants.FEDPROX_MU] if plan.fedprox_mu else ())]
    )

    exchange = Exchange(lambda: serve(name, cast(Model, client), [], directory, answers=client))
    client = FlareClient(params, exchange.ask, metrics, order.is_late, source.validates, examples, plan, steps)
    local = LocalTensors(params.first_local, find_data_directory(directory) / "trainers" / f"{name}.local")
    site = Site(script.site, params, plan.filters, local, None if script.model else plan.first_settings)
    try:
        if team is None or _start_ranks(team, exchange, launch, roots):
            announcements = None if team is None else team.announcements
            while _run_once(exchange, ScriptRun(exchange, site, announcements), launch, own_modules, roots):
                _log.info("%s has ended, and runs again for the next task.", launch.path.name)
    except BaseException as error:
        exchange.abandon(error)
        raise


def _start_ranks(team: Team, exchange: Exchange, launch: Launch, roots: Sequence[Path]) -> bool:
    """The script starts only with the first task, because its ranks could not wait for that in a collective."""
    task = exchange.wait()
    stated = {"script": str(launch.path), "arguments": launch.arguments, "paths": list(map(str, roots))}
    team.share(task and {**stated, "job": task.job})
    return task is not None


def _run_once(exchange: Exchange, run: ScriptRun, launch: Launch, modules: OwnModules, roots: Sequence[Path]) -> bool:
    """Returns whether another task needs a new run."""
    modules.forget(roots)
    with contextlib.suppress(Interrupted):
        run.interruption.run(functools.partial(launch.run, run))
    if not (run.has_sent or run.interruption.is_requested or exchange.has_finished):
        message = f"{launch.path.name} ended without calling flare.send(). It must answer each task."
        raise AlthingError(message, code="trainer.failed")

    has_ranks = run.announcements is not None
    if not (has_ranks and run.interruption.is_requested):
        while (task := exchange.wait()) is not None and run.has_state_for(task):
            # A new run would evaluate without that state, and overwrite what this one has saved.
            exchange.reply(task, NOT_EVALUATED)
        if task is None or not has_ranks:
            return task is not None
    # The other ranks may be inside a collective, and a process group cannot be reliably set up twice.
    message = f"{launch.path.name} has ended or lost its job, and its ranks cannot run it again. Start all ranks again."
    raise AlthingError(message, code="trainer.rank_failed")


def _read_project(name: str, script: Script, directory: str | None) -> tuple[Plan, Launch]:
    names_job = script.path.is_dir() or defines_job(script.path)
    if not names_job:
        # The script's own refusals come first, because no waiver lifts them.
        Source(script.path, script.roots).require_supported()
    review, command_line = Review(name, script.waived), sys.argv[1:]
    folders = _find_project(name, script, directory)
    # A script with --model has all that plain FedAvg needs.
    needs_job = names_job or script.model is None
    arguments = script.arguments if names_job else []
    definition = load_definition(review, script.path, folders, script.site, arguments, needs_job)
    needs_arguments = names_job or (needs_job and not script.arguments)
    plan = read_plan(review, definition, script.site, needs_arguments, needs_model=script.model is None)
    torchrun_options = find_torchrun_options(review, plan.launcher)
    review.require_waived()
    if torchrun_options is not None and not review.is_waived("command"):
        become_torchrun(torchrun_options, command_line)

    launch = _locate_script(script, plan) if names_job else Launch(script.path, _choose_arguments(script, plan))
    launch = dataclasses.replace(launch, arguments=[*launch.arguments, *script.added_arguments])
    if names_job:
        Source(launch.path, [launch.path.parent, *script.roots]).require_supported()
    _log.info(printable(f"The script is {shlex.join([str(launch.path), *launch.arguments])}"))
    _log.info("A job has %d rounds, unless it sets training.rounds.", plan.rounds)
    return plan, launch


def _find_project(name: str, script: Script, directory: str | None) -> list[Path]:
    """Returns the folders that may define the script's job. The approved folder can be larger than the script's."""
    approved = read_approved_folder(name, directory)
    # The same folder may be reached through a link. In a container, it may not exist.
    above = [one for one in script.path.parents if approved is not None and one.resolve() == approved.resolve()]
    return [*script.roots, *above[:1]]


def _locate_script(script: Script, plan: Plan) -> Launch:
    if not plan.script and plan.folder is not None:
        # A job in FLARE's attach mode leaves it to the operator to start the script.
        scripts = [file for file in plan.folder.glob("*.py") if b".receive(" in file.read_bytes()]
        if len(scripts) == 1:
            return Launch(scripts[0], [])
    if not plan.script or plan.folder is None:
        raise cannot_start(f"{script.path} has no FLARE job with a script for the Client API. Name the script itself.")
    # A job often has a path of its author's machine, or one within FLARE's workspace. Its end is still right.
    words = Path(plan.script).parts
    places = [root.joinpath(*words[start:]) for start in range(len(words)) for root in (plan.folder, script.folder)]
    found = next((path for path in places if path.is_file()), None)
    if found is None:
        raise cannot_start(
            printable(f"The job's script {plan.script} is not in {plan.folder}. Name the script itself.")
        )
    return Launch(found, plan.arguments)


def _choose_arguments(script: Script, plan: Plan) -> list[str]:
    name = script.path.name
    if plan.script is not None and Path(plan.script).name != name:
        _log.warning(
            printable(
                f"The job is for {plan.script}. Its settings also apply to {name}, but its script arguments do not."
            )
        )
    elif script.model is None:
        return list(script.arguments or plan.arguments)
    elif plan.arguments and not script.arguments:
        unused = f"With --model, {name} does not get the job's arguments: {shlex.join(plan.arguments)}"
        _log.warning(printable(f"{unused}. To use them, put them after `--`, or name the project's folder."))
    return list(script.arguments)


def _name_model_module(script: Script, plan: Plan) -> str:
    """A `LightningModule` logs its metrics there."""
    return script.model.partition(":")[0] if script.model else type(plan.model).__module__
