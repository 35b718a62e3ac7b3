"""Flower's configurations, on the command line and in a job."""

from __future__ import annotations

import math
import re
import tomllib
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ..errors import AlthingError
from .refusals import unsupported

Config = dict[str, Any]

# A job holds numbers as doubles.
MAX_CONFIG_INTEGER = 2**53 - 1
_PAIR = re.compile(r"""[^\s=]+=(?:'[^']*'|"(?:\\.|[^"\\])*"|\S+)|\S+""")


def parse_configs(given: list[str] | None) -> Config:
    """Reads `key=value` pairs or TOML files, as `flwr run` does. Older versions of Flower have no such function.

    Raises:
        AlthingError: `trainer.bad_argument`.
    """
    config: Config = {}
    for text in given or []:
        try:
            toml = Path(text).expanduser().read_text("utf-8") if text.endswith(".toml") else None
            config |= flattened(tomllib.loads("\n".join(_PAIR.findall(text)) if toml is None else toml))
        except (OSError, ValueError) as error:
            message = f"Cannot read the configuration {text}. Write it as in \"rounds=3 data-path='a.csv'\"."
            raise AlthingError(message, code="trainer.bad_argument") from error
    return config


def flattened(table: Mapping[str, Any], prefix: str = "") -> Config:
    """Joins the keys of nested tables with dots."""
    config: Config = {}
    for key, value in table.items():
        config |= flattened(value, f"{prefix}{key}.") if isinstance(value, dict) else {prefix + key: value}
    return config


def fits_a_job(value: object) -> bool:
    if isinstance(value, int):
        return abs(value) <= MAX_CONFIG_INTEGER
    return isinstance(value, str) or (isinstance(value, float) and math.isfinite(value))


def checked(config: Mapping[str, Any]) -> Config:
    """Returns a copy for a job's `model.flower`, or refuses a value by its key."""
    for key, value in config.items():
        if not all(map(fits_a_job, value if isinstance(value, list) else [value])):
            raise unsupported(
                f"The value of {key}",
                "A job's configuration holds strings, booleans, finite floats and integers below 2^53.",
            )
    return dict(config)


def typed_like(config: Mapping[str, Any], own: Mapping[str, Any]) -> Config:
    """Restores floats that are whole numbers, which a job cannot tell from integers."""

    def typed(value: Any, like: Any) -> Any:
        if isinstance(value, list):
            return [typed(one, like[0] if isinstance(like, list) and like else None) for one in value]
        return float(value) if isinstance(like, float) and type(value) is int else value

    return {key: typed(value, own.get(key)) for key, value in config.items()}
