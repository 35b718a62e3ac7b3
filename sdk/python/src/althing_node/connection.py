"""The connection to a node's admin RPC, over its Unix socket or over HTTPS with a token."""

from __future__ import annotations

import contextlib
import getpass
import http.client
import json
import os
import socket
import ssl
import warnings
from pathlib import Path
from typing import Any, Iterator
from urllib.parse import quote, unquote, urlsplit

from .errors import AlthingError as AlthingError
from .errors import AnswerWarning as AnswerWarning
from .errors import warn_about
from .events import Event, read_events
from .installation import find_data_directory, read_token_file, suggest_service
from .methods import Methods
from .study.calls import StudyCalls

# These wait for a pass over a dataset, for which the node allows a day.
PASS_METHODS = ("data.extend", "data.match", "job.file", "query.ask", "query.release", "train.continue", "train.start")
PASS_SECONDS = 86_430
# These may wait for a trainer's code to load, for up to the node's `bundles.startMinutes`.
STARTING_METHODS = (
    "job.approve",
    "job.check",
    "job.keys",
    "job.plan",
    "job.submit",
    "schedule.add",
    "trainer.check",
    "trainer.trial",
)
STARTING_SECONDS = 90_150
# These may read the node's whole journal or audit log, and have no time limit.
UNTIMED_METHODS = (
    "audit.verify",
    "budget.audit",
    "compliance.agreement",
    "compliance.applicability",
    "compliance.attest",
    "compliance.profile",
    "compliance.records",
    "compliance.report",
    "compliance.review",
    "compliance.status",
    "compliance.withdraw",
)
# As long as any other method of the node may take, and a little more.
CALL_SECONDS = 150
# The node says something every 15 s.
SILENCE_SECONDS = 60


class SocketConnection(http.client.HTTPConnection):
    """An HTTP connection over a Unix socket."""

    def __init__(self, path: str, timeout: float | None):
        super().__init__("localhost", timeout=timeout)
        self._path = path

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self._path)


class Node(Methods, StudyCalls):
    """A connection to one node. Every RPC method is an attribute: `node.job.submit(spec=...)` calls `job.submit`."""

    def __init__(self, where: str, token: str, certificate_authority: str | None = None):
        super().__init__(self.call)
        self._where = where
        self._token = token
        self._authority = certificate_authority

    def __repr__(self) -> str:
        return f"Node({self._where!r})"

    def call(self, method: str, /, **parameters: Any) -> Any:
        """Calls an RPC method by name, including methods that are newer than this package.

        Each warning in the result of a job or query, or about a model, is issued as an `AnswerWarning`.

        Raises:
            AlthingError: the node refused the call, or did not respond (`node.unreachable`).
        """
        result = self._request(method, **parameters)
        warn_about(result)
        return result

    def events(self, job: str | None = None, after: int | None = None) -> Iterator[Event]:
        """Yields the node's events, starting now or after the event `after`. Reconnects automatically.

        Raises:
            AlthingError: the node refused the call, or stayed unreachable for a minute.
        """
        path = "/events" if job is None else f"/events?job={quote(job, safe='')}"
        return read_events(lambda last: self._open("GET", path, after=last, timeout=SILENCE_SECONDS), after)

    def fetch(self, path: str) -> bytes:
        """Downloads a file by the `path` that `model.export` returns."""
        return self._fetch("GET", path)

    def _request(self, method: str, /, **parameters: Any) -> Any:
        timeout: float | None = PASS_SECONDS if method in PASS_METHODS else CALL_SECONDS
        if method in STARTING_METHODS:
            timeout = STARTING_SECONDS
        if method in UNTIMED_METHODS:
            timeout = None
        return json.loads(self._fetch("POST", f"/rpc/v1/{method}", json.dumps(parameters).encode(), timeout))

    def _fetch(self, method: str, path: str, body: bytes | None = None, timeout: float | None = CALL_SECONDS) -> bytes:
        with self._open(method, path, body=body, timeout=timeout) as response:
            # The node warns while the token is about to expire. Python shows an unchanged warning once.
            if warning := response.headers.get("althing-warning"):
                warnings.warn(unquote(warning), stacklevel=1)
            return self._read(response)

    def _read(self, response: http.client.HTTPResponse) -> bytes:
        try:
            return response.read()
        except (OSError, http.client.HTTPException) as error:
            message = f"The response from the node at {self._where} was cut off. Check whether the call took effect."
            raise AlthingError(message, code="node.unreachable") from error

    def _open(
        self, method: str, path: str, *, timeout: float | None, body: bytes | None = None, after: int | None = None
    ) -> http.client.HTTPResponse:
        headers = {"authorization": f"Bearer {self._token}", "connection": "close"}
        if user := _current_user():
            headers["althing-user"] = quote(user, safe="", errors="surrogateescape")
        if body is not None:
            headers["content-type"] = "application/json"
        if after is not None:
            headers["last-event-id"] = str(after)
        connection = self._connection(timeout)
        try:
            connection.connect()
            # The node refuses without reading the rest, and its answer says why.
            with contextlib.suppress(BrokenPipeError, ConnectionResetError, ssl.SSLEOFError):
                connection.request(method, path, body, headers)
            response = connection.getresponse()
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            usual = "If it is not running, start it with `althing start --detach`."
            remedy = suggest_service(Path(self._where).parent) or usual
            message = f"Cannot reach a node at {self._where} ({error}). {remedy}"
            raise AlthingError(message, code="node.unreachable") from error
        if response.status >= 400:
            with response:
                raise refusal(response.status, self._read(response))
        return response

    def _connection(self, timeout: float | None) -> http.client.HTTPConnection:
        if "://" not in self._where:
            return SocketConnection(self._where, timeout)
        address = urlsplit(self._where)
        host, port = address.hostname or "", address.port
        if address.scheme == "http":
            return http.client.HTTPConnection(host, port, timeout=timeout)
        trusted = ssl.create_default_context(cafile=self._authority)
        return http.client.HTTPSConnection(host, port, timeout=timeout, context=trusted)


def refusal(status: int, body: bytes) -> AlthingError:
    """Converts a problem document (RFC 9457) to an error."""
    try:
        problem = json.loads(body)
        return AlthingError(problem["detail"], code=problem["code"], facts=problem.get("facts"), status=status)
    except (ValueError, KeyError, TypeError):
        message = f"The response has status {status} and did not come from an Althing node."
        return AlthingError(message, code="node.other_server", status=status)


def connect(
    directory: str | os.PathLike[str] | None = None,
    *,
    url: str | None = None,
    token: str | None = None,
    certificate_authority: str | None = None,
) -> Node:
    """Connects to a local node by its data directory, or to a remote node by `url` and `token`.

    Without arguments, it uses the same defaults as the command line: `ALTHING_URL` or `ALTHING_SOCKET`,
    `ALTHING_TOKEN_FILE`, and `ALTHING_DATA_DIR` or `~/.althing`. Root without `~/.althing` gets the system service.

    Args:
        directory: the node's data directory.
        url: `https://HOST:PORT`, as configured in the node's `rpc.http`. Only loopback addresses may use `http://`.
        token: a token from `althing token create`. Defaults to the token in the data directory.
        certificate_authority: a PEM file, if a private CA signed the node's certificate.

    Raises:
        AlthingError: `node.no_token` if no token can be read, or `node.bad_address`.
    """
    given = os.environ if directory is None else {}
    folder = find_data_directory(directory)
    url = url or given.get("ALTHING_URL")
    where = given.get("ALTHING_SOCKET") or str(folder / "rpc.sock") if url is None else _checked(url)
    if token is None:
        token = _read_token(Path(given.get("ALTHING_TOKEN_FILE") or folder / "admin.token"))
    return Node(where, token, certificate_authority)


def _current_user() -> str | None:
    """Returns the name that the node records with the data directory's token, as the command line chooses it."""
    try:
        return os.environ.get("ALTHING_USER") or os.environ.get("SUDO_USER") or getpass.getuser()
    except (KeyError, OSError):
        # A container may run under a user ID that has no name.
        return None


def _read_token(path: Path) -> str:
    try:
        return read_token_file(path)
    except OSError as error:
        remedy = suggest_service(path.parent) or (
            "Pass the node's data directory, which you must own, or a `token` from `althing token create NAME --role ROLE`. "
            "If you have no node yet, run `althing setup`."
        )
        raise AlthingError(f"Cannot read a token at {path} ({error.strerror}). {remedy}", code="node.no_token") from error


def _checked(url: str) -> str:
    address = urlsplit(url)
    # A token in the clear belongs to whoever listens.
    is_loopback = address.hostname in ("127.0.0.1", "::1", "localhost")
    if address.hostname and (address.scheme == "https" or (address.scheme == "http" and is_loopback)):
        return url
    message = f"{url} is not a valid node address. Use https://HOST:PORT, or http:// with a loopback address."
    raise AlthingError(message, code="node.bad_address")
