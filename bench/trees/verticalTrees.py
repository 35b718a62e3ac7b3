"""XGBoost's held-out accuracy on the label holder's columns and on all, for bench/trees/verticalTrees.ts."""

import json
import sys

import numpy as np
import xgboost

given = json.load(sys.stdin)
labels, records = np.array(given["labels"]), given["records"]
parts = [np.reshape(part, (len(labels), -1)) for part in given["parts"]]
options = {"objective": "multi:softmax", "num_class": int(labels.max()) + 1, "max_depth": 4, "eta": 0.15, "nthread": 1}


def accuracy(features):
    model = xgboost.train(options, xgboost.DMatrix(features[:records], labels[:records]), 150)
    return float(np.mean(model.predict(xgboost.DMatrix(features[records:])) == labels[records:]))


json.dump({"XGBoost alone": accuracy(parts[0]), "XGBoost pooled": accuracy(np.hstack(parts))}, sys.stdout)
