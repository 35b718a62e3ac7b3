"""FedOpt with momentum and a schedule, or FedProx with a head that stays at each site."""

import sys
from pathlib import Path

from model import Net
from nvflare.app_common.filters import ExcludeVars
from nvflare.app_opt.pt.recipes.fedopt import FedOptRecipe
from nvflare.app_opt.pt.recipes.fedprox import FedProxRecipe
from nvflare.recipe import SimEnv

ROUNDS = 4

if __name__ == "__main__":
    script = str(Path(__file__).with_name("client.py"))
    common = {"model": Net(), "min_clients": 3, "num_rounds": ROUNDS, "train_script": script}
    if sys.argv[1] == "fedopt":
        optimizer = {"path": "torch.optim.SGD", "args": {"lr": 0.9, "momentum": 0.6}}
        schedule = {"path": "torch.optim.lr_scheduler.CosineAnnealingLR", "args": {"T_max": ROUNDS, "eta_min": 0.2}}
        recipe = FedOptRecipe(**common, optimizer_args=optimizer, lr_scheduler_args=schedule)
    else:
        recipe = FedProxRecipe(**common, fedprox_mu=2)
        recipe.add_client_output_filter(ExcludeVars(["head.weight", "head.bias"]), tasks=["train"])
    recipe.execute(SimEnv(num_clients=3, workspace_root=str(Path("workspace").absolute())))
