"""Runs a Flower project at several members, each in a process of its own, with a stand-in for their nodes."""

import contextlib
import importlib
import multiprocessing
import os
import traceback
from pathlib import Path

import numpy
from althing_node.flower import server
from althing_node.flower.strategies import compute_node_step

_FORK = multiprocessing.get_context("fork")

# Each member would otherwise load these anew.
for _name in ("client.mod", "server.workflow", "serverapp.strategy", "compat.client.app", "compat.server.app"):
    with contextlib.suppress(ImportError):
        importlib.import_module(f"flwr.{_name}")
with server.replaced({}):
    pass


class MemberError(Exception):
    pass


class Member:
    def __init__(self, folder, directory, node_config, overrides, **options):
        self._arguments = folder, directory, node_config, overrides, options
        self.start()

    def start(self):
        self._pipe, other = _FORK.Pipe()
        self._process = _FORK.Process(target=self._run, args=(other, *self._arguments))
        self._process.start()
        other.close()
        self.stated, self.initial = self.receive()

    @staticmethod
    def _run(pipe, folder, directory, node_config, overrides, options):
        def serve(_name, model, *_, **__):
            pipe.send((model.flower, model.read()))
            while True:
                facts, arrays = pipe.recv()
                answer = model.answer(facts, arrays)
                if facts["kind"] == "finished":
                    return
                pipe.send(answer)

        os.chdir(directory)
        server.serve = serve
        try:
            server.run_app("app", Path(folder), node_config, overrides, **options)
            pipe.send(None)
        except BaseException:
            pipe.send(MemberError(traceback.format_exc()))

    def ask(self, facts, arrays):
        self._pipe.send((facts, arrays))
        return self.receive()

    def receive(self):
        if isinstance(message := self._pipe.recv(), MemberError):
            raise message
        return message

    def stop(self):
        self._process.kill()
        self._process.join()


class Job:
    """The first member's job, as loopRound.ts and serverStep.ts compute it.

    Args:
        absent: the pairs of a round of the job, from 0, and a member that misses it.
        restarts: likewise, for a member whose process is replaced before the round.
    """

    def __init__(self, members, absent=(), restarts=()):
        self.members, self._absent, self._restarts = members, absent, restarts
        self.configs, self.training = members[0].stated["configs"], members[0].stated["job"]["training"]
        self.step = self.training.get("serverStep")
        self.arrays = {"parameters": members[0].initial}
        self.log, self.history = [], []

    def run(self):
        """Returns the last model."""
        rounds = self.training["rounds"] * (2 if self.step else 1)
        moments, outcome = numpy.zeros((2, len(self.arrays["parameters"]))), {"trainedRounds": rounds}
        for at in range(rounds):
            if self.step and at % 2:
                self._take_step(at, evaluates=at < rounds - 1 and "evaluateConfig" in self.configs)
                continue
            evaluated = [] if self.step else self._evaluate(at, at)
            trained = self._ask(at, "train", len(self.log) // 2 + 1 if self.step else at + 1)
            if any(facts.get("stops") for facts, _ in trained):
                break
            weight = sum(facts.get("weight", 0) for facts, _ in trained)
            update = sum(facts["weight"] / weight * arrays["values"] for facts, arrays in trained if arrays)
            self._note(at, weight, trained, evaluated)
            if self.step:
                self.arrays["update"] = numpy.float32(update)
            else:
                self.arrays["parameters"] = self.arrays["parameters"] + compute_node_step(
                    self.training, at + 1, update, moments
                ).astype(numpy.float32)
        else:
            means = _average(self._evaluate(rounds, self.training["rounds"]), False)
            self.history.append([rounds, {name: one["value"] for name, one in means.items()}])
            outcome |= {"evaluatedWeight": max(one["weight"] for one in means.values())} if means else {}

        for member in self.members:
            facts = {"kind": "finished", "job": "a", "history": self.history, "log": self.log, **outcome}
            member.ask(facts, {"parameters": self.arrays["parameters"]})
        return self.arrays["parameters"]

    def _take_step(self, at, evaluates):
        answers = self._ask(at, "step", at // 2 + 1, evaluates=evaluates)
        for name, key in (("parameters", "values"), ("memory", "memory")):
            self.arrays[name] = numpy.float32(answers[0][1][key])
            if not all(numpy.allclose(one[key], self.arrays[name], 1e-6, 1e-12) for _, one in answers):
                raise MemberError(f"The members' {name} differ.")
        self.arrays.pop("update")
        self._note(at, 0, [], answers)

    def _evaluate(self, at, number):
        return self._ask(at, "evaluate", number) if number > 0 and "evaluateConfig" in self.configs else []

    def _ask(self, at, kind, number, **more):
        config = self.configs.get("trainConfig" if kind == "train" else "evaluateConfig", {})
        facts = {
            **{"kind": kind, "job": "a", "rounds": self.training["rounds"], "log": self.log, **more},
            **{"runConfig": self.configs["runConfig"], "configs": self.configs},
            "config": {**config, "server-round": number},
            "metrics": [{"name": name, "low": -1e300, "high": 1e300} for name in self.training.get("metrics", {})],
            **({"serverStep": self.step} if self.step else {}),
        }
        for place, member in enumerate(self.members):
            if (at, place) in self._restarts and kind != "evaluate":
                member.stop()
                member.start()
        present = [one for place, one in enumerate(self.members) if (at, place) not in self._absent]
        return [member.ask(facts, self.arrays) for member in present]

    def _note(self, at, weight, trained, evaluated):
        means = _average(trained, True) | _average(evaluated, False)
        entry = {"round": at, "weight": weight, "means": list(means.values())}
        self.log = [*self.log, entry] if self.step else [entry]
        self.history.append([at, {name: one["value"] for name, one in means.items()}])


def _average(answers, is_from_training):
    means = {}
    for key in {key for facts, _ in answers for key in facts if key.startswith("metric:")}:
        values, weights = zip(*((facts[key], facts["weight"]) for facts, _ in answers if key in facts), strict=True)
        name, value = key.removeprefix("metric:"), float(numpy.average(values, weights=weights))
        means[name] = {"name": name, "value": value, "weight": sum(weights), "isFromTraining": is_from_training}
    return means
