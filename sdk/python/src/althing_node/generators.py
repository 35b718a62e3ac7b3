"""Gives every random generator of this process a secret state.

Clipping bounds what a record adds to a sum. If dropout masks or augmentation followed a known seed, one more record
would also shift the random numbers of all records after it, and so change their gradients.
"""

from __future__ import annotations

import gc
import hashlib
import itertools
import random
import secrets
import sys
from typing import Any

import numpy

# PyTorch's CPU generator is a Mersenne Twister, of whose seed it uses only 32 bits. These are the size of its saved
# state, and the place of the twister's 624 words in it.
_TORCH_STATE_BYTES = 5056
_TWISTER_BYTES = slice(24, 24 + 624 * 8)
# Objects whose contents are listed at once.
_AT_ONCE = 2**12


class Generators:
    """The global generators of `random`, NumPy and PyTorch, and those that the script holds at this moment."""

    def __init__(self) -> None:
        self._held = find_generators()

    def reseed(self) -> None:
        """Seeds all of them from the system's generator."""
        # The search misses whatever `gc.freeze` has set aside, so the global generators do not rely on it.
        random.seed(secrets.randbits(256))
        for generator in (*self._held, numpy.random.get_bit_generator()):
            seed_generator(generator, secrets.token_bytes(32))

        if torch := sys.modules.get("torch"):
            # This reaches every GPU, also one that is not in use yet.
            torch.manual_seed(secrets.randbits(64))
            seed_generator(torch.default_generator, secrets.token_bytes(32))


def seed_generator(generator: Any, secret: bytes) -> None:
    """Derives the whole state of a `random.Random`, a NumPy generator or a `torch.Generator` from `secret`."""
    number = int.from_bytes(secret, "little")
    if isinstance(generator, random.Random):
        random.Random.seed(generator, number)
    elif isinstance(generator, numpy.random.BitGenerator):
        # Unlike setting the state, this also replaces the seed from which `spawn` derives children.
        type(generator).__init__(generator, number)
    elif isinstance(generator, numpy.random.RandomState):
        seed_generator(generator._bit_generator, secret)
        # It keeps the second of each pair of normal numbers.
        generator.set_state({**generator.get_state(legacy=False), "has_gauss": 0})
    else:
        generator.manual_seed(number % 2**64)
        fill_twister(generator, secret)


def fill_twister(generator: Any, secret: bytes) -> None:
    """Derives all words of a seeded `torch.Generator` from `secret`, if it is the CPU's Mersenne Twister."""
    if generator.device.type == "cpu" and len(state := generator.get_state()) == _TORCH_STATE_BYTES:
        words = state.numpy()[_TWISTER_BYTES].view(numpy.uint64)
        words[:] = numpy.frombuffer(hashlib.shake_256(secret).digest(4 * len(words)), numpy.uint32)
        generator.set_state(state)


def find_generators() -> list[Any]:
    """Searches all objects, because a generator may be in a global, a closure, a transform or another library."""
    torch = sys.modules.get("torch")
    bases = (random.Random, numpy.random.RandomState, numpy.random.BitGenerator, *([torch.Generator] if torch else []))
    kinds = {kind for base in bases for kind in _subclasses(base) if not issubclass(kind, random.SystemRandom)}

    wanted = {*kinds, dict, tuple}
    found: dict[int, Any] = {}
    holders = gc.get_objects()
    while holders:
        contents = gc.get_referents(*holders[-_AT_ONCE:])
        del holders[-_AT_ONCE:]
        for one in itertools.compress(contents, map(wanted.__contains__, map(type, contents))):
            if type(one) in kinds:
                found[id(one)] = one
            # The collector does not list a container that holds only such objects as a `torch.Generator`.
            elif not gc.is_tracked(one):
                holders.append(one)
    return list(found.values())


def _subclasses(base: type) -> list[type]:
    children: list[type] = type.__subclasses__(base)
    return [base, *(kind for child in children for kind in _subclasses(child))]
