"""FedProx at one site. Its arguments are the script's."""

import sys
from pathlib import Path

from model import Net
from nvflare.app_opt.pt.recipes.fedprox import FedProxRecipe
from nvflare.recipe import SimEnv

if __name__ == "__main__":
    script = str(Path(__file__).with_name("client.py"))
    arguments = " ".join(sys.argv[1:])
    recipe = FedProxRecipe(
        model=Net(), min_clients=1, num_rounds=3, train_script=script, train_args=arguments, fedprox_mu=1
    )
    recipe.execute(SimEnv(num_clients=1, workspace_root=str(Path("workspace").absolute())))
