"""Runs a script, and prints which volumes it trains on and measures. Usage: watch_volumes.py SCRIPT [FATAL_EPOCH]"""

import itertools
import json
import os
import runpy
import signal
import sys

from althing_node.torch.training import TorchModel

script, *fatal = sys.argv[1:]
update, measure, epochs = TorchModel.update, TorchModel._measure, itertools.count(1)


def report(kind, trained, indices):
    paths = sorted(str(trained._records.data[index]["image"]) for index in indices)
    print(json.dumps({"kind": kind, "paths": paths}), flush=True)


def watch_update(trained, records, *settings):
    report("trained", trained, records)
    if [str(next(epochs))] == fatal:
        os.kill(os.getpid(), signal.SIGKILL)
    return update(trained, records, *settings)


def watch_measure(trained, metric, record):
    report("measured", trained, [record])
    return measure(trained, metric, record)


TorchModel.update, TorchModel._measure = watch_update, watch_measure
runpy.run_path(script, run_name="__main__")
