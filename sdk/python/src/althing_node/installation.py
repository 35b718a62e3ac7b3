"""Finds the `althing` command and the local node's data directory."""

from __future__ import annotations

import errno
import os
import shlex
import shutil
from pathlib import Path

# A notebook's server often starts with a PATH that lacks these.
_USUAL_FOLDERS = ("~/.local/bin", "/usr/local/bin", "/usr/bin", "/opt/homebrew/bin")
_SERVICE_DIRECTORY = "var/lib/althing"

HOW_TO_INSTALL = "Install Althing's wheel, package or archive, or set ALTHING_COMMAND to the path of its `bin/althing`."
_HOW_TO_USE_SERVICE = (
    "This machine's node is a system service, whose socket is closed to other users. Ask an administrator to add "
    "`rpc: {http: {port: 7420}}` to /var/lib/althing/node.yaml, to run `sudo systemctl restart althing`, and to give "
    "you a token from `sudo althing token create NAME --role data_scientist`. "
    'Then call `connect(url="http://127.0.0.1:7420", token=...)`.'
)


def find_command() -> list[str] | None:
    """Returns the words that start the command line, or None if it is not installed.

    `ALTHING_COMMAND` comes first. The installation that holds this package is next, because its version matches.
    """
    if stated := os.environ.get("ALTHING_COMMAND"):
        return shlex.split(stated)

    folders = [*_list_own_folders(), *os.get_exec_path(), *map(os.path.expanduser, _USUAL_FOLDERS)]
    found = shutil.which("althing", path=os.pathsep.join(folders))
    return None if found is None else [found]


def _list_own_folders() -> list[str]:
    """Returns the `bin` of the wheel or other installation from which this package was imported, if there is one."""
    root, marker, _ = str(Path(__file__).absolute()).rpartition("/sdk/python/src/")
    return [f"{root}/bin"] if marker else []


def find_data_directory(directory: str | os.PathLike[str] | None = None) -> Path:
    """Returns `directory`, `ALTHING_DATA_DIR` or `~/.althing`.

    A user who has no `~/.althing`, and who may enter the system service's data directory, gets that instead.
    """
    if stated := directory or os.environ.get("ALTHING_DATA_DIR"):
        return Path(stated).expanduser()
    own, service = _locate_own_directory(), _resolve_system_path(_SERVICE_DIRECTORY)
    return service if not os.path.exists(own) and _holds_node(service) else own


def suggest_service(directory: Path) -> str | None:
    """Returns the remedy for a node that cannot be used in `directory`, if the system service is the one to use."""
    service = _resolve_system_path(_SERVICE_DIRECTORY)
    if directory == service and _holds_node(service):
        return "If the system service is not running, start it with `sudo systemctl start althing`."
    if directory not in (service, _locate_own_directory()) or _holds_node(directory) or not os.path.exists(service):
        return None
    if _holds_node(service):
        return f"To use the system service, pass its data directory, {service}."
    if not os.path.exists(_resolve_system_path("etc/althing/passphrase")):
        return "To set up this machine's node as a system service, run `sudo althing setup`."
    return _HOW_TO_USE_SERVICE


def read_token_file(path: Path) -> str:
    """Returns the token in a file.

    Raises:
        OSError: the file cannot be read, or is behind a symbolic link in the system service's data directory. The
            service could otherwise make root send it any file.
    """
    service = _resolve_system_path(_SERVICE_DIRECTORY)
    with path.open() as file:
        if path.is_relative_to(service):
            # Asking about the open file leaves no time to swap a link.
            opened = Path(f"/proc/self/fd/{file.fileno()}").readlink()
            if opened != service.resolve() / path.relative_to(service):
                raise OSError(errno.ELOOP, "it is a symbolic link")
        return file.read().strip()


def _holds_node(directory: Path) -> bool:
    # Unlike `Path.exists`, this does not raise for a directory that is closed to the user.
    return os.path.exists(directory / "node.yaml")


def _locate_own_directory() -> Path:
    return Path(os.path.expanduser("~/.althing"))


def _resolve_system_path(path: str) -> Path:
    """Tests set `ALTHING_SYSTEM_ROOT` to a temporary folder, which then stands for `/`."""
    return Path(os.environ.get("ALTHING_SYSTEM_ROOT") or "/", path)
