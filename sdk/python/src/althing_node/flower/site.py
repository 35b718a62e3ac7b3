"""This organization's client, in any of the forms that Flower accepts."""

from __future__ import annotations

import ast
import inspect
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

import flwr.client

from ..errors import AlthingError
from .configs import Config
from .refusals import unsupported
from .sides import Sides
from .versions import converter, new_context, new_message, require_names

_CLIPPING = "It needs a server that adds noise. For differential privacy, use althing_node.torch.train."
# These expect messages that only their own server sends. Any other mod runs.
_REFUSED_MODS = {
    "fixedclipping_mod": _CLIPPING,
    "adaptiveclipping_mod": _CLIPPING,
}
# By method of `Client`: the type of its message, and the prefix of its records.
_MESSAGES = {
    "get_parameters": ("get_parameters", "getparameters"),
    "fit": ("train", "fit"),
    "evaluate": ("evaluate", "evaluate"),
}


@dataclass
class Site:
    """A client with this organization's configuration.

    Attributes:
        client: a `ClientApp`, a `Client`, a `NumPyClient`, or a `client_fn` that returns one of the last two.
        sources: the project's own code that the client has loaded.
        server_sources: the modules that the server has loaded, which the client may import later.
    """

    client: Any
    node_id: int
    node_config: Config
    sides: Sides
    sources: list[ast.Module]
    server_sources: list[ast.Module]

    def __post_init__(self) -> None:
        if self.is_app:
            require_names(self.client, ("_call",), "ClientApp")
        if not self.is_app and (mods := _find_app_mods(self.sources)):
            raise unsupported(
                f"start_client together with a ClientApp with the mods {mods}",
                "They would not run. Remove the call of start_client, so that the ClientApp runs, or remove the mods.",
            )
        handlers = [getattr(self.client, "_call", None), *self.handlers.values()] if self.is_app else []
        for mod in (mod for handler in handlers for mod in _mods_around(handler)):
            if (name := getattr(mod, "__name__", "")) in _REFUSED_MODS:
                raise unsupported(f"The mod {name}", _REFUSED_MODS[name])
            if _discards_its_noise(mod):
                raise unsupported("The LocalDpMod of this flwr version", "It discards its noise. Upgrade flwr.")

    @property
    def is_app(self) -> bool:
        return isinstance(self.client, getattr(flwr.client, "ClientApp", ()))

    @property
    def takes_messages(self) -> bool:
        """Whether it is a `ClientApp` with functions such as `@app.train()`."""
        return self.is_app and self.client._call is None

    @property
    def handlers(self) -> dict[str, Any]:
        return dict(getattr(self.client, "_registered_funcs", {}))

    def new_context(self, run_config: Config) -> Any:
        return new_context(self.node_id, self.node_config, run_config)

    def exchange(self, kind: str, content: object, server_round: int, context: object) -> Any:
        """Sends the `ClientApp` a message, and returns the content of its reply."""
        with self.sides.as_client():
            reply = self.client(new_message(content, kind, server_round, self.node_id, self.node_config), context)
        if reply.has_error():
            raise AlthingError(
                f"The app answered a {kind} message with error {reply.error.code}: {reply.error.reason}",
                code="trainer.failed",
            )
        return reply.content

    def call(self, method: str, instructions: object, server_round: int, context: object) -> Any:
        """Calls a method of the older API's `Client`, such as `fit` with `FitIns`, and returns its result."""
        if not self.is_app:
            # These give a status for a method that the client lacks.
            call = getattr(inspect.getmodule(flwr.client.Client), f"maybe_call_{method}")
            with self.sides.as_client():
                return call(self._built(context), instructions)

        kind, prefix = _MESSAGES[method]
        content = _convert(f"{prefix}ins_to_recorddict", instructions)
        return _convert(f"recorddict_to_{prefix}res", self.exchange(kind, content, server_round, context))

    def _built(self, context: object) -> Any:
        client = self.client
        if not isinstance(client, (flwr.client.Client, flwr.client.NumPyClient)):
            cid = str(self.node_config.get("partition-id", self.node_id))
            client = client(cid if _takes_cid(client) else context)
        # The oldest versions have a function instead of this method.
        client = client.to_client() if hasattr(client, "to_client") else flwr.client.app.to_client(client)
        if context is not None and hasattr(client, "set_context"):
            client.set_context(context)
        return client


def _takes_cid(client_fn: Callable[..., object]) -> bool:
    """Decides as Flower does. Its versions without `ClientFnExt` always pass the ID."""
    first = next(iter(inspect.signature(client_fn).parameters.values()))
    return first.name == "cid" or first.annotation in (str, "str") or not hasattr(flwr.client, "ClientFnExt")


def _convert(name: str, value: object) -> Any:
    convert = converter(name)
    return convert(value, **({"keep_input": True} if "keep_input" in inspect.signature(convert).parameters else {}))


def _mods_around(handler: object) -> Iterator[object]:
    """Yields the mods that Flower's `make_ffn` has wrapped around a function."""
    while inspect.isfunction(handler) and "_mod" in (held := inspect.getclosurevars(handler).nonlocals):
        yield held["_mod"]
        handler = held["_ffn"]


def _find_app_mods(sources: list[ast.Module]) -> str | None:
    """Returns the source of the first list of mods that the client's code gives to an app."""
    calls = [node for source in sources for node in ast.walk(source) if isinstance(node, ast.Call)]
    apps = [call for call in calls if ast.unparse(call.func).endswith("App")]
    given = [one for app in apps for one in [*app.args[1:2], *(key.value for key in app.keywords if key.arg == "mods")]]
    return next((text for text in map(ast.unparse, given) if text not in ("None", "[]")), None)


def _discards_its_noise(mod: object) -> bool:
    """Whether this is a `LocalDpMod` that calls for noise and leaves the result unused, as that of flwr 1.12 does."""
    own = [kind for kind in type(mod).__mro__ if kind.__name__ == "LocalDpMod" and kind.__module__.startswith("flwr.")]
    return any(re.search(r"^\s*add_localdp_gaussian_noise_to_params\(", inspect.getsource(kind), re.M) for kind in own)
