"""The link to a node on another machine: its credentials, its TLS connection, and the hash of the trainer's code."""

from __future__ import annotations

import hashlib
import http.client
import json
import math
import os
import socket
import ssl
import stat
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import urlsplit

from .errors import AlthingError

CREDENTIALS_VARIABLE = "ALTHING_TRAINER_CREDENTIALS"
FOLDER_VARIABLE = "ALTHING_TRAINER_FOLDER"
IDLE_VARIABLE = "ALTHING_TRAINER_IDLE_MINUTES"
# The node's hash leaves out the same folders, and has the same limit (node/trainers/codeFolder.ts).
_IGNORED_FOLDERS = {"__pycache__", ".git", ".venv", "venv", ".ipynb_checkpoints"}
_MAX_FILES = 10_000
_CHUNK_BYTES = 2**20
# A firewall may drop packets without an answer.
_CONNECT_SECONDS = 15


@dataclass(frozen=True)
class Credentials:
    """The contents of a file from `althing trainer grant`."""

    trainer: str
    url: str
    token: str = field(repr=False)
    server_name: str | None
    """The name that the node's certificate must have. None stands for the URL's host."""
    context: ssl.SSLContext

    def prepare_connection(self, timeout_seconds: float) -> http.client.HTTPConnection:
        """Returns a connection that verifies the node before it sends anything. It never uses a proxy."""
        return _VerifiedConnection(self, timeout_seconds)


class _VerifiedConnection(http.client.HTTPConnection):
    default_port = http.client.HTTPS_PORT

    def __init__(self, credentials: Credentials, timeout_seconds: float):
        address = urlsplit(credentials.url)
        super().__init__(address.hostname or "", address.port or self.default_port, timeout_seconds)
        self._credentials = credentials

    def connect(self) -> None:
        plain = socket.create_connection((self.host, self.port), _CONNECT_SECONDS)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        name = self._credentials.server_name or self.host
        try:
            self.sock = self._credentials.context.wrap_socket(plain, server_hostname=name)
        except ssl.SSLCertVerificationError as error:
            message = (
                f"The server at {self._credentials.url} could not be verified as the node ({error.verify_message}), "
                "so nothing was sent. If the node's certificate has changed, get new credentials from "
                "`althing trainer grant`. For a private certificate authority, run that command with "
                "--certificate-authority."
            )
            raise AlthingError(message, code="trainer.bad_certificate") from error
        self.sock.settimeout(self.timeout)


def is_remote(directory: str | os.PathLike[str] | None) -> bool:
    """Returns whether the trainer attaches over TLS. A data directory that the caller names takes precedence."""
    return not directory and bool(os.environ.get(CREDENTIALS_VARIABLE))


def read_credentials() -> Credentials:
    """Reads the file that `ALTHING_TRAINER_CREDENTIALS` names.

    Raises:
        AlthingError: `trainer.bad_credentials` if it is unreadable, malformed, or open to other users.
    """
    path = Path(os.environ[CREDENTIALS_VARIABLE]).expanduser()
    try:
        with path.open("rb") as file:
            mode, content = os.fstat(file.fileno()).st_mode, file.read()
    except OSError as error:
        raise refuse_credentials(f"cannot be read ({error.strerror})") from error
    if mode & (stat.S_IRWXO | stat.S_IWGRP):
        raise refuse_credentials("is open to other users. Restrict it with `chmod 600`")

    try:
        return _parse_credentials(content)
    except (ValueError, KeyError, TypeError, ssl.SSLError):
        # The cause might quote the token.
        raise refuse_credentials("is not a file from `althing trainer grant`, or is from a newer release") from None


def _parse_credentials(content: bytes) -> Credentials:
    fields = json.loads(content)
    trainer, url, token = fields["trainer"], fields["url"], fields["token"]
    is_text = all(isinstance(text, str) and text.isprintable() for text in (trainer, url, token))
    if fields["version"] != 1 or not is_text:
        raise ValueError
    address = urlsplit(url)
    if address.scheme != "https" or not address.hostname or address.port == 0 or not token.isascii():
        raise ValueError

    # Unlike `create_default_context`, this does not write session keys to the file in SSLKEYLOGFILE.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    if "certificates" in fields:
        context.load_verify_locations(cadata=fields["certificates"])
    else:
        context.load_default_certs()
    return Credentials(trainer, url, token, fields.get("serverName"), context)


def refuse_credentials(why: str) -> AlthingError:
    message = f"The file {os.environ[CREDENTIALS_VARIABLE]} in {CREDENTIALS_VARIABLE} {why}."
    return AlthingError(message, code="trainer.bad_credentials")


def read_idle_seconds() -> float:
    """Returns how long the process may stay attached while no job needs it. By default, there is no limit."""
    try:
        minutes = float(os.environ.get(IDLE_VARIABLE) or math.inf)
    except ValueError:
        minutes = math.nan
    if not minutes >= 0:
        raise AlthingError(f"{IDLE_VARIABLE} must be a number of minutes.", code="trainer.cannot_start")
    return 60 * minutes


def find_code_folder() -> Path:
    """Returns this machine's copy of the folder that `althing trainer add` has approved."""
    if folder := os.environ.get(FOLDER_VARIABLE):
        return Path(folder).expanduser()
    message = f"Set {FOLDER_VARIABLE} to this machine's copy of the folder that `althing trainer add` has approved."
    raise AlthingError(message, code="trainer.unreadable_code")


def hash_code(folder: Path) -> str:
    """Returns the hex SHA-256 over the folder's sorted relative paths, each with its file's SHA-256, as the node does.

    Raises:
        AlthingError: `trainer.unreadable_code` if the folder cannot be read, contains links or has too many files.
    """
    total = hashlib.sha256()
    try:
        paths = []
        for path in _list_files(folder, ""):
            paths.append(path)
            if len(paths) > _MAX_FILES:
                raise OSError(f"it has more than {_MAX_FILES} files")
        # JavaScript sorts by UTF-16 code units.
        for path in sorted(paths, key=lambda path: path.encode("utf-16-be")):
            total.update(f"{path}\0{_hash_file(folder / path)}\n".encode())
    except (OSError, UnicodeError) as error:
        message = f"The folder {folder} in {FOLDER_VARIABLE} cannot be used: {error}. Copy the approved folder again."
        raise AlthingError(message, code="trainer.unreadable_code") from error
    return total.hexdigest()


def _list_files(folder: Path, prefix: str) -> Iterator[str]:
    with os.scandir(folder / prefix) as entries:
        for entry in entries:
            if entry.is_file(follow_symlinks=False):
                yield prefix + entry.name
            elif not entry.is_dir(follow_symlinks=False):
                raise OSError(f"{prefix}{entry.name} is a link or a special file")
            elif entry.name not in _IGNORED_FOLDERS:
                yield from _list_files(folder, f"{prefix}{entry.name}/")


def _hash_file(path: Path) -> str:
    content = hashlib.sha256()
    with path.open("rb") as file:
        while chunk := file.read(_CHUNK_BYTES):
            content.update(chunk)
    return content.hexdigest()
