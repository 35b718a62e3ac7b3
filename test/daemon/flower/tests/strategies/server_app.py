"""Runs the strategy that the run configuration builds, and saves its model and its federated losses."""

import json
import os
from pathlib import Path

import flwr.server
import numpy

app = flwr.server.ServerApp()


@app.main()
def main(grid, context):
    if os.environ.get("FLOWER_API") == "older":
        import older_strategies as strategies
    else:
        import message_strategies as strategies

    strategy = eval(context.run_config["strategy"], vars(strategies))
    arrays, losses = strategies.run(strategy, grid, context.run_config["rounds"])
    numpy.savez("final_model.npz", *arrays)
    Path("losses.json").write_text(json.dumps(losses))
