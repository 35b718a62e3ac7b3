"""The error for what a Flower project asks for and the node cannot do."""

from typing import Any, NoReturn

from ..errors import AlthingError


def unsupported(what: str, advice: str) -> AlthingError:
    return AlthingError(f"{what} is not supported. {advice}", code="trainer.flower_unsupported")


def refuse_simulation(name: str, /, *_: Any, **__: Any) -> NoReturn:
    raise unsupported(
        name, "It runs all clients in one place. Pass its strategy to start_server, and its client_fn to start_client."
    )
