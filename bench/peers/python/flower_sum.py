"""CPU of one secure sum by Flower's own SecAgg+ workflow and client mod, in one process, with no transport."""

import copy
import time
from types import SimpleNamespace

from measurement import SETTING, say

import numpy as np
from flwr.app import Context, RecordDict
from flwr.client import NumPyClient
from flwr.client.mod import secaggplus_mod
from flwr.clientapp import ClientApp
from flwr.common import ndarrays_to_parameters, parameters_to_ndarrays
from flwr.server import LegacyContext, ServerConfig
from flwr.server.strategy import FedAvg
from flwr.server.workflow import DefaultWorkflow, SecAggPlusWorkflow
from flwr.supercore.task_identity import TaskIdentity

PARTICIPANTS, SHARES, MODULUS = SETTING["participants"], SETTING["shares"], 2 ** SETTING["bits"]
LEVELS = MODULUS >> PARTICIPANTS.bit_length()
random = np.random.default_rng()
INPUTS = {node: random.random(SETTING["parameters"], np.float32) for node in range(2, 2 + PARTICIPANTS)}


def context_of(node):
    return Context(run_id=1, node_id=node, node_config={}, state=RecordDict(), run_config={})


class Participant(NumPyClient):
    def __init__(self, node):
        self._node = node

    def fit(self, parameters, config):
        return [INPUTS[self._node]], 1, {}


class MeteredGrid:
    """Hands each message to its client, and counts the clients' CPU."""

    run = SimpleNamespace(run_id=1)

    def __init__(self):
        self.client_seconds = self.copy_seconds = 0
        self._contexts = {node: context_of(node) for node in INPUTS}
        self._app = ClientApp(client_fn=lambda context: Participant(context.node_id).to_client(), mods=[secaggplus_mod])

    def get_node_ids(self):
        return list(INPUTS)

    def send_and_receive(self, messages, *, timeout=None):
        started = time.process_time()
        # Messages share their content, which clients change.
        messages = [copy.deepcopy(message) for message in messages]
        copied = time.process_time()
        replies = [self._app(message, self._contexts[message.metadata.dst_node_id]) for message in messages]
        self.copy_seconds += copied - started
        self.client_seconds += time.process_time() - copied
        return replies


class KeepMean(FedAvg):
    """Spares the server FedAvg's average of results that are all the same."""

    def aggregate_fit(self, server_round, results, failures):
        self.mean = results[0][1].parameters
        return None, {}


TaskIdentity.run_id = TaskIdentity.node_id = TaskIdentity.task_id = 1
grid = MeteredGrid()
strategy = KeepMean(fraction_evaluate=0, initial_parameters=ndarrays_to_parameters([np.zeros(1)]))
secure_sum = SecAggPlusWorkflow(
    SHARES, SHARES // 2 + 1, max_weight=1.0, clipping_range=1.0, quantization_range=LEVELS, modulus_range=MODULUS
)
before = time.process_time()
DefaultWorkflow(fit_workflow=secure_sum)(grid, LegacyContext(context_of(1), ServerConfig(num_rounds=1), strategy))
seconds = time.process_time() - before - grid.copy_seconds
np.testing.assert_allclose(parameters_to_ndarrays(strategy.mean)[0], sum(INPUTS.values()) / PARTICIPANTS, atol=2 / LEVELS)
say("result", participant=grid.client_seconds / PARTICIPANTS, coordinator=seconds - grid.client_seconds, all=seconds)
