"""The errors for what the FLARE adapter cannot run."""

from ..errors import AlthingError


def unsupported(what: str, advice: str) -> AlthingError:
    return AlthingError(f"{what} is not supported. {advice}", code="trainer.flare_unsupported")


def cannot_start(message: str) -> AlthingError:
    return AlthingError(message, code="trainer.cannot_start")
