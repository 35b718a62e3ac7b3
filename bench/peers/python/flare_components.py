"""FLARE's controller and executor. The stock FedAvg and script runner wait in fixed polls, which these avoid.

Vectors travel as bytes inside the messages: FLARE would fetch each array in a download of its own. For the same
reason, a quantized job calls FLARE's filters here, before a vector becomes bytes, and not in the job's filter chain.
"""

from queue import SimpleQueue

import numpy as np
from federated_task import JOBS, SITES, TRAINED, GlobalModel, site_update
from measurement import say
from nvflare.apis.controller_spec import Task
from nvflare.apis.dxo import DXO, DataKind
from nvflare.apis.executor import Executor
from nvflare.apis.fl_context import FLContext
from nvflare.apis.impl.controller import Controller
from nvflare.apis.shareable import Shareable


def pack(name: str, vector: np.ndarray, context: FLContext) -> Shareable:
    """Returns the form in which a float32 vector of a job travels."""
    if not JOBS[name].get("isQuantized"):
        return Shareable({"values": vector.tobytes()})
    # Only the environment of quantized jobs has PyTorch, which these filters import.
    from nvflare.app_opt.pt.quantization.quantizer import ModelQuantizer

    dxo = ModelQuantizer("float16").process_dxo(DXO(DataKind.WEIGHTS, {"all": vector}), Shareable(), context)
    return Shareable({"values": dxo.data["all"].tobytes(), "quantization": dxo.meta})


def unpack(packed: Shareable, context: FLContext) -> np.ndarray:
    """Undoes `pack`."""
    if "quantization" not in packed:
        return np.frombuffer(packed["values"], np.float32)
    from nvflare.app_opt.pt.quantization.dequantizer import ModelDequantizer

    dxo = DXO(DataKind.WEIGHTS, {"all": np.frombuffer(packed["values"], np.float16)}, dict(packed["quantization"]))
    return np.asarray(ModelDequantizer().process_dxo(dxo, Shareable(), context).data["all"])


class Site(Executor):
    def execute(self, task_name, shareable, fl_ctx, abort_signal):
        site = int(fl_ctx.get_identity_name().removeprefix("site-")) - 1
        parameters = unpack(shareable, fl_ctx)
        update, accuracy = site_update(shareable["job"], site, shareable["round"], parameters)
        return Shareable({**pack(shareable["job"], update, fl_ctx), "accuracy": accuracy})


class FedSgd(Controller):
    def start_controller(self, fl_ctx):
        self._results = SimpleQueue()

    def control_flow(self, abort_signal, fl_ctx):
        for name, job in JOBS.items():
            model = GlobalModel(name)
            for number in range(1, job["rounds"] + 1):
                data = Shareable({"job": name, "round": number, **pack(name, model.parameters, fl_ctx)})
                self.broadcast(Task("train", data, result_received_cb=self._receive), fl_ctx, min_responses=SITES)
                model.step(sum(unpack(self._results.get(), fl_ctx) for _ in range(SITES)))
                say("round", job=name, round=number)
            model.save()

    def stop_controller(self, fl_ctx):
        TRAINED.touch()

    def _receive(self, client_task, fl_ctx):
        self._results.put(client_task.result)
