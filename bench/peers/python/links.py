"""Runs a command among hosts that are joined by emulated links: `links.py COMMAND...`.

Each site is a network namespace whose only way out is a TUN device, and the command's own namespace is one more host.
This process carries the IP packets between the devices, so TCP itself is the kernel's.
"""

import fcntl
import heapq
import itertools
import json
import os
import select
import socket
import struct
import subprocess
import sys
import threading
import time
from typing import Any

from measurement import DEVICE, FOLDER, LINKS, SUBNET, address_of, at_site

HOSTS = LINKS["sites"] + 1
# From linux/if_tun.h. With segmentation offload, one read returns several TCP segments, which saves most of the CPU.
TUNSETIFF, TUNSETOFFLOAD = 0x400454CA, 0x400454D0
IFF_TUN_NO_PI_VNET_HDR, TUN_F_CSUM_TSO4 = 0x5001, 0x03
VNET_HEADER_BYTES = 10
SEGMENTS_PER_READ = 11
MTU_BYTES = 1500
# IPv4, and TCP with timestamps.
HEADER_BYTES = 52


def open_host(host: int) -> int:
    """Creates a host's device, and returns its file descriptor."""
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", DEVICE.encode(), IFF_TUN_NO_PI_VNET_HDR))
    fcntl.ioctl(device, TUNSETOFFLOAD, TUN_F_CSUM_TSO4)
    inside = at_site(host) if host < LINKS["sites"] else []
    if inside:
        namespace = FOLDER / f"site-{host}.net"
        namespace.touch()
        subprocess.run(["unshare", f"--net={namespace}", "true"], check=True)
        subprocess.run(["ip", "link", "set", DEVICE, "netns", namespace], check=True)
    commands = [
        f"echo {SEGMENTS_PER_READ} > /proc/sys/net/ipv4/tcp_min_tso_segs",
        "ip link set lo up",
        f"ip link set {DEVICE} mtu {MTU_BYTES} gso_max_segs {SEGMENTS_PER_READ} txqueuelen 10000 up",
        f"ip address add {address_of(host)}/32 dev {DEVICE}",
        # Linux's default, whichever algorithm this machine prefers.
        f"ip route add {SUBNET}0/24 dev {DEVICE} congctl cubic",
    ]
    subprocess.run([*inside, "sh", "-c", " && ".join(commands)], check=True)
    return device


def wire_bytes(frame: bytes) -> int:
    """The size of the IP packets that a frame stands for."""
    size = len(frame) - VNET_HEADER_BYTES
    segment = int.from_bytes(frame[4:6], sys.byteorder)
    return size + (size - HEADER_BYTES - 1) // segment * HEADER_BYTES if segment else size


class Link:
    """One direction of a host's link: a queue that drops what would wait longer than a round trip."""

    def __init__(self, host: int) -> None:
        self.carried_bytes = 0
        rate = LINKS["megabitsPerSecond"]
        self._bits_per_second = 1e6 * (rate if host < LINKS["sites"] else LINKS.get("serverMegabitsPerSecond", rate))
        self._free_at = 0.0

    def carry(self, size: int, now: float) -> float | None:
        """When the packet's last bit has passed, or None if the packet is dropped."""
        if self._free_at - now > LINKS["roundTripMs"] / 1000:
            return None
        self.carried_bytes += size
        self._free_at = max(self._free_at, now) + 8 * size / self._bits_per_second
        return self._free_at


class Router:
    """A packet passes its sender's uplink, its receiver's downlink, and the delay."""

    def __init__(self, devices: list[int]) -> None:
        self.delay_seconds = LINKS["roundTripMs"] / 2000
        self._devices = devices
        self._hosts = {socket.inet_aton(address_of(host)): host for host in range(HOSTS)}
        self._uplinks = {device: Link(host) for host, device in enumerate(devices)}
        self._downlinks = [Link(host) for host in range(HOSTS)]
        # Heaps of (time, order, receiver, size, frame).
        self._leaving: list[tuple[float, int, int, int, bytes]] = []
        self._arriving: list[tuple[float, int, int, int, bytes]] = []
        self._order = itertools.count()
        self._delivered = self._dropped = 0
        self._late_seconds = self._transfer_seconds = self._transfer_until = 0.0

    def accept(self, device: int, now: float) -> None:
        frame = os.read(device, 1 << 16)
        is_ipv4 = frame[VNET_HEADER_BYTES] >> 4 == 4
        receiver = self._hosts.get(frame[VNET_HEADER_BYTES + 16 : VNET_HEADER_BYTES + 20])
        if not is_ipv4 or receiver is None:
            return
        size = wire_bytes(frame)
        left_at = self._uplinks[device].carry(size, now)
        if left_at is None:
            self._dropped += 1
            return
        heapq.heappush(self._leaving, (left_at, next(self._order), receiver, size, frame))
        if size >= MTU_BYTES:
            self._transferring(now, left_at + self.delay_seconds)

    def deliver(self, now: float) -> float:
        """Delivers the packets that are due. Returns the time of the next one."""
        while self._leaving and self._leaving[0][0] <= now:
            left_at, order, receiver, size, frame = heapq.heappop(self._leaving)
            passed_at = self._downlinks[receiver].carry(size, left_at)
            if passed_at is None:
                self._dropped += 1
            else:
                heapq.heappush(self._arriving, (passed_at + self.delay_seconds, order, receiver, size, frame))
        while self._arriving and self._arriving[0][0] <= now:
            due_at, _, receiver, size, frame = heapq.heappop(self._arriving)
            os.write(self._devices[receiver], frame)
            self._delivered += 1
            self._late_seconds += now - due_at
            if size >= MTU_BYTES:
                # Until its acknowledgement is back.
                self._transferring(now, now + self.delay_seconds)
        # A packet reaches the downlink in the order of its time, however late this loop moves it there.
        leaving_at = self._leaving[0][0] + self.delay_seconds if self._leaving else now + 1
        return min(leaving_at, self._arriving[0][0]) if self._arriving else leaving_at

    def counters(self) -> dict[str, Any]:
        return {
            "linkBytes": [link.carried_bytes for link in [*self._uplinks.values(), *self._downlinks]],
            "delivered": self._delivered,
            "dropped": self._dropped,
            "lateSeconds": self._late_seconds,
            "transferSeconds": self._transfer_seconds,
            "cpuSeconds": time.process_time(),
        }

    def _transferring(self, start: float, end: float) -> None:
        if end > self._transfer_until:
            self._transfer_seconds += end - max(start, self._transfer_until)
            self._transfer_until = end


def answer(control: socket.socket, router: Router) -> None:
    """Takes a JSON line that may set `roundTripMs`, and replies with the counters."""
    with control.accept()[0] as caller, caller.makefile() as lines:
        request = json.loads(lines.readline())
        if "roundTripMs" in request:
            router.delay_seconds = request["roundTripMs"] / 2000
        caller.sendall(json.dumps(router.counters()).encode())


def watch(command: subprocess.Popen[bytes]) -> int:
    """Returns a descriptor that becomes readable when the command ends. Conda's Python has no `os.pidfd_open`."""
    ended, running = os.pipe()

    def wait() -> None:
        command.wait()
        os.close(running)

    threading.Thread(target=wait, daemon=True).start()
    return ended


def main() -> None:
    devices = [open_host(host) for host in range(HOSTS)]
    router = Router(devices)
    control = socket.create_server(str(FOLDER / "links.sock"), family=socket.AF_UNIX)
    command = subprocess.Popen(sys.argv[1:])
    ended = watch(command)
    sources = [*devices, control.fileno(), ended]
    while True:
        due_at = router.deliver(time.monotonic())
        # Unlike poll and epoll, select does not round its timeout up to a millisecond.
        for source in select.select(sources, [], [], max(0, due_at - time.monotonic()))[0]:
            if source == ended:
                sys.exit(command.wait())
            elif source == control.fileno():
                answer(control, router)
            else:
                router.accept(source, time.monotonic())


main()
