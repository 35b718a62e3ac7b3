"""Loaded by every Python process of a measurement: connections to anything but loopback and the emulated sites fail
before the system call.

FLARE finds its own address by connecting a UDP socket to a private one, and takes 127.0.0.1 if that fails.
"""

import errno
import socket

_connect = socket.socket.connect
_SITES = "198.18.0."


def _connect_inside(self, address):
    if self.family in (socket.AF_INET, socket.AF_INET6) and address[0] not in ("localhost", "127.0.0.1", "::1"):
        if not address[0].startswith(_SITES):
            raise OSError(errno.ENETUNREACH, f"{address[0]} is outside the sandbox")
    _connect(self, address)


socket.socket.connect = _connect_inside
