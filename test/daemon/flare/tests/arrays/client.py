"""Handles one task and ends, as under FLARE's launch_once=False. Each round adds the mean of the sites' numbers."""

import argparse
import os

import numpy
import nvflare.client as flare
from nvflare.app_common.np.constants import NPConstants

parser = argparse.ArgumentParser()
parser.add_argument("--fail-in-round", type=int)
args = parser.parse_args()

flare.init()
number = int(flare.get_site_name().removeprefix("site-"))
received = flare.receive()
if received.current_round == args.fail_in_round:
    raise ZeroDivisionError("in the script")

values = received.params[NPConstants.NUMPY_KEY]
flare.send(
    flare.FLModel(
        params_type="DIFF",
        params={NPConstants.NUMPY_KEY: numpy.full_like(values, number)},
        metrics={"distance": abs(values.mean() - float(os.environ["TARGET"]))},
        meta={"NUM_STEPS_CURRENT_ROUND": [1, 1, 2][number - 1]},
    )
)
