"""How a script talks to the benchmark. Import it before any peer: it ends the process outside the sandbox."""

import json
import os
import socket
import sys
import time
from pathlib import Path

# The device and the addresses of links.py. The subnet is reserved for benchmarks (RFC 2544).
DEVICE = "emulated"
SUBNET = "198.18.0."

if [name for _, name in socket.if_nameindex() if name != DEVICE] != ["lo"] or "BENCH_SETTING" not in os.environ:
    sys.exit("Peers run only in a loopback-only network namespace. Use: npm run bench -- peers")

SETTING = json.loads(os.environ["BENCH_SETTING"])
FOLDER = Path(os.environ["HOME"])
LINKS = json.loads(os.environ.get("BENCH_LINKS", "null"))


def address_of(host: int) -> str:
    """The address of a site. The host after the last site is the launcher's, where a server runs."""
    return f"{SUBNET}{host + 1}" if LINKS else "127.0.0.1"


def at_site(site: int) -> list[str]:
    """The prefix that runs a command at a site."""
    return ["nsenter", f"--net={FOLDER}/site-{site}.net"] if LINKS else []


def say(event, **facts):
    """Sends one JSON line. A socket, because the frameworks capture what their processes print."""
    with socket.socket(socket.AF_UNIX) as channel:
        channel.connect(str(FOLDER / "events.sock"))
        channel.sendall(json.dumps({"event": event, **facts}).encode() + b"\n")


def wait_until(is_done, processes):
    """Polls, and ends the measurement if one of the processes ends first."""
    while not is_done():
        for process in processes:
            if process.poll() is not None:
                sys.exit(f"{process.args} ended with code {process.returncode}")
        time.sleep(0.1)


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0
