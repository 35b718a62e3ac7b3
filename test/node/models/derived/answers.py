"""Prints as JSON what Python answers to rows.csv, for each folder of exported files that is named after the MLflow loader."""

import json
import runpy
import sys
import warnings

import pandas
import xgboost
from althing_node.derivation import read_derivation
from althing_node.xgboost import features

load = runpy.run_path(sys.argv[1])["_load_pyfunc"]


def answers_in(folder):
    rows = pandas.read_csv(f"{folder}/rows.csv", dtype=str, keep_default_na=False)
    booster = xgboost.Booster(model_file=f"{folder}/model.xgboost.json")
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        inputs = read_derivation(f"{folder}/records.json").network_inputs(rows)
    return {
        "networkInputs": inputs.ravel().tolist(),
        "tfjsInputs": read_derivation(f"{folder}/model.json").tfjs_inputs(rows).tolist(),
        "xgboost": booster.inplace_predict(features(booster, rows)).tolist(),
        "networkInMlflow": load(f"{folder}/network.onnx").predict(rows).iloc[:, -1].tolist(),
        "treesInMlflow": load(f"{folder}/trees.onnx").predict(rows).iloc[:, -1].tolist(),
        "warnings": [str(warning.message) for warning in caught],
    }


print(json.dumps([answers_in(folder) for folder in sys.argv[2:]]))
