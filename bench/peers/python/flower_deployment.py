"""Launches a SuperLink and a SuperNode for each site, and runs the jobs. Without jobs they stay idle."""

import os
import shutil
import signal
import subprocess
from pathlib import Path

from federated_task import JOBS, SITES, TRAINED, check_models
from measurement import FOLDER, address_of, at_site, is_listening, say, wait_until

PORT = 8000
CONNECTION = f"""
[superlink]
default = "bench"
[superlink.bench]
address = "127.0.0.1:{PORT}"
insecure = true
"""
PROJECT = """
[project]
name = "bench"
version = "1.0.0"
[tool.flwr.app]
publisher = "althing"
[tool.flwr.app.components]
serverapp = "flower_server:app"
clientapp = "flower_client:app"
"""


def start_node(site):
    addresses = [f"--superlink={address_of(SITES)}:{PORT}", f"--port={PORT + 1 + site}"]
    with open(FOLDER / f"site-{site}.log", "w") as log:
        command = ["flower-supernode", "--insecure", *addresses, f"--node-config=site={site}"]
        return subprocess.Popen([*at_site(site), *command], stderr=log)


def submit():
    home, app = FOLDER / ".flwr", FOLDER / "app"
    home.mkdir(exist_ok=True)
    (home / "config.toml").write_text(CONNECTION)
    app.mkdir()
    (app / "pyproject.toml").write_text(PROJECT)
    for module in ("flower_server.py", "flower_client.py"):
        shutil.copy(Path(__file__).with_name(module), app)
    subprocess.run(["flwr", "run", app, "bench"], check=True)


if JOBS:
    os.environ["FLWR_SUPEREXEC_TASK_POLL_INTERVAL"] = "0.25"
listening = ["--host=0.0.0.0", f"--port={PORT}"]
link = subprocess.Popen(["flower-superlink", "--insecure", *listening, "--disable-runtime-dependency-installation"])
nodes = [start_node(site) for site in range(SITES)]
wait_until(lambda: is_listening(PORT), [link, *nodes])
if JOBS:
    submit()
    wait_until(TRAINED.exists, [link, *nodes])
    check_models()
else:
    wait_until(lambda: all("SuperNode ID" in log.read_text() for log in FOLDER.glob("site-*.log")), [link, *nodes])
    say("idle", pids=[node.pid for node in nodes])
    signal.pause()
