"""Runs FedAvg and saves the final model."""

import numpy
from flwr.app import ArrayRecord, Context
from flwr.serverapp import Grid, ServerApp
from flwr.serverapp.strategy import FedAvg

from .task import initial_parameters

app = ServerApp()


@app.main()  # type: ignore[untyped-decorator]
def main(grid: Grid, context: Context) -> None:
    result = FedAvg().start(grid, ArrayRecord(initial_parameters()), context.run_config["num-server-rounds"])
    numpy.savez("final_model.npz", *result.arrays.to_numpy_ndarrays())
