"""Takes as many steps as its site's number, on invented records. With FAIL_IN_ROUND, it fails in that round."""

import copy
import os

import nvflare.client as flare
import torch
from model import Net
from nvflare.app_opt.pt.fedproxloss import PTFedProxLoss

flare.init()
number = int(flare.get_site_name().removeprefix("site-"))
features = number + torch.randn(16, 4, generator=torch.Generator().manual_seed(number))
targets = features.sum(1).sin() + number
model = Net()

while flare.is_running():
    received = flare.receive()
    if os.environ.get("FAIL_IN_ROUND") == str(received.current_round):
        raise ZeroDivisionError("in the script")
    model.load_state_dict(received.params, strict=False)
    loss = (model.eval()(features) - targets).square().mean().item()

    anchor, pull = copy.deepcopy(model), PTFedProxLoss(received.meta.get("fedprox_mu", 0))
    optimizer = torch.optim.SGD(model.train().parameters(), 0.05)
    for _ in range(number + 1):
        optimizer.zero_grad()
        ((model(features) - targets).square().mean() + pull(model, anchor)).backward()
        optimizer.step()
    meta = {"NUM_STEPS_CURRENT_ROUND": number + 1}
    flare.send(flare.FLModel(params=model.state_dict(), metrics={"val_loss": loss}, meta=meta))
