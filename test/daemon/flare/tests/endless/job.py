"""Gives the script its first model and its rounds."""

from nvflare.app_common.np.recipes.fedavg import NumpyFedAvgRecipe

recipe = NumpyFedAvgRecipe(model=[1, 2], train_script="client.py", min_clients=3, num_rounds=2)
