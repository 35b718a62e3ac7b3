"""Runs a script, and prints which volumes it trains on and measures. Usage: watch_volumes.py SCRIPT [FATAL_EPOCH]"""

import itertools
import json
import os
import runpy
import signal
import sys

from althing_node.answers import Answers
from althing_node.torch.training import TorchModel

script, *fatal = sys.argv[1:]
update, measure, epochs = TorchModel.update, TorchModel._measure, itertools.count(1)
try_out, is_trying = Answers.try_out, False


def report(kind, trained, indices):
    paths = sorted(str(trained._records.data[index]["image"]) for index in indices)
    print(json.dumps({"kind": kind, "paths": paths}), flush=True)


def watch_update(trained, records, *settings):
    report("trained", trained, records)
    if [str(next(epochs))] == fatal:
        os.kill(os.getpid(), signal.SIGKILL)
    return update(trained, records, *settings)


def watch_measure(trained, metric, record):
    if not is_trying:
        report("measured", trained, [record])
    return measure(trained, metric, record)


def watch_try_out(answers, records):
    """Before it attaches, the script tries each metric on some record, and discards the value."""
    global is_trying
    is_trying = True
    unfit = try_out(answers, records)
    is_trying = False
    return unfit


Answers.try_out = watch_try_out
TorchModel.update, TorchModel._measure = watch_update, watch_measure
runpy.run_path(script, run_name="__main__")
