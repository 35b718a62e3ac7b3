"""Calls `on_fit_config_fn` and `on_evaluate_config_fn` at each organization, and checks that all get the same."""

from __future__ import annotations

import contextlib
import io
from collections.abc import Callable

from ..errors import AlthingError
from ..trainer import digest
from .configs import Config, fits_a_job
from .refusals import unsupported

# In a job's trainConfig and evaluateConfig: the hash of the submitter's configurations for all planned rounds.
HASH_KEY = "all-rounds-sha256"
# As in the node's flowerConfig.ts, less the hash and with room for characters that count twice there.
_MAX_KEYS, _MAX_KEY_LENGTH, _MAX_TEXT_LENGTH = 255, 128, 2048


class RoundConfigs:
    """The configurations of one of the two functions.

    It must depend on nothing but the round and the job. Otherwise it would give other values after a restart, and at an
    organization that missed a round.

    Raises:
        AlthingError: `trainer.flower_unsupported` if two calls for one round differ.
    """

    def __init__(self, option: str, function: Callable[[int], Config] | None, rounds: int):
        self._option = option
        self._function = function or (lambda _: {})
        with contextlib.redirect_stdout(io.StringIO()):
            first, second = ([dict(self._function(1 + at)) for at in range(rounds)] for _ in range(2))
        self._planned = list(map(_hash_of, first))
        if self._planned != list(map(_hash_of, second)):
            raise self._unsteady()

        self._hash = digest(*self._planned).hex()
        # For those who approve the job. The clients get the function's own values.
        shown = [(key, value) for key, value in (first or [{}])[0].items() if _can_be_shown(key, value)]
        self.stated: Config = {**dict(shown[:_MAX_KEYS]), HASH_KEY: self._hash} if function else {}

    def of_request(self, asked: Config) -> Config:
        """Returns the client's configuration for a request of the node, which has the job's own."""
        server_round = asked["server-round"]
        added = ("server-round", "proximal-mu")
        stated, wanted = ({key: one[key] for key in one if key not in added} for one in (self.stated, asked))
        if stated != wanted:
            raise unsupported(
                f"{self._option}, which gives other values here than at the submitter,",
                "Let it depend only on the round, and on the run configuration or the server's arguments.",
            )

        config = dict(self._function(server_round))
        if server_round <= len(self._planned) and _hash_of(config) != self._planned[server_round - 1]:
            raise self._unsteady()
        return config

    def _unsteady(self) -> AlthingError:
        return unsupported(
            f"{self._option}, which gives different values for the same round,",
            "Every organization calls it, so it must not use a clock, random numbers or earlier results.",
        )


def _hash_of(config: Config) -> bytes:
    # A whole float of the submitter's run configuration can be an integer here, and NumPy's have another `repr`.
    plain = {
        key: (int(one) if one.is_integer() else float(one)) if isinstance(one, float) else one
        for key, one in config.items()
    }
    return digest(repr(sorted(plain.items())).encode())


def _can_be_shown(key: str, value: object) -> bool:
    return fits_a_job(value) and len(key) <= _MAX_KEY_LENGTH and len(str(value)) <= _MAX_TEXT_LENGTH
