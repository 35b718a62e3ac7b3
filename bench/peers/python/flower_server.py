"""The ServerApp: every job in turn, under SecAgg+."""

import time

from federated_task import JOBS, SITES, TRAINED, GlobalModel
from flwr.common import ndarrays_to_parameters, parameters_to_ndarrays
from flwr.server import LegacyContext, ServerConfig
from flwr.server.strategy import FedAvg
from flwr.server.workflow import DefaultWorkflow, SecAggPlusWorkflow
from flwr.serverapp import ServerApp
from measurement import say

POLL_SECONDS = 0.25


class EagerGrid:
    """A grid that asks for replies more often than every three seconds."""

    def __init__(self, grid):
        self._grid = grid

    def __getattr__(self, name):
        return getattr(self._grid, name)

    def send_and_receive(self, messages, *, timeout=None):
        waiting, replies = set(self._grid.push_messages(messages)), []
        while waiting:
            time.sleep(POLL_SECONDS)
            replies.extend(self._grid.pull_messages(waiting))
            waiting -= {reply.metadata.reply_to_message_id for reply in replies}
        return replies


class FedSgd(FedAvg):
    def __init__(self, model):
        super().__init__(
            fraction_evaluate=0,
            min_fit_clients=SITES,
            min_available_clients=SITES,
            initial_parameters=ndarrays_to_parameters([model.parameters]),
            on_fit_config_fn=lambda number: {"job": model.name, "round": number},
        )
        self._model = model

    def aggregate_fit(self, server_round, results, failures):
        # After SecAgg+ every result holds the mean.
        self._model.step(SITES * parameters_to_ndarrays(results[0][1].parameters)[0])
        say("round", job=self._model.name, round=server_round)
        return ndarrays_to_parameters([self._model.parameters]), {}


app = ServerApp()


@app.main()
def main(grid, context):
    secure_sum = SecAggPlusWorkflow(num_shares=SITES, reconstruction_threshold=SITES // 2 + 1, max_weight=1)
    try:
        for name, job in JOBS.items():
            model = GlobalModel(name)
            legacy = LegacyContext(context, ServerConfig(num_rounds=job["rounds"]), FedSgd(model))
            say("round", job=name, round=0)
            DefaultWorkflow(fit_workflow=secure_sum)(EagerGrid(grid), legacy)
            model.save()
    finally:
        TRAINED.touch()
