"""What a project states before any job, and how it starts one."""

from __future__ import annotations

import copy
import logging
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any

import numpy

from ..answers import Facts
from ..apps import MAX_METRICS, metrics_section
from .arrays import ArrayLayout
from .configs import Config, checked, typed_like
from .loops import EVALUATE, TRAIN, Exchange, Reply, Server, Setting
from .refusals import unsupported
from .round_configs import HASH_KEY, require_same_configs
from .sessions import Parts, Session, SteppingSession, WatchingSession
from .site import Site
from .strategies import adopt_initial, job_sections, server_step
from .verdict import Plan, Verdict, judge, plan_rounds

_log = logging.getLogger("althing_node")


@dataclass
class Job:
    """One job's use of a project. `require_config` refuses a request whose configuration is not the planned one."""

    server: Server
    session: Session
    ask_client: Callable[[Exchange], Reply]
    require_config: Callable[[Facts], None]


class Offer:
    """A project whose strategy has passed its trial.

    Args:
        server_for: returns the server under a job's run configuration, with a new strategy if that is asked for.
        must_step: has the strategy take the step even if the node could.

    Attributes:
        agreed: what must be equal at all organizations, besides the arrays' names, shapes and types.
        configs: the job's `model.flower`, as this process would submit it.
        job: the sections that follow from the strategy.

    Raises:
        AlthingError: `trainer.flower_unsupported`.
    """

    def __init__(
        self,
        server: Server,
        site: Site,
        run_config: Config,
        server_for: Callable[[Config, bool], Server],
        must_step: bool,
    ):
        self._server, self._site, self._run_config, self._server_for = server, site, run_config, server_for
        self._is_used = False
        self.can_evaluate = server.can_evaluate(site)
        self.initial = server.read_initial(site, run_config)
        self.layout, self.agreed = ArrayLayout(self.initial), server.list_agreed()
        self.metrics = server.probe_metrics(site)

        self._setting = Setting(self.initial, server.rounds, server.read_configs())
        self._verdict = verdict = judge(server, self.initial, self._setting, self.metrics, must_step)
        plan = verdict.plan
        self.can_evaluate &= any(kind == EVALUATE for kind, _ in plan)
        self.configs = {"runConfig": checked(run_config)}
        for kind in (TRAIN, EVALUATE)[: 1 + self.can_evaluate]:
            self.configs[f"{kind}Config"] = server.state_config(kind, _list_configs(plan, kind, server.rounds))

        memory = None if verdict.memory is None else verdict.memory.size
        self.job = job_sections(server.strategy, server.rounds, server.timeout_seconds, memory)
        if names := self._name_metrics():
            self.job["training"]["metrics"] = metrics_section(names[:MAX_METRICS])
        _explain(server, verdict)

    def begin(self, request: Facts, parameters: numpy.ndarray) -> Job:
        """Starts a job with its first request to this process."""
        if request["runConfig"].keys() != self._run_config.keys():
            raise unsupported(
                "A run configuration whose keys differ from this project's", "Submit the job from this project."
            )
        is_first = len(request["log"]) < 2 if "serverStep" in request else _is_first_request(request)
        run_config = typed_like(request["runConfig"], self._run_config)
        initial = self.layout.unflatten(parameters) if is_first else None
        return self._begin(run_config, request, initial)

    def begin_late(self) -> Job:
        """Starts a job that has ended before this process got a request."""
        training = self.job["training"]
        step = {"serverStep": training["serverStep"]} if "serverStep" in training else {}
        return self._begin(self._run_config, {"rounds": training["rounds"], **step}, None)

    def _begin(self, run_config: Config, request: Facts, initial: Any) -> Job:
        server = self._choose_server(run_config)
        is_rebuilt = server is not self._server
        own_initial = server.read_initial(self._site, run_config) if is_rebuilt else self.initial
        if server.is_stock:
            server = copy.copy(server)
            server.strategy = copy.copy(server.strategy)

        own_configs = server.read_configs()
        configs = {kind: _read_job_config(request, kind, own) for kind, own in own_configs.items()}
        setting = Setting(own_initial, request["rounds"], configs)
        verdict = self._judge_for_job(server, setting, request.get("serverStep"), run_config)
        parts = Parts(
            server, replace(setting, initial=initial or own_initial), bool(initial), verdict, self.metrics, self.layout
        )
        context = self._site.new_context(run_config)

        def ask_client(exchange: Exchange) -> Reply:
            return server.ask_client(self._site, context, exchange, verdict.flags)

        plan = verdict.plan
        if verdict is self._verdict and (is_rebuilt or configs != self._setting.configs):
            plan = plan_rounds(server, own_initial, setting, self.metrics)
        # The job's hash is that of the project's own number of rounds.
        planned = plan
        if setting.rounds != server.rounds:
            planned = plan_rounds(server, own_initial, replace(setting, rounds=server.rounds), self.metrics)
        session: Session
        if verdict.memory is not None:
            session = SteppingSession(parts)
        else:
            session = WatchingSession(parts, plan, _read_proximal(server, request))
        adopt_initial(server.strategy, own_initial, parts.setting.initial)
        return Job(server, session, ask_client, _check_once(server, planned))

    def _choose_server(self, run_config: Config) -> Server:
        """A strategy of the project's own may have state, so it serves one job."""
        if self._server.follows_job:
            return self._server
        server = self._server_for(run_config, self._is_used)
        self._is_used |= server is self._server and not server.is_stock
        return server

    def _judge_for_job(self, server: Server, setting: Setting, step: Any, run_config: Config) -> Verdict:
        verdict = self._verdict
        is_tried = (server.follows_job or run_config == self._run_config) and setting.rounds == self._setting.rounds
        if not is_tried or (step is not None and verdict.memory is None):
            verdict = judge(server, setting.initial, setting, self.metrics, step is not None)
        if (verdict.memory and verdict.memory.size) != (step and step["memory"]):
            raise unsupported(
                f"The strategy {type(server.strategy).__name__}, whose server step here differs from the one that the "
                "job expects,",
                "Use the submitter's version of flwr and the same --server-step setting. Set the number of rounds in "
                "the project.",
            )
        return verdict

    def _name_metrics(self) -> list[str]:
        """Returns the job's metrics by importance. A subclass also gets those that it reads itself."""
        server, metrics = self._server, self.metrics
        kinds = (EVALUATE, TRAIN)[not self.can_evaluate and metrics.loss_name is not None :]
        for kind in kinds:
            if server.overrides(server.AGGREGATIONS[kind]) or not server.has_known_base:
                metrics.add_keys(kind, self._verdict.read.get(kind, ()))
        if metrics.loss_name is None:
            # In the Message API, Flower's own function averages every metric.
            plain = {
                key
                for kind in kinds
                for key in metrics.keys[kind]
                if not metrics.own_names.keys() & metrics.means[kind].keys()
            }
            return sorted(plain | {name for kind in kinds for name in metrics.means[kind]})
        named = [name for kind in kinds for name in metrics_section(metrics.means[kind])]
        return [metrics.loss_name] * self.can_evaluate + named


def _is_first_request(request: Facts) -> bool:
    return bool(request["kind"] == TRAIN and request["config"]["server-round"] == 1)


def _list_configs(plan: Plan, kind: str, rounds: int) -> list[Config]:
    return [plan[kind, number].config if (kind, number) in plan else {} for number in range(1, rounds + 1)]


def _read_job_config(request: Facts, kind: str, own: Config) -> Config:
    """Returns the submitter's `train_config` or `evaluate_config`, in the Message API."""
    stated = request.get("configs", {}).get(f"{kind}Config")
    return own if stated is None else typed_like({key: one for key, one in stated.items() if key != HASH_KEY}, own)


def _read_proximal(server: Server, request: Facts) -> Config:
    """Returns the configuration for a proximal weight by which the job file has replaced the strategy's."""
    own = server_step(server.strategy).get("proximalWeight", 0)
    weight = request.get("proximalWeight", request.get("config", {}).get("proximal-mu", own))
    return {} if weight == own else {server.PROXIMAL_KEY: float(weight)}


def _check_once(server: Server, plan: Plan) -> Callable[[Facts], None]:
    unchecked = {TRAIN, EVALUATE}

    def require_config(request: Facts) -> None:
        kind = TRAIN if request["kind"] == TRAIN else EVALUATE
        if kind in unchecked and request.get("evaluates", True):
            configs = _list_configs(plan, kind, server.rounds)
            require_same_configs(kind, configs, lambda own: server.state_config(kind, own), request["config"])
            unchecked.remove(kind)

    return require_config


def _explain(server: Server, verdict: Verdict) -> None:
    name = type(server.strategy).__name__
    if verdict.memory is not None:
        kept = ", ".join(verdict.memory.outlines) or "nothing"
        _log.info(
            "%s runs its server step at each organization, in a second round of the job. Shared state: %s.", name, kept
        )
    if verdict.is_sealed:
        _log.warning(
            "%s could not complete its trial run, so only Flower's own aggregation may read the replies.", name
        )
    if server.overrides(*server.AGGREGATIONS.values()):
        _log.info(
            "%s gets %d reply(s) with the means. In its own logs, only means weighted by the number of examples "
            "match Flower's. Counts, sums and spreads over clients do not.",
            name,
            verdict.copies,
        )
    for kind, names in verdict.unreliable.items():
        if names:
            listed = ", ".join(sorted(names))
            _log.warning("The %s results lack %s, which the strategy cannot compute from means.", kind, listed)
