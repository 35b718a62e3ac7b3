"""Seeds that a script sets while it reads or computes records, which would undo the reseeding before a private request.

Each is replaced by a keyed hash. Equal seeds thus still give equal numbers, as an image and its mask need. No seed is
kept for being constant: only other records could show that it is, so one record would decide how all are computed.
"""

from __future__ import annotations

import _random
import contextlib
import ctypes
import functools
import gc
import hmac
import secrets
import sys
import threading
from collections.abc import Callable, Iterator
from typing import Any, ClassVar

import numpy
from numpy.random import MT19937, Philox, SeedSequence

from .generators import fill_twister

# NumPy takes 128 bits from the system if it is given no seed.
_SYSTEM_ENTROPY = 2**64

_thread = threading.local()
_type_modified = ctypes.PYFUNCTYPE(None, ctypes.py_object)(("PyType_Modified", ctypes.pythonapi))
_one_request = threading.RLock()


class StepSeeds:
    """The secrets that take the place of seeds in one computation."""

    active: ClassVar[StepSeeds | None] = None

    def __init__(self) -> None:
        self._key = secrets.token_bytes(32)
        self._thread = threading.get_ident()
        self._uses: list[bytes] = []
        self.has_replaced = False
        """Whether the script has set a seed."""

    @property
    def has_repeats(self) -> bool:
        """Whether a seed was set twice, so that two records may have drawn the same numbers."""
        return len(set(self._uses)) < len(self._uses)

    @contextlib.contextmanager
    def replaced(self) -> Iterator[None]:
        """Replaces the seeds of `random`, NumPy and PyTorch on all threads but those of other trainers."""
        with _one_request, contextlib.ExitStack() as undo:
            undo.callback(setattr, StepSeeds, "active", StepSeeds.active)
            StepSeeds.active = self
            for kind, name, stand_in in _stand_ins(getattr(sys.modules.get("torch"), "Generator", None)):
                undo.callback(_set_attribute, kind, name, vars(kind).get(name))
                _set_attribute(kind, name, stand_in)
            yield

    @staticmethod
    def secret_for(generator: str, seed: str, is_given: bool = True) -> bytes | None:
        """What takes the place of a seed for a kind of generator. None if this thread's seeds are to be kept."""
        seeds = StepSeeds.active
        if seeds is None or (hasattr(_thread, "is_trainer") and threading.get_ident() != seeds._thread):
            return None

        secret = hmac.digest(seeds._key, f"{generator} {seed}".encode(), "sha256")
        seeds._uses.append(secret)
        if is_given:
            seeds.has_replaced = True
        return secret


def claim_thread() -> None:
    """Says that this thread runs a trainer, and so computes nothing for other trainers in this process."""
    _thread.is_trainer = True


@functools.cache
def _stand_ins(torch_generator: Any) -> list[tuple[type, str, object]]:
    """Stand-ins for the methods in which all ways of seeding end, under whatever name the script has imported them."""
    found: list[tuple[type, str, Callable[[Any], object]]] = [
        (_random.Random, "seed", _python_seed),
        (MT19937, "_legacy_seeding", _legacy_seed),
        (SeedSequence, "generate_state", _sequence_state),
        (Philox, "capsule", _philox_capsule),
    ]
    if torch_generator is not None:
        found.append((torch_generator, "manual_seed", _torch_seed))
    return [(kind, name, wrap(getattr(kind, name))) for kind, name, wrap in found]


def _python_seed(original: Any) -> object:
    def seed(generator: Any, given: Any = None) -> None:
        number = given if isinstance(given, int) else hash(given)
        secret = None if given is None else StepSeeds.secret_for("random", hex(number))
        original(generator, given if secret is None else int.from_bytes(secret, "little"))

    return seed


def _legacy_seed(original: Any) -> object:
    """For `numpy.random.seed` and `RandomState`."""

    def seed(twister: Any, given: Any) -> None:
        secret = None if given is None else StepSeeds.secret_for("legacy", repr(numpy.ravel(given).tolist()))
        original(twister, given if secret is None else numpy.frombuffer(secret, numpy.uint32))

    return seed


def _sequence_state(original: Any) -> object:
    """For `default_rng`, the bit generators and their children."""

    def generate_state(sequence: Any, *arguments: Any, **options: Any) -> Any:
        is_given = not isinstance(sequence.entropy, int) or sequence.entropy < _SYSTEM_ENTROPY
        secret = StepSeeds.secret_for("sequence", sequence.pool.tobytes().hex(), is_given)
        used = sequence if secret is None else SeedSequence(int.from_bytes(secret, "little"))
        return original(used, *arguments, **options)

    return generate_state


def _philox_capsule(original: Any) -> object:
    """Philox also takes a `key`, without a seed sequence. A `Generator` reads its capsule before it draws."""

    def capsule(philox: Any) -> Any:
        if philox._seed_seq is None and (secret := StepSeeds.secret_for("philox", repr(philox.state))):
            state = philox.state
            state["state"]["key"] = numpy.frombuffer(secret, numpy.uint64)[:2]
            philox.state = state
        return original.__get__(philox)

    return property(capsule)


def _torch_seed(original: Any) -> object:
    def manual_seed(generator: Any, given: Any) -> Any:
        secret = StepSeeds.secret_for(f"torch {generator.device}", hex(int(given)))
        if secret is None:
            return original(generator, given)

        original(generator, int.from_bytes(secret[:8], "little"))
        fill_twister(generator, secret)
        return generator

    return manual_seed


def _set_attribute(kind: type, name: str, value: object) -> None:
    """Like `setattr`, which refuses compiled classes. None deletes the attribute.

    A subclass would miss the generators that exist already, and a profile function would slow down every call.
    """
    (attributes,) = gc.get_referents(vars(kind))
    if value is None:
        del attributes[name]
    else:
        attributes[name] = value
    _type_modified(kind)
