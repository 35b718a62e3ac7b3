"""Launches FLARE and runs the jobs: in its simulator, or provisioned with a server and a client for each site.

Without jobs the deployment stays idle.
"""

import json
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

from federated_task import JOBS, SITES, TRAINED, check_models
from measurement import FOLDER, LINKS, SETTING, address_of, at_site, say, wait_until

NAMES = [f"site-{site + 1}" for site in range(SITES)]
ADMIN = "admin@example.org"
# A server named localhost listens on loopback only.
SERVER = "server" if LINKS else "localhost"
KITS = FOLDER / "workspace/bench/prod_00"


def write_job():
    job = FOLDER / "job"
    for folder in ("config", "custom"):
        (job / "app" / folder).mkdir(parents=True)
    shutil.copy(Path(__file__).with_name("flare_components.py"), job / "app/custom")
    files = {
        "meta.json": {"name": "bench", "deploy_map": {"app": ["@ALL"]}, "min_clients": SITES},
        "app/config/config_fed_server.json": {
            "format_version": 2,
            "server": {"task_request_interval": SETTING["pollSeconds"]},
            "workflows": [{"id": "fedsgd", "path": "flare_components.FedSgd"}],
        },
        "app/config/config_fed_client.json": {
            "format_version": 2,
            "default_task_fetch_interval": SETTING["pollSeconds"],
            "executors": [{"tasks": ["train"], "executor": {"path": "flare_components.Site"}}],
        },
    }
    for name, content in files.items():
        (job / name).write_text(json.dumps(content))
    return str(job)


def start(module: str, *arguments: object, prefix: Sequence[str] = ()) -> subprocess.Popen[bytes]:
    return subprocess.Popen([*prefix, sys.executable, "-m", f"nvflare.private.fed.app.{module}", *map(str, arguments)])


def provision():
    builders = [
        "workspace.WorkspaceBuilder",
        "static_file.StaticFileBuilder",
        "cert.CertBuilder",
        "signature.SignatureBuilder",
    ]
    participants = [
        {"name": SERVER, "type": "server", "fed_learn_port": 8002, "default_host": address_of(SITES)},
        {"name": ADMIN, "type": "admin", "role": "project_admin"},
        *({"name": name, "type": "client"} for name in NAMES),
    ]
    project = {
        "api_version": 3,
        "name": "bench",
        "participants": [{**participant, "org": "bench"} for participant in participants],
        "builders": [{"path": f"nvflare.lighter.impl.{builder}"} for builder in builders],
    }
    (FOLDER / "project.yml").write_text(json.dumps(project))
    subprocess.run(["nvflare", "provision", "-p", "project.yml"], check=True)


def start_kit(role: str, name: str, prefix: Sequence[str] = ()) -> subprocess.Popen[bytes]:
    """What the kit's start.sh runs, without its watchdog."""
    settings = ["secure_train=true", f"uid={name}", "org=bench", "config_folder=config"]
    return start(f"{role}.{role}_train", "-m", KITS / name, "-s", f"fed_{role}.json", "--set", *settings, prefix=prefix)


def deploy():
    """The server's process, the clients' processes, and an admin's session once all clients are connected."""
    provision()
    server = start_kit("server", SERVER)
    clients = [start_kit("client", name, at_site(site)) for site, name in enumerate(NAMES)]
    # Imported while the others start.
    from nvflare.fuel.flare_api.flare_api import new_secure_session

    session = new_secure_session(ADMIN, str(KITS / ADMIN), timeout=120)
    wait_until(lambda: len(session.get_system_info().client_info) == SITES, [server, *clients])
    return server, clients, session


os.environ["FL_LOG_LEVEL"] = "error"
if SETTING.get("simulated"):
    processes = [start("simulator.simulator", write_job(), "-w", "workspace", "-n", SITES, "-t", SITES)]
else:
    server, clients, session = deploy()
    processes = [server, *clients]
    if not JOBS:
        say("idle", pids=[client.pid for client in clients])
        signal.pause()
    session.submit_job(write_job())
wait_until(TRAINED.exists, processes)
check_models()
