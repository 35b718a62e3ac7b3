"""Answers the node's requests with a Flower client, and passes each round on to the server's code."""

from __future__ import annotations

import json
import math
from dataclasses import replace
from typing import Any

import numpy

from ..answers import Answers, Arrays, Facts
from ..apps import LastRound, MetricFilter
from ..trainer import digest
from .loops import EVALUATE, TRAIN, Ending, Exchange
from .offers import Job, Offer
from .sessions import SteppingSession
from .sides import Sides


class FlowerClient(Answers):
    """A project as both the model and the answers of :func:`althing_node.trainer.serve`."""

    def __init__(self, offer: Offer, sides: Sides):
        self._offer, self._sides = offer, sides
        self._parameters = offer.layout.flatten(offer.initial).astype(numpy.float32)
        self._jobs: dict[str, Job] = {}
        self._last_job = ""
        self._filter = MetricFilter()
        self._last_round = LastRound()
        self._finished: Facts = {}
        self._ending: Ending | None = None
        # The names in each of this process's replies, by its kind and round.
        self._names: dict[tuple[str, int], set[str]] = {}

        self.layout = list(offer.layout.shapes.items())
        self.base = digest(json.dumps([*offer.agreed, *map(str, offer.layout.types.values())]).encode()).hex()
        self.flower = {"configs": offer.configs, "job": offer.job}

    def read(self) -> numpy.ndarray:
        return self._parameters

    def try_out(self, records: int) -> None:
        """The app runs only for a job."""

    def answer(self, facts: Facts, arrays: Arrays) -> tuple[Facts, Arrays]:
        # `Site` changes sides for the client's own part.
        with self._sides.as_server():
            if facts["kind"] == "finished":
                self._parameters, self._finished = arrays["parameters"], facts
                self._last_job = facts.get("job", self._last_job)
                self._ending = self._finish()
                return {}, {}
            if facts["kind"] == TRAIN:
                return self._last_round.train_once(facts, arrays["parameters"], lambda: self._answer(facts, arrays))
            return self._answer(facts, arrays)

    def read_ending(self) -> Ending:
        """Returns the finished job's `Result` or `History`."""
        with self._sides.as_server():
            return self._ending or self._finish()

    def _answer(self, facts: Facts, arrays: Arrays) -> tuple[Facts, Arrays]:
        """Each job has its own state."""
        self._last_job = facts["job"]
        if facts["job"] not in self._jobs:
            self._jobs[facts["job"]] = self._offer.begin(facts, arrays["parameters"])
        job = self._jobs[facts["job"]]
        job.require_config(facts)

        session = job.session
        exchange = session.find_exchange(facts, arrays)
        said, answered = ({"weight": 0}, {}) if exchange is None else self._ask_client(job, exchange, facts)
        if isinstance(session, SteppingSession):
            if facts["kind"] == "step":
                return said, session.read_step(arrays["parameters"])
            if facts["kind"] == TRAIN and exchange is None:
                return {"idle": True, "stops": session.has_ended}, {}
        return said, answered

    def _ask_client(self, job: Job, exchange: Exchange, facts: Facts) -> tuple[Facts, Arrays]:
        if exchange.kind == EVALUATE and not self._offer.can_evaluate:
            return {"weight": 0}, {}
        reply, metrics = job.ask_client(exchange), self._offer.metrics
        terms = metrics.rename(exchange.kind, reply.metrics)
        if exchange.kind == EVALUATE and metrics.loss_name is not None and reply.weight > 0:
            terms[metrics.loss_name] = reply.loss
        self._names[exchange.kind, exchange.number] = set(terms)

        said = {"weight": reply.weight, **self._filter.select(terms, facts["metrics"])}
        # The node applies the charter's minimum to the examples, whatever the strategy weights by.
        if isinstance(reply.examples, (int, float)) and math.isfinite(reply.examples):
            said["examples"] = reply.examples
        if reply.arrays is None:
            return said, {}
        layout = self._offer.layout
        return said, {"values": layout.flatten(reply.arrays) - layout.flatten(exchange.read_arrays())}

    def _finish(self) -> Ending:
        job = self._jobs.get(self._last_job) or self._offer.begin_late()
        ending, answered = job.session.finish(self._finished, self._parameters)

        missed: dict[tuple[str, int], dict[str, Any]] = {}
        for node_round, means in [] if isinstance(job.session, SteppingSession) else self._finished.get("history", []):
            for name, value in means.items():
                if (key := self._find_exchange(name, node_round)) and key not in answered:
                    missed.setdefault(key, {})[self._offer.metrics.own_names.get(name, name)] = float(value)
        model = self._offer.layout.unflatten(self._parameters)
        return replace(ending, result=job.server.complete(ending, model, missed))

    def _find_exchange(self, name: str, node_round: int) -> tuple[str, int] | None:
        """Returns the exchange that a mean is from. A round of the node evaluates the model that it starts from."""
        metrics = self._offer.metrics
        for kind, number in ((EVALUATE, node_round), (TRAIN, node_round + 1)):
            seen = (names for (other, _), names in self._names.items() if other == kind)
            is_own = name in metrics.means[kind] or (kind == EVALUATE and name == metrics.loss_name)
            if number > 0 and (is_own or any(name in names for names in seen)):
                return kind, number
        return None
