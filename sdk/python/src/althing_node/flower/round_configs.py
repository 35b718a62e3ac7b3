"""States a strategy's configurations in a job, and checks that every organization plans the same."""

from __future__ import annotations

from collections.abc import Callable

from ..trainer import digest
from .configs import Config, fits_a_job
from .refusals import unsupported

# In a job's trainConfig and evaluateConfig: the hash of the submitter's configurations for all planned rounds.
HASH_KEY = "all-rounds-sha256"
# The node adds these to the job's configuration.
ADDED_KEYS = ("server-round", "proximal-mu")
# As in the node's flowerConfig.ts, less the hash and with room for characters that count twice there.
_MAX_KEYS, _MAX_KEY_LENGTH, _MAX_TEXT_LENGTH = 255, 128, 2048


def hash_configs(configs: list[Config]) -> str:
    return digest(*map(_hash_config, configs)).hex()


def show_config(config: Config) -> Config:
    """Returns the values that a job can hold, for those who approve it."""
    shown = [(key, value) for key, value in config.items() if _can_be_shown(key, value)]
    return dict(shown[:_MAX_KEYS])


def require_same_configs(
    kind: str, configs: list[Config], state: Callable[[list[Config]], Config], asked: Config
) -> None:
    """Refuses a job whose submitter has planned other configurations.

    Folders in paths may differ, because each organization names its own after the time or its home folder.

    Args:
        configs: this process's, for each round.
        state: returns what a job holds of them.
        asked: the job's.
    """
    folders: dict[str, str] = {}
    for key, own in (configs or [{}])[0].items():
        if _is_path(own) and _is_path(asked.get(key)) and own.count("/") == asked[key].count("/"):
            folders |= zip(own.split("/")[:-1], asked[key].split("/")[:-1], strict=True)

    def translate(value: object) -> object:
        return "/".join(folders.get(part, part) for part in str(value).split("/")) if _is_path(value) else value

    for own in (configs, [{key: translate(value) for key, value in one.items()} for one in configs]):
        if state(own).get(HASH_KEY) == asked.get(HASH_KEY):
            return
    raise unsupported(
        f"A configuration of {kind} messages, whose values here differ from the submitter's,",
        "It must depend only on the round, and on the run configuration or the server's arguments.",
    )


def _is_path(value: object) -> bool:
    return isinstance(value, str) and "/" in value


def _hash_config(config: Config) -> bytes:
    # A whole float of the submitter's run configuration can be an integer here, and NumPy's have another `repr`.
    plain = {
        key: (int(one) if one.is_integer() else float(one)) if isinstance(one, float) else one
        for key, one in config.items()
    }
    return digest(repr(sorted(plain.items())).encode())


def _can_be_shown(key: str, value: object) -> bool:
    return fits_a_job(value) and len(key) <= _MAX_KEY_LENGTH and len(str(value)) <= _MAX_TEXT_LENGTH
