"""Its first argument is the command that starts the script, and the others are the script's."""

import sys

import torch
from nvflare.app_opt.pt.recipes.fedavg import FedAvgRecipe
from nvflare.recipe import SimEnv

torch.manual_seed(0)
command, *arguments = sys.argv[1:]
recipe = FedAvgRecipe(
    model=torch.nn.Linear(4, 1),
    min_clients=3,
    num_rounds=3,
    train_script="client.py",
    train_args=" ".join(arguments),
    launch_external_process=True,
    command=command,
)
recipe.execute(SimEnv(num_clients=3))
