"""Judges server code by what it does with invented results. The methods here change its state and may write files."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

import numpy

from ...dry_run import keep_alive
from ...server_memory import Memory, Outline, fingerprint, split_value
from ..refusal import unsupported
from ..tensors import Vector
from .invention import EXTREME, SPARSE, USUAL, Scenario
from .server import META_PREFIX, Server

# With 21 results, trimming 5% at each end removes one. Fewer copies of a large model fit in memory.
_SITES, _SITES_IF_LARGE, _LARGE_PARAMETERS = 21, 5, 2**22
# The search for state follows as many rounds as have this many parameters in all.
_FOLLOWED_VALUES, _MIN_FOLLOWED, _MAX_FOLLOWED = 2**28, 3, 100
# The metrics in the first and the last of those rounds. For any metric, one course improves and the other worsens.
_COURSES = ((0.02, 0.98), (0.98, 0.02))
_SAMPLED_VALUES = 2**14
# Relative to the largest change of the model, and to its values.
_STEP_TOLERANCE, _MODEL_TOLERANCE = 1e-3, 1e-6

State = dict[str, tuple[Outline, list[Any]]]


@dataclass(frozen=True)
class _Outcome:
    """What a step leaves to the next round. It has a sample of the model before and after the step."""

    before: Vector
    after: Vector
    meta: Mapping[str, Any]
    has_ended: bool

    def matches(self, other: _Outcome) -> bool:
        is_alike = self.has_ended == other.has_ended and _are_alike(self.meta, other.meta)
        return is_alike and _are_close(self.after, other.after, self.before)


@dataclass(frozen=True)
class _Restart:
    """The state from which a restart is tested, and the results that an uninterrupted run gives from that state."""

    course: tuple[float, float]
    round: int
    parameters: Vector
    values: dict[str, Vector]
    meta: Mapping[str, Any]
    outcomes: list[_Outcome]


@dataclass(frozen=True)
class Trial:
    """Runs a server's code for a job with this many rounds.

    Attributes:
        metrics: the names that the script reports.
        script_text: the script's source. A key of `meta` that it does not mention cannot change the training.
    """

    server: Server
    rounds: int
    metrics: Sequence[str]
    script_text: str

    def require_mean_only(self, round: int, parameters: Vector, memory: Vector | None, is_thorough: bool) -> Vector:
        """Compares a round's step from several results with that from their weighted mean, and returns its model.

        Raises:
            AlthingError: `trainer.flare_unsupported` if they differ.
        """
        attributes = self.server.copy_attributes()

        def compare(scenario: Scenario) -> tuple[bool, Vector]:
            seen = []
            for is_mean in (False, True):
                self.server.restore_attributes(attributes)
                self._begin(round, parameters, memory, is_mean)
                model, outcome = self._step(parameters, scenario, is_mean)
                seen.append((outcome, self.server.read_memory()))
            (many, many_memory), (one, one_memory) = seen
            return many.matches(one) and _are_close(many_memory, one_memory), model

        is_same = True
        if is_thorough:
            with contextlib.suppress(Exception):
                is_same = compare(EXTREME)[0]
            is_same &= compare(SPARSE)[0]
        is_usual_same, model = compare(USUAL)
        if not (is_same and is_usual_same):
            raise unsupported(
                f"{self.server.name}, which needs individual updates in round {round},",
                "The model that it computes from several results differs from the one that it computes from their "
                "mean, weighted by their steps. Only that mean is available here.",
            )
        return model

    def require_last_model(self) -> None:
        """Raises `trainer.flare_unsupported` if the result of the last step stays in a variable of the code."""
        server, trial = self.server, replace(self, rounds=2)
        server.restore_attributes(server.first_attributes)
        trial._begin(0, server.layout.initial, None)
        parameters, first = trial._step(server.layout.initial, USUAL)
        if first.has_ended:
            return
        model, last = trial._step(parameters, USUAL)
        if last.has_ended and not server.has_named_model and numpy.array_equal(model, parameters):
            raise unsupported(
                f"{server.name}, which does not pass its last model to save_model,",
                "The last round would be lost. Call self.save_model(model) after each round.",
            )

    def find_memory(self) -> Memory:
        """Returns the state with which a new run continues as the old one would have.

        Raises:
            AlthingError: `trainer.flare_unsupported` if there is none.
        """
        # The state of FLARE's own code shows within the first rounds, whatever the metrics.
        is_own = self.server.is_own
        affordable = min(self.rounds - 1, _MAX_FOLLOWED, _FOLLOWED_VALUES // len(self.server.layout.initial))
        followed = max(_MIN_FOLLOWED, affordable if is_own else 0)
        trial = replace(self, rounds=max(self.rounds, followed + 1))
        settings = trial._list_settings() if is_own else set()
        restarts, changed = trial._follow(_COURSES if is_own else _COURSES[:1], followed, settings)
        for key in self._list_unsteady() if is_own and changed else ():
            changed.pop(key, None)

        for memory in (Memory({key: changed[key] for key in settings & changed.keys()}), Memory(changed)):
            self.server.memory = memory
            if all(trial._continues_alike(restart, followed) for restart in restarts):
                return memory
        raise unsupported(
            f"{self.server.name}, whose step a restarted process could not repeat,",
            "It must use no random numbers, begin at start_round, and keep its state in attributes whose size is "
            "final after the first round.",
        )

    def _list_settings(self) -> set[str]:
        """Returns the state that holds a number of the first `meta`. A schedule may change it after the trial's end."""
        server = self.server
        server.restore_attributes(server.first_attributes)
        self._begin(0, server.layout.initial, None)
        state = server.read_state()
        numbers = {key: state[key] for key in self._read_state() if type(state[key]) in (int, float)}
        sent = {value for key, value in numbers.items() if key.startswith(META_PREFIX)}
        return {key for key, value in numbers.items() if value in sent}

    def _follow(
        self, courses: Sequence[tuple[float, float]], followed: int, settings: set[str]
    ) -> tuple[list[_Restart], dict[str, Outline]]:
        """Returns where to try restarts, and the outlines of `settings` and of the state that changes."""
        server, restarts = self.server, list[_Restart]()
        forms: list[dict[str, object]] = []
        changed: dict[str, Outline] = {}
        for course in courses:
            server.restore_attributes(server.first_attributes)
            self._begin(0, server.layout.initial, None)
            first = {key: fingerprint(*split) for key, split in self._read_state().items() if key not in settings}
            for round, parameters, outcome in self._play(course, 0, server.layout.initial, followed):
                for restart in restarts:
                    if restart.course == course:
                        restart.outcomes.append(outcome)
                state = self._read_state()
                forms.append({key: outline.shapes or outline.pickled for key, (outline, _) in state.items()})
                changed |= {key: split[0] for key, split in state.items() if fingerprint(*split) != first.get(key)}
                if round in (1, followed - 1):
                    values = {key: _join(state[key][1]) for key in state}
                    restarts.append(_Restart(course, round, parameters, values, self._read_meta(), []))
        # A list that grows with each round is a record, which the restarts show to be unneeded.
        kept = [key for key in changed if all(key in one and one[key] == forms[0][key] for one in forms)]
        return restarts, {key: changed[key] for key in kept}

    def _list_unsteady(self) -> list[str]:
        """Returns the attributes that differ between equivalent runs, such as a timestamp or a count of sites."""
        server, parameters, states = self.server, self.server.layout.initial, []
        for is_mean in (False, True, True):
            server.restore_attributes(server.first_attributes)
            self._begin(0, parameters, None, is_mean)
            self._step(parameters, USUAL, is_mean)
            states.append({key: _join(arrays) for key, (_, arrays) in self._read_state().items()})
        many, one, again = states
        return [
            key
            for key in many.keys() & one.keys() & again.keys()
            if one[key].tobytes() != again[key].tobytes() or not _are_close(many[key], one[key])
        ]

    def _continues_alike(self, restart: _Restart, followed: int) -> bool:
        server = self.server
        server.restore_attributes(server.first_attributes)
        self._begin(restart.round, restart.parameters, _join([restart.values[key] for key in server.memory.outlines]))
        if server.sent is None or not _are_alike(restart.meta, self._read_meta()):
            return False
        resumed = self._play(restart.course, restart.round, restart.parameters, followed)
        return all(wanted.matches(found) for wanted, (_, _, found) in zip(restart.outcomes, resumed, strict=True))

    def _play(
        self, course: tuple[float, float], first: int, parameters: Vector, followed: int
    ) -> Iterator[tuple[int, Vector, _Outcome]]:
        """After each step, yields the next round and its model. Code that stops early begins again."""
        levels = numpy.linspace(*course, followed).tolist()
        for round in range(first, followed):
            parameters, outcome = self._step(parameters, replace(USUAL, metrics=(levels[round], levels[round])))
            if outcome.has_ended:
                self._begin(round + 1, parameters, None)
            yield round + 1, parameters, outcome

    def _begin(self, round: int, parameters: Vector, memory: Vector | None, is_mean: bool = True) -> None:
        """Starts a trial round. One invented site has this organization's name, in case the code weights by name."""
        numbered = [f"site-{number + 1}" for number in range(self._count_sites())]
        sites = numbered[:1] if is_mean else list(dict.fromkeys([self.server.own_site, *numbered]))[: len(numbered)]
        self.server.sites = sites
        self.server.begin(round, self.rounds, parameters, memory)

    def _count_sites(self) -> int:
        return _SITES if len(self.server.layout.initial) <= _LARGE_PARAMETERS else _SITES_IF_LARGE

    def _step(self, parameters: Vector, scenario: Scenario, is_mean: bool = True) -> tuple[Vector, _Outcome]:
        server = self.server
        # Only the project's own code is tried in a dry run.
        if server.is_own:
            keep_alive()
        model = server.step(
            parameters, scenario.invent_results(server, parameters, self.metrics, self._count_sites(), is_mean)
        )
        before, after = (self._take_sample(one) for one in (parameters, model))
        return model, _Outcome(before, after, self._read_meta(), server.sent is None)

    def _take_sample(self, model: Vector) -> Vector:
        """An odd stride reaches the values at both even and odd places."""
        arrays = self.server.layout.split(model).values()
        return _join([one.ravel()[:: (one.size * len(arrays) // _SAMPLED_VALUES) | 1] for one in arrays])

    def _read_meta(self) -> dict[str, Any]:
        """Returns what the script may read of it."""
        return {key: _copy_plain(value) for key, value in self.server.read_meta().items() if key in self.script_text}

    def _read_state(self) -> State:
        splits = {
            key: split_value(value)
            for key, value in self.server.read_state().items()
            if not key.startswith(META_PREFIX) or key.removeprefix(META_PREFIX) in self.script_text
        }
        return {key: split for key, split in splits.items() if split is not None}


def _are_close(one: Vector, other: Vector, start: Any = 0) -> bool:
    if one.shape != other.shape:
        return False
    change = numpy.abs(numpy.nan_to_num(one - start, posinf=0, neginf=0)).max(initial=0)
    return bool(numpy.allclose(one, other, _MODEL_TOLERANCE, _STEP_TOLERANCE * change, equal_nan=True))


def _copy_plain(value: Any) -> Any:
    """Returns a value as nested dictionaries of texts and float32 arrays."""
    if isinstance(value, Mapping | list | tuple):
        items = value.items() if isinstance(value, Mapping) else enumerate(value)
        return {key: _copy_plain(one) for key, one in items}
    if isinstance(value, str):
        return value
    if isinstance(value, int | float):
        return _join([value])
    _, arrays = split_value(value) or (None, [])
    return _join(arrays)


def _are_alike(one: Any, other: Any) -> bool:
    """Compares two results of `_copy_plain`."""
    if type(one) is not type(other):
        return False
    if isinstance(one, dict):
        return one.keys() == other.keys() and all(_are_alike(value, other[key]) for key, value in one.items())
    return bool(one == other) if isinstance(one, str) else _are_close(one, other)


def _join(arrays: Sequence[Any]) -> Vector:
    return numpy.concatenate([numpy.zeros(0), *map(numpy.ravel, arrays)], dtype=numpy.float32)
