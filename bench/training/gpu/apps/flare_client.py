"""A script for FLARE's Client API."""

import nvflare.client as flare
from network import Network, run_epoch

model = Network()
flare.init()
while flare.is_running():
    model.load_state_dict(flare.receive().params)
    records, loss = run_epoch(model)
    meta = {"NUM_STEPS_CURRENT_ROUND": records}
    flare.send(flare.FLModel(params=model.cpu().state_dict(), metrics={"loss": loss}, meta=meta))
