"""A node's event stream (Server-Sent Events, WHATWG HTML section 9.2), resumed by event ID."""

from __future__ import annotations

import http.client
import json
import time
from dataclasses import dataclass
from typing import Any, Callable, Iterator

# Longer than a node takes to start again.
PATIENCE_SECONDS = 60
PAUSE_SECONDS = 1


@dataclass(frozen=True)
class Event:
    """An event from the node. The type `stream.gap` means that events expired before they were fetched."""

    id: int
    type: str
    at: str
    job: str | None
    data: dict[str, Any]


def read_events(
    open_stream: Callable[[int | None], http.client.HTTPResponse], after: int | None
) -> Iterator[Event]:
    """Yields events, and reopens the stream after the last one whenever it is interrupted.

    Args:
        open_stream: receives the ID of the last event that was read.
    """
    last, broken_since = after, None
    while True:
        try:
            with open_stream(last) as stream:
                for event in _events_of(stream):
                    last, broken_since = event.id, None
                    yield event
        except (OSError, http.client.HTTPException):
            pass
        except Exception as error:
            # A refusal is final. A node that starts again is not there for a while.
            if getattr(error, "code", None) != "node.unreachable" or _has_waited_long(broken_since):
                raise
        broken_since = broken_since or time.monotonic()
        time.sleep(PAUSE_SECONDS)


def _has_waited_long(since: float | None) -> bool:
    return since is not None and time.monotonic() - since > PATIENCE_SECONDS


def _events_of(stream: Iterator[bytes]) -> Iterator[Event]:
    for line in stream:
        name, _, value = line.decode().rstrip("\r\n").partition(": ")
        if name == "data":
            event = json.loads(value)
            yield Event(event["id"], event["type"], event["at"], event.get("job"), event["data"])
