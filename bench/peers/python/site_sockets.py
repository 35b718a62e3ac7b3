"""TCP connections between emulated sites."""

import socket
from ctypes import CDLL

from measurement import FOLDER, address_of

CLONE_NEWNET = 0x40000000


def socket_at(site: int) -> socket.socket:
    """Moves this thread to the site. A socket stays in the namespace that it was created in."""
    with open(FOLDER / f"site-{site}.net") as namespace:
        if CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(f"cannot enter site {site}")
    return socket.socket()


def connect(sender: int, receiver: int) -> tuple[socket.socket, socket.socket]:
    with socket_at(receiver) as listener:
        listener.bind((address_of(receiver), 0))
        listener.listen()
        near = socket_at(sender)
        near.connect(listener.getsockname())
        return near, listener.accept()[0]
