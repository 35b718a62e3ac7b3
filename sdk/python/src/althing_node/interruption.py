"""Stops the user's code from another thread, when the job that it computes for has ended."""

from __future__ import annotations

import ctypes
import signal
import sys
import threading
import time
from collections.abc import Callable
from types import FrameType
from typing import TypeVar

# How often a pending interruption looks for a safe place.
RETRY_SECONDS = 0.05
# Code that has caught the exception, or is still cleaning up after this long, is interrupted again.
REPEAT_SECONDS = 10
# An exception in one of these would leave a context manager half entered or half undone, or would be ignored.
_PROTECTED_METHODS = {"__enter__", "__exit__", "__del__"}

T = TypeVar("T")


class Interrupted(BaseException):
    """Raised inside the user's code. Like `KeyboardInterrupt`, it passes through `except Exception`."""


class Interruption:
    """Lets any thread stop the work that one thread does inside :meth:`run`.

    Python raises the exception between two of its instructions, so a long call into compiled code ends first. In the
    main thread, a signal also wakes calls that sleep or wait.
    """

    def __init__(self) -> None:
        self.is_requested = False
        # The working thread, and its frame of `run`.
        self._scope: tuple[int, FrameType] | None = None
        self._next_time_seconds = 0.0

    def request(self) -> None:
        """Interrupts the current work and all later work. Returns at once."""
        if not self.is_requested:
            self.is_requested = True
            threading.Thread(target=self._insist, daemon=True).start()

    def check(self) -> None:
        """Raises `Interrupted` if that was requested."""
        if self.is_requested:
            raise Interrupted

    def run(self, work: Callable[[], T]) -> T:
        """Returns `work()`, or raises `Interrupted`."""
        is_main = threading.current_thread() is threading.main_thread()
        # Launchers and training libraries use SIGINT, SIGTERM and SIGUSR1. This one is also ignored by default.
        previous = signal.signal(signal.SIGURG, self._on_signal) if is_main else None
        self._scope = threading.get_ident(), sys._getframe()
        try:
            self.check()
            return work()
        finally:
            self._scope = None
            if is_main:
                signal.signal(signal.SIGURG, previous or signal.SIG_DFL)

    def _insist(self) -> None:
        while (scope := self._scope) is not None:
            thread, _ = scope
            if time.monotonic() >= self._next_time_seconds:
                if thread == threading.main_thread().ident:
                    signal.pthread_kill(thread, signal.SIGURG)
                elif self._claim(sys._current_frames().get(thread)):
                    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), ctypes.py_object(Interrupted))
            time.sleep(RETRY_SECONDS)

    def _on_signal(self, _number: int, frame: FrameType | None) -> None:
        if self.is_requested and self._claim(frame):
            raise Interrupted

    def _claim(self, frame: FrameType | None) -> bool:
        """Returns whether the work can be interrupted in this frame, and if so, postpones the next attempt."""
        scope = self._scope
        while scope is not None and frame is not None and frame.f_code.co_name not in _PROTECTED_METHODS:
            frame = frame.f_back
            if frame is scope[1]:
                self._next_time_seconds = time.monotonic() + REPEAT_SECONDS
                return True
        return False
