"""Runs a project under FLARE itself, in its simulator, and writes reference.json.

reference.py JOB.py ARGUMENTS...          runs that job, whose workspace must be ./workspace
reference.py FOLDER ROUNDS ARGUMENTS...   runs client.py and model.py under FedAvg, with the arguments for each site
"""

import json
import runpy
import sys
from pathlib import Path

import torch
from nvflare.app_opt.pt.recipes.fedavg import FedAvgRecipe
from nvflare.recipe import SimEnv

workspace = Path("workspace").absolute()


def run_fedavg(folder, rounds, *arguments):
    sys.path.insert(0, folder)
    from model import Net

    torch.save(Net().state_dict(), "first.pt")
    sites = {f"site-{place}": {"train_args": text} for place, text in enumerate(arguments, 1)}
    recipe = FedAvgRecipe(
        model={"class_path": "model.Net"},
        initial_ckpt=str(Path("first.pt").absolute()),
        min_clients=len(sites),
        num_rounds=int(rounds),
        train_script=f"{folder}/client.py",
        per_site_config=sites,
    )
    recipe.add_server_file(f"{folder}/model.py")
    recipe.execute(SimEnv(clients=list(sites), workspace_root=str(workspace)))


if __name__ == "__main__":
    del sys.argv[0]
    if sys.argv[0].endswith(".py"):
        sys.path.insert(0, str(Path(sys.argv[0]).parent))
        runpy.run_path(sys.argv[0], run_name="__main__")
    else:
        run_fedavg(*sys.argv)

    trained = torch.load(next(workspace.rglob("FL_global_model.pt")), weights_only=False)["model"]
    lines = [line for file in workspace.rglob("round_metrics.jsonl") for line in file.read_text().splitlines()]
    metrics = [{one["name"]: one["value"] for one in json.loads(line)["aggregated_metrics"]} for line in lines]
    tensors = {name: one.flatten().tolist() for name, one in trained.items()}
    Path("reference.json").write_text(json.dumps({"tensors": tensors, "metrics": metrics}))
