"""FedAvg at one site."""

from pathlib import Path

from model import Net
from nvflare.app_opt.pt.recipes.fedavg import FedAvgRecipe
from nvflare.recipe import SimEnv

if __name__ == "__main__":
    script = str(Path(__file__).with_name("client.py"))
    recipe = FedAvgRecipe(model=Net(), min_clients=1, num_rounds=3, train_script=script, key_metric="eval_loss")
    recipe.execute(SimEnv(num_clients=1, workspace_root=str(Path("workspace").absolute())))
