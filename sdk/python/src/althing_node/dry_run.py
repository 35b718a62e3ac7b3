"""Calls a project's code with invented values, which must not end up among its real results.

The code runs in a copy of this process. What it writes goes to a temporary folder, from which it can read it back. It
reaches no network or GPU, starts no program, and its calls of tracking libraries do nothing.
"""

from __future__ import annotations

import builtins
import contextlib
import ctypes
import fcntl
import gc
import inspect
import io
import logging
import os
import pickle
import shutil
import signal
import struct
import sys
import tempfile
import threading
import time
import traceback
import warnings
from collections.abc import Callable
from stat import S_ISREG
from typing import Any, TypeVar, cast
from unittest import mock

from .apps import seed_from_system
from .errors import AlthingError

T = TypeVar("T")

# How long the code may run without a call of `keep_alive`.
SILENCE_SECONDS = 300
# How long it may use no processor time. TensorFlow, for one, can wait for threads that the copy does not have.
IDLE_SECONDS = 10

_WRITING = os.O_WRONLY | os.O_RDWR
_TRACKERS = ("wandb", "mlflow", "comet_ml", "neptune", "clearml", "aim", "swanlab")
# A project may hold an instance of these from before the dry run. Their threads are not in the copy.
_WRITERS = (
    ("torch.utils.tensorboard", "SummaryWriter"),
    ("tensorboardX", "SummaryWriter"),
    ("wandb.sdk.wandb_run", "Run"),
)
_FORBIDDEN_EVENTS = ("socket.connect", "socket.sendto", "subprocess.Popen", "os.system", "os.exec", "os.posix_spawn")

# From linux/landlock.h and linux/prctl.h. The rights are those of the first version that change a file or a folder.
_CREATE_RULESET, _ADD_RULE, _RESTRICT_SELF, _SET_NO_NEW_PRIVILEGES = 444, 445, 446, 38
_WRITE_FILE, _CHANGE_ENTRIES, _REFER = 0x2, 0x1FF0, 0x2000


class DryRunError(Exception):
    """The code has failed. The message names its exception and the line."""


def try_apart(function: Callable[[], T]) -> T:
    """Returns the result of a dry run, which must be picklable. The global generators are seeded by the system.

    Raises:
        AlthingError: if the function raises one.
        DryRunError: if it raises anything else, crashes or hangs.
    """
    if hasattr(sys.modules.get("torch"), "compile"):
        # PyTorch 2 imports this for its first optimizer, which would take seconds in every copy.
        __import__("torch._dynamo")
    with tempfile.TemporaryDirectory() as scratch:
        reading, writing = os.pipe()
        with warnings.catch_warnings():
            # Python warns of other threads. If the copy waits for one of them, its alarm ends it.
            warnings.simplefilter("ignore", DeprecationWarning)
            child = os.fork()
        if child == 0:
            try:
                with open(writing, "wb") as pipe:
                    _isolate(os.path.realpath(scratch), writing)
                    pipe.write(_run(function))
            finally:
                os._exit(0)

        os.close(writing)
        try:
            with open(reading, "rb") as pipe:
                outcome = pipe.read()
        finally:
            os.kill(child, signal.SIGKILL)
            os.waitpid(child, 0)

    result, error = pickle.loads(outcome) if outcome else (None, DryRunError("a crash, or no progress"))
    if error is not None:
        raise error
    return cast(T, result)


def keep_alive() -> None:
    """Gives the dry run that calls it more time."""
    signal.alarm(SILENCE_SECONDS)


def describe_error(error: BaseException) -> str:
    """Returns an exception's type and message, and the last line outside libraries that it has passed."""
    frames = traceback.extract_tb(error.__traceback__)
    libraries = ("-packages", "althing_node", "/flwr/", os.path.dirname(os.__file__))
    own = [one for one in frames if not any(part in one.filename for part in libraries)]
    place = f" at {os.path.basename(own[-1].filename)}:{own[-1].lineno}" if own else ""
    return f"{type(error).__name__}({str(error)[:200]}){place}"


def _run(function: Callable[[], object]) -> bytes:
    try:
        return pickle.dumps((function(), None))
    except AlthingError as error:
        return pickle.dumps((None, error))
    except BaseException as error:
        return pickle.dumps((None, DryRunError(describe_error(error))))


def _isolate(scratch: str, kept_descriptor: int) -> None:
    # A collection would copy every page of the original process, and could run its finalizers.
    gc.freeze()
    signal.signal(signal.SIGALRM, signal.SIG_DFL)
    keep_alive()
    _discard_open_outputs(kept_descriptor)
    if (torch := sys.modules.get("torch")) is not None:
        # OpenMP would wait for the threads of the original process.
        torch.set_num_threads(1)
        # A copy cannot use CUDA once it has started. Optimizers call it whenever it is available, even for CPU tensors.
        torch.cuda.is_available = lambda: False
    seed_from_system()
    _silence_trackers()
    _Overlay(scratch).install()
    _forbid_native_writes(scratch)
    threading.Thread(target=_exit_when_idle, daemon=True).start()
    vars(time)["sleep"] = lambda _: None


def _exit_when_idle() -> None:
    while True:
        before = time.process_time()
        threading.Event().wait(IDLE_SECONDS)
        if time.process_time() - before < 0.01:
            os._exit(1)


def _discard_open_outputs(kept_descriptor: int) -> None:
    nowhere = os.open(os.devnull, os.O_RDWR)
    for descriptor in {*map(int, os.listdir("/dev/fd"))} - {kept_descriptor, nowhere}:
        # The listing's own descriptor is closed by now.
        with contextlib.suppress(OSError):
            if fcntl.fcntl(descriptor, fcntl.F_GETFL) & _WRITING:
                os.dup2(nowhere, descriptor)
    sys.stdout = sys.stderr = io.TextIOWrapper(io.FileIO(nowhere, "w"), errors="ignore")
    # A handler may rotate its file, or open it with the `open` that it has kept.
    logging.disable(sys.maxsize)


def _silence_trackers() -> None:
    for path, name in _WRITERS:
        if (kind := getattr(sys.modules.get(path), name, None)) is not None:
            for method in [key for key, _ in inspect.getmembers(kind, inspect.isfunction) if not key.startswith("_")]:
                setattr(kind, method, mock.MagicMock())
    for name in _TRACKERS:
        module = sys.modules.setdefault(name, mock.MagicMock())
        for key, value in list(vars(module).items()):
            if inspect.isroutine(value) and not key.startswith("_"):
                setattr(module, key, mock.MagicMock())


class _Overlay:
    """Gives each path that Python code writes to a shadow in the scratch folder, which reading then prefers."""

    def __init__(self, scratch: str):
        self._scratch = scratch
        self._stat, self._mkdir, self._open, self._rename = os.lstat, os.mkdir, os.open, os.replace

    def install(self) -> None:
        # A library that writes in native code, such as h5py, then finds the scratch folder behind a relative path.
        os.chdir(self._make_folder(self._scratch + os.getcwd()))
        tempfile.tempdir = self._scratch

        vars(builtins)["open"] = vars(io)["open"] = self._wrap_open(open)
        for name in ("stat", "lstat", "listdir", "scandir", "access"):
            vars(os)[name] = self._redirect(getattr(os, name), self._for_reading)
        for name in ("mkdir", "chmod", "utime"):
            vars(os)[name] = self._redirect(getattr(os, name), self._for_writing)
        for name in ("remove", "unlink", "rmdir"):
            vars(os)[name] = self._ignore_absence(self._redirect(getattr(os, name), self._for_writing))
        vars(os)["rename"] = vars(os)["replace"] = self._ignore_absence(self._move)
        vars(os)["open"] = self._open_descriptor
        if (torch := sys.modules.get("torch")) is not None:
            save = torch.save
            vars(torch)["save"] = lambda obj, f, *args, **options: save(obj, self._for_writing(f), *args, **options)
        sys.addaudithook(self._audit)

    def _audit(self, event: str, args: tuple[Any, ...]) -> None:
        """Stops what has got past the replaced functions."""
        is_writing = event == "open" and args[2] & _WRITING
        is_change = is_writing or event in ("os.mkdir", "os.remove", "os.rename", "os.rmdir")
        path = os.path.abspath(os.fsdecode(args[0])) if is_change and self._locate(args[0]) else None
        if event in _FORBIDDEN_EVENTS or (path and not path.startswith(self._scratch)):
            raise PermissionError(f"{event} is not available in a dry run")

    def _locate(self, path: Any) -> tuple[str, str] | None:
        """Returns the real path and its shadow, or None for a descriptor, a file object or a device."""
        if not isinstance(path, (str, bytes, os.PathLike)):
            return None
        real = os.path.abspath(os.fsdecode(path)).removeprefix(self._scratch) or "/"
        return None if real.startswith(("/dev/", "/proc/")) else (real, self._scratch + real)

    def _find_mode(self, path: str) -> int | None:
        try:
            return self._stat(path).st_mode
        except OSError:
            return None

    def _for_reading(self, path: Any) -> Any:
        if (paths := self._locate(path)) is None:
            return path
        real, shadow = paths
        mode = self._find_mode(shadow)
        return shadow if mode is not None and (S_ISREG(mode) or self._find_mode(real) is None) else real

    def _for_writing(self, path: Any) -> Any:
        if (paths := self._locate(path)) is None:
            return path
        self._make_folder(os.path.dirname(paths[1]))
        return paths[1]

    def _make_folder(self, path: str) -> str:
        if self._find_mode(path) is None:
            self._make_folder(os.path.dirname(path))
            self._mkdir(path)
        return path

    def _move(self, source: Any, target: Any, **options: Any) -> None:
        self._rename(self._for_writing(source), self._for_writing(target), **options)

    def _open_descriptor(self, path: Any, flags: int, *args: Any, **options: Any) -> int:
        locate = self._for_writing if flags & _WRITING else self._for_reading
        return int(self._redirect(self._open, locate)(path, flags, *args, **options))

    def _wrap_open(self, real_open: Callable[..., Any]) -> Callable[..., Any]:
        def open_shadow(file: Any, mode: str = "r", *args: Any, **options: Any) -> Any:
            source = self._for_reading(file)
            target = self._for_writing(file) if {*"wax+"} & {*mode} else source
            if "r" in mode and source != target:
                with real_open(source, "rb") as original, real_open(target, "wb") as copy:
                    shutil.copyfileobj(original, copy)
            return real_open(target, mode, *args, **options)

        return open_shadow

    @staticmethod
    def _redirect(function: Callable[..., Any], locate: Callable[[Any], Any]) -> Callable[..., Any]:
        def call(path: Any = ".", *args: Any, **options: Any) -> Any:
            return function(path if options.get("dir_fd") is not None else locate(path), *args, **options)

        return call

    @staticmethod
    def _ignore_absence(function: Callable[..., Any]) -> Callable[..., None]:
        """A real file has no shadow to remove or move, and stays."""

        def call(*args: Any, **options: Any) -> None:
            with contextlib.suppress(FileNotFoundError):
                function(*args, **options)

        return call


def _forbid_native_writes(scratch: str) -> None:
    """Has Linux's Landlock, if there is one, deny changes outside the scratch folder."""
    if sys.platform != "linux":
        return
    libc = ctypes.CDLL(None)
    version = libc.syscall(_CREATE_RULESET, None, ctypes.c_size_t(0), 1)
    if version < 1:
        return

    rights = _WRITE_FILE | _CHANGE_ENTRIES | (_REFER if version >= 2 else 0)
    ruleset = libc.syscall(_CREATE_RULESET, struct.pack("=Q", rights), ctypes.c_size_t(8), 0)
    for path, allowed in ((scratch + "/", rights), (os.devnull, _WRITE_FILE)):
        # Python's own `open` would now be redirected.
        descriptor = libc.open(os.fsencode(path), os.O_PATH)
        libc.syscall(_ADD_RULE, ruleset, 1, struct.pack("=Qi", allowed, descriptor), 0)
    libc.prctl(_SET_NO_NEW_PRIVILEGES, *map(ctypes.c_ulong, (1, 0, 0, 0)))
    libc.syscall(_RESTRICT_SELF, ruleset, 0)
