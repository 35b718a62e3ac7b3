"""Loaded by every Python process of a measurement: connections to anything but loopback fail before the system call.

FLARE finds its own address by connecting a UDP socket to a private one, and takes 127.0.0.1 if that fails.
"""

import errno
import socket

_connect = socket.socket.connect


def _connect_to_loopback(self, address):
    if self.family in (socket.AF_INET, socket.AF_INET6) and address[0] not in ("localhost", "127.0.0.1", "::1"):
        raise OSError(errno.ENETUNREACH, f"{address[0]} is not loopback")
    _connect(self, address)


socket.socket.connect = _connect_to_loopback
