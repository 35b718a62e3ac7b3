"""Seeds that a script sets while it reads or computes records, which undo the reseeding before a private request.

A seed that is the same for all records may define the model, as for a fixed projection. It is kept, and records are
computed one by one, so that none has a position. Any other seed may follow a record's index or a counter. It is
replaced by a keyed hash, with a new key for each request. Equal seeds thus still give equal numbers, as an image and
its mask need.
"""

from __future__ import annotations

import contextlib
import hmac
import random
import secrets
import sys
import threading
import warnings
from collections.abc import Callable, Iterator
from types import FrameType
from typing import Any

import numpy

from .generators import find_generators, seed_generator
from .isolation import FailedRecords

TRIED_RECORDS = 8

Replace = Callable[[str], "bytes | None"]
"""From a seed as text to the secret that takes its place, or None to keep it."""

# They are compiled, so a profile function does not see their calls.
_NUMPY_SEEDING = {
    name: getattr(numpy.random, name)
    for name in ("seed", "default_rng", "RandomState", "MT19937", "PCG64", "PCG64DXSM", "Philox", "SFC64")
}
_SEED_TYPES = (int, numpy.integer, list, tuple, numpy.ndarray, numpy.random.SeedSequence)
_patching = threading.RLock()


class StepSeeds:
    """The seeds of one kind of request, found by computing a few of the first `count` records alone."""

    def __init__(self, count: int, compute: Callable[[numpy.ndarray], object]):
        tried = numpy.unique(numpy.linspace(0, count - 1, TRIED_RECORDS).astype(numpy.int64))
        # Imports and caches may seed something once.
        list(FailedRecords().bisect(tried[:1], compute))
        self._held = [one for one in find_generators() if isinstance(one, numpy.random.RandomState)]
        runs: list[set[str]] = []
        for record in tried[:, None]:
            runs.append(set())
            with _intercepting(runs[-1].add, self._held):
                list(FailedRecords().bisect(record, compute))

        seeding = [seeds for seeds in runs if seeds]
        self._has_seeds = len(seeding) > 0
        self._constant: set[str] = set.intersection(*seeding) if len(seeding) > 1 else set()
        if self._constant:
            warnings.warn(
                "The script sets a constant seed while it reads or computes a record. Private steps therefore process "
                "records one by one, which is slow, and all get the same random numbers. Seed once, before `train`.",
                stacklevel=2,
            )
        if any(seeds - self._constant for seeds in seeding):
            warnings.warn(
                "The script sets a varying seed while it reads or computes a record. Private steps replace it with a "
                "secret one. If values must follow a seed, compute them before `train`, and derive each seed from the "
                "record's own values or ID, never from its position.",
                stacklevel=2,
            )

    @property
    def needs_single_records(self) -> bool:
        return len(self._constant) > 0

    def replaced(self) -> contextlib.AbstractContextManager[None]:
        """The context of one private request. It costs nothing if the script sets no seeds."""
        key = secrets.token_bytes(32)

        def replace(seed: str) -> bytes | None:
            return None if seed in self._constant else hmac.digest(key, seed.encode(), "sha256")

        return _intercepting(replace, self._held) if self._has_seeds else contextlib.nullcontext()


@contextlib.contextmanager
def _intercepting(replace: Replace, held: list[Any]) -> Iterator[None]:
    """Passes to `replace` each seed that this thread gives to `random`, NumPy, PyTorch or a `held` `RandomState`."""
    torch_generator = getattr(sys.modules.get("torch"), "Generator", ())

    def on_event(frame: FrameType, event: str, function: Any) -> None:
        if event == "c_return" and function.__name__ == "manual_seed":
            if isinstance(generator := function.__self__, torch_generator):
                reseed(generator, generator.initial_seed())
        elif event == "call" and frame.f_code is random.Random.seed.__code__:
            given.append(frame.f_locals["a"])
        elif event == "return" and frame.f_code is random.Random.seed.__code__:
            reseed(frame.f_locals["self"], given.pop())

    def reseed(generator: Any, seed: object) -> None:
        if seed is not None and (secret := replace(repr(seed))):
            seed_generator(generator, secret)

    given: list[object] = []
    with _intercepting_numpy(replace, held):
        before = sys.getprofile()
        sys.setprofile(on_event)
        try:
            yield
        finally:
            # Before Python 3.12, cProfile installs an object that cannot be called.
            before.enable() if hasattr(before, "enable") else sys.setprofile(before)  # type: ignore[union-attr]


@contextlib.contextmanager
def _intercepting_numpy(replace: Replace, held: list[Any]) -> Iterator[None]:
    """Puts stand-ins in `numpy.random`, and in each module that has imported one of its functions."""
    thread = threading.get_ident()

    def seed_for(seed: Any) -> Any:
        if threading.get_ident() != thread or not isinstance(seed, _SEED_TYPES):
            return seed
        secret = replace(repr(seed))
        return seed if secret is None else numpy.frombuffer(secret, numpy.uint32)

    def watch(one: Any) -> Any:
        if isinstance(one, _NUMPY_SEEDING["RandomState"]) and type(one._bit_generator) is _NUMPY_SEEDING["MT19937"]:
            undo.callback(_replace_twister, one, one._bit_generator)
            _replace_twister(one, watched(0))
        return one

    with _patching, contextlib.ExitStack() as undo:
        watched = _watched_twister(seed_for)
        for one in held:
            watch(one)
        stand_ins = {name: _stand_in(original, seed_for, watch) for name, original in _NUMPY_SEEDING.items()}
        # NumPy's compiled modules look their own classes up by name.
        modules = [one for name, one in list(sys.modules.items()) if not name.startswith("numpy.random.")]
        spaces = [vars(one) for one in modules if type(one) is type(sys)]
        places = [(space, name) for space in spaces for name in stand_ins if space.get(name) is _NUMPY_SEEDING[name]]
        for space, name in places:
            space[name] = stand_ins[name]
        try:
            yield
        finally:
            for space, name in places:
                space[name] = _NUMPY_SEEDING[name]


def _watched_twister(seed_for: Callable[[Any], Any]) -> Any:
    """`RandomState.seed` is compiled and cannot be replaced, but it calls this method of its bit generator."""
    original: Any = _NUMPY_SEEDING["MT19937"]

    def seed(twister: Any, given: Any) -> None:
        original._legacy_seeding(twister, seed_for(given))

    # A saved state names its class.
    return type("MT19937", (original,), {"_legacy_seeding": seed})


def _replace_twister(generator: Any, twister: Any) -> None:
    """Gives a `RandomState` another bit generator, in the same state."""
    state = generator.get_state(legacy=False)
    _NUMPY_SEEDING["RandomState"].__init__(generator, twister)
    generator.set_state(state)


def _stand_in(original: Any, seed_for: Callable[[Any], Any], watch: Callable[[Any], Any]) -> Any:
    def call(seed: Any = None, *more: Any, **options: Any) -> Any:
        # Philox also takes its state as a key.
        if (key := seed_for(options.get("key"))) is not options.get("key"):
            options["key"] = key.view(numpy.uint64)[:2]
        created = original(seed_for(seed), *more, **options)
        return watch(created) if seed is None else created

    class LikeOriginal(type):
        def __call__(cls, *arguments: Any, **options: Any) -> Any:
            return call(*arguments, **options)

        def __instancecheck__(cls, one: object) -> bool:
            return isinstance(one, original)

    return LikeOriginal(original.__name__, (original,), {}) if isinstance(original, type) else call
