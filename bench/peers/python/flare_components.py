"""FLARE's controller and executor. The stock FedAvg and script runner wait in fixed polls, which these avoid.

Vectors travel as bytes inside the messages: FLARE would fetch each array in a download of its own.
"""

from queue import SimpleQueue

import numpy as np
from federated_task import JOBS, SITES, TRAINED, GlobalModel, site_update
from measurement import say
from nvflare.apis.controller_spec import Task
from nvflare.apis.executor import Executor
from nvflare.apis.impl.controller import Controller
from nvflare.apis.shareable import Shareable


class Site(Executor):
    def execute(self, task_name, shareable, fl_ctx, abort_signal):
        site = int(fl_ctx.get_identity_name().removeprefix("site-")) - 1
        parameters = np.frombuffer(shareable["parameters"], np.float32)
        update, accuracy = site_update(shareable["job"], site, shareable["round"], parameters)
        return Shareable({"update": update.tobytes(), "accuracy": accuracy})


class FedSgd(Controller):
    def start_controller(self, fl_ctx):
        self._results = SimpleQueue()

    def control_flow(self, abort_signal, fl_ctx):
        for name, job in JOBS.items():
            model = GlobalModel(name)
            for number in range(1, job["rounds"] + 1):
                data = Shareable({"job": name, "round": number, "parameters": model.parameters.tobytes()})
                self.broadcast(Task("train", data, result_received_cb=self._receive), fl_ctx, min_responses=SITES)
                model.step(sum(np.frombuffer(self._results.get()["update"], np.float32) for _ in range(SITES)))
                say("round", job=name, round=number)
            model.save()

    def stop_controller(self, fl_ctx):
        TRAINED.touch()

    def _receive(self, client_task, fl_ctx):
        self._results.put(client_task.result)
