"""Runs a folder's client.py and model.py under FLARE's own FedAvg, in its simulator, and writes reference.json.

reference.py FOLDER ROUNDS ARGUMENTS...   with the script's arguments for each site
"""

import json
import sys
from pathlib import Path

import torch
from nvflare.app_opt.pt.recipes.fedavg import FedAvgRecipe
from nvflare.recipe import SimEnv

if __name__ == "__main__":
    folder, rounds, *arguments = sys.argv[1:]
    sys.path.insert(0, folder)
    from model import Net

    first, workspace = Net(), Path("workspace").absolute()
    torch.save(first.state_dict(), "first.pt")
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

    trained = torch.load(next(workspace.rglob("FL_global_model.pt")), weights_only=False)["model"]
    lines = next(workspace.rglob("round_metrics.jsonl")).read_text().splitlines()
    metrics = [{one["name"]: one["value"] for one in json.loads(line)["aggregated_metrics"]} for line in lines]
    tensors = {name: one.flatten().tolist() for name, one in trained.items()}
    Path("reference.json").write_text(json.dumps({"tensors": tensors, "metrics": metrics}))
