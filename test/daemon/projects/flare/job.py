import argparse

from nvflare.app_common.np.recipes.fedavg import NumpyFedAvgRecipe
from nvflare.recipe import SimEnv

parser = argparse.ArgumentParser()
parser.add_argument("--n_clients", type=int, default=2)
parser.add_argument("--num_rounds", type=int, default=2)
args = parser.parse_args()

recipe = NumpyFedAvgRecipe(
    name="steps", min_clients=args.n_clients, num_rounds=args.num_rounds, model=[0.0, 0.0], train_script="client.py"
)
recipe.execute(SimEnv(num_clients=args.n_clients))
