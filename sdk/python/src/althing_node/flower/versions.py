"""Builds the objects whose constructors differ among Flower's versions, and replaces Flower's entry points."""

from __future__ import annotations

import contextlib
import importlib
import importlib.metadata
import importlib.util
import inspect
import logging
import operator
import re
import sys
from collections.abc import Callable, Iterator
from typing import Any
from unittest import mock

import flwr.client
import flwr.common
import flwr.server

from .configs import Config
from .refusals import unsupported

# The oldest and the newest release that the tests run.
TESTED_VERSIONS = ((1, 4), (1, 47))
# What the adapter needs of every version.
_NEEDED_NAMES = (
    *("client.Client", "client.NumPyClient", "common.FitIns", "common.ndarrays_to_parameters"),
    *("server.History", "server.ServerConfig", "server.SimpleClientManager", "server.strategy.FedAvg"),
)
RUN_ID = 1
_MESSAGE_TTL_SECONDS = 86_400
_CONVERTERS = (
    "flwr.compat.common.recorddict_compat",
    "flwr.common.recorddict_compat",
    "flwr.common.recordset_compat",
)


def check_installation() -> None:
    """Refuses a Flower that lacks a name which the adapter needs, and warns about an untested version."""
    version = read_version()
    oldest, newest = (".".join(map(str, one)) for one in TESTED_VERSIONS)
    require_names(flwr, _NEEDED_NAMES, "flwr")
    if not TESTED_VERSIONS[0] <= tuple(map(int, re.findall(r"\d+", version)[:2])) <= TESTED_VERSIONS[1]:
        logging.getLogger("althing_node").warning(
            "flwr %s is untested. Althing is tested with %s to %s, but will try to use this version.",
            version,
            oldest,
            newest,
        )


def require_names(owner: object, paths: tuple[str, ...], what: str) -> None:
    """Refuses this version of Flower unless `owner`, which the message calls `what`, has these attributes."""
    for path in paths:
        try:
            operator.attrgetter(path)(owner)
        except AttributeError:
            oldest, newest = (".".join(map(str, one)) for one in TESTED_VERSIONS)
            advice = f"Install a version from {oldest} to {newest}."
            raise unsupported(f"flwr {read_version()}, which has no {what}.{path},", advice) from None


def read_version() -> str:
    try:
        return importlib.metadata.version("flwr")
    except importlib.metadata.PackageNotFoundError:
        return str(flwr.__version__)


def new_context(node_id: int, node_config: Config, run_config: Config) -> Any:
    """Returns a `Context` with an empty state, or None if this version has no such class."""
    records = getattr(flwr.common, "RecordDict", None) or getattr(flwr.common, "RecordSet", None)
    if records is None:
        return None
    return _built(
        flwr.common.Context,
        run_id=RUN_ID,
        node_id=node_id,
        node_config=dict(node_config),
        state=records(),
        run_config=dict(run_config),
    )


def new_message(content: object, kind: str, server_round: int, node_id: int, node_config: Config) -> Any:
    address = {"dst_node_id": node_id, "message_type": kind, "group_id": str(server_round)}
    if "dst_node_id" in inspect.signature(flwr.common.Message).parameters:
        return flwr.common.Message(content, **address)

    metadata = _built(
        flwr.common.Metadata,
        run_id=RUN_ID,
        message_id="",
        src_node_id=0,
        reply_to_message="",
        ttl=_MESSAGE_TTL_SECONDS,
        partition_id=node_config.get("partition-id", node_id),
        **address,
    )
    return flwr.common.Message(metadata=metadata, content=content)


def set_identity(node_id: int) -> None:
    """Does what the runtime of newer versions does before any message is made."""
    with contextlib.suppress(ImportError):
        identity = importlib.import_module("flwr.supercore.task_identity").TaskIdentity
        identity.run_id, identity.task_id, identity.node_id = RUN_ID, RUN_ID, node_id


def converter(name: str) -> Any:
    """Returns a function such as `fitins_to_recorddict`, under whichever name this version has for it."""
    for path in _CONVERTERS:
        with contextlib.suppress(ImportError):
            module = importlib.import_module(path)
            return getattr(module, name, None) or getattr(module, name.replace("recorddict", "recordset"))
    raise ImportError(f"This version of Flower has no {name}.")


@contextlib.contextmanager
def replaced(functions: dict[str, Callable[..., Any]]) -> Iterator[None]:
    """Replaces Flower's functions of these names, in each module from which a project can import them."""
    # Newer versions define this one on first use.
    _ = flwr.client.start_client, getattr(flwr.server, "ServerApp", None)
    with contextlib.suppress(ImportError):
        importlib.import_module("flwr.client.mod")
    with contextlib.ExitStack() as stack:
        if "flwr.simulation" not in sys.modules and (spec := importlib.util.find_spec("flwr.simulation")):
            # It takes seconds to import, and has nothing else that can work here. Its modules can still be imported.
            sys.modules[spec.name] = flwr.simulation = importlib.util.module_from_spec(spec)
            vars(flwr.simulation).update(start_simulation=None, run_simulation=None)
        for path, module in list(sys.modules.items()):
            if path.partition(".")[0] == "flwr":
                for name in functions.keys() & {*vars(module), *vars(module).get("__all__", ())}:
                    stack.enter_context(mock.patch.object(module, name, functions[name]))
        yield


def _built(kind: Any, **offered: Any) -> Any:
    accepted = inspect.signature(kind).parameters
    return kind(**{name: value for name, value in offered.items() if name in accepted})
