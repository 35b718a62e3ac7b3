"""XGBoost and interpret on pooled records, with their default settings. Reads one table as JSON, prints accuracies."""

import json
import sys
import warnings
from importlib.metadata import version

import numpy
import pandas
import xgboost
from interpret.privacy import DPExplainableBoostingClassifier
from interpret.glassbox import ExplainableBoostingClassifier


warnings.simplefilter("ignore")
order = json.load(sys.stdin)
columns = order["columns"]
types = ["nominal" if column["kind"] == "oneHot" else "continuous" for column in columns]
bounds = {place: tuple(column["bounds"]) for place, column in enumerate(columns) if "bounds" in column}


def records(part, fills_missing):
    frame = pandas.DataFrame(numpy.array(part["features"], dtype=float).reshape(-1, len(columns)))
    for place, column in enumerate(columns):
        if place not in bounds:
            frame[place] = pandas.Categorical(frame[place].astype(int), range(column["values"]))
            continue
        frame[place] = frame[place].clip(*bounds[place])
        if fills_missing:
            frame[place] = frame[place].fillna(bounds[place][0])
    return frame.rename(columns=str), numpy.array(part["labels"])


def accuracy(model, fills_missing=False):
    model.fit(*records(order["train"], fills_missing))
    return model.score(*records(order["heldOut"], fills_missing))


def without_privacy():
    # One bag instead of fourteen, which take minutes on one core.
    explainable = ExplainableBoostingClassifier(feature_types=types, outer_bags=1, max_rounds=1000, interactions=10, n_jobs=1)
    return {
        f"xgboost {xgboost.__version__}": accuracy(xgboost.XGBClassifier(n_jobs=1, enable_categorical=True)),
        f"interpret {version('interpret-core')}": accuracy(explainable),
    }


def in_private(epsilon):
    """interpret's private form takes two classes, and no missing values."""
    if max(order["train"]["labels"]) > 1:
        return {}
    model = DPExplainableBoostingClassifier(
        feature_types=types, privacy_bounds=bounds, epsilon=epsilon, delta=order["delta"], n_jobs=1
    )
    return {f"interpret {version('interpret-core')}": accuracy(model, fills_missing=True)}


print(json.dumps([in_private(epsilon) if epsilon else without_privacy() for epsilon in order["epsilons"]]))
