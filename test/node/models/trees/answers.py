"""Prints as JSON what ONNX Runtime and XGBoost answer to rows.csv, for each folder of exported files that is named."""

import json
import sys

import numpy
import onnxruntime
import pandas
import xgboost
from althing_node.xgboost import features

ONE_THREAD = onnxruntime.SessionOptions()
ONE_THREAD.intra_op_num_threads = 1


def by_onnx(folder, rows):
    session = onnxruntime.InferenceSession(f"{folder}/model.onnx", ONE_THREAD)

    def cells(column):
        texts = (rows if column.name == "features" else rows[[column.name]]).to_numpy()
        if column.type == "tensor(string)":
            return texts
        return numpy.where(texts == "", "nan", texts).astype(numpy.float32)

    return session.run(None, {column.name: cells(column) for column in session.get_inputs()})[0]


def by_xgboost(folder, rows):
    path = f"{folder}/model.xgboost.json"
    booster = xgboost.Booster(model_file=path)
    frame = features(booster, rows)
    matrix = xgboost.DMatrix(frame, enable_categorical=True)
    answers = booster.predict(matrix).reshape(len(rows), -1)
    few = matrix.slice(range(3))
    shap = booster.predict(few, pred_contribs=True)
    numpy.testing.assert_allclose(shap.sum(-1), booster.predict(few, output_margin=True), atol=1e-3)

    is_regression = json.loads(booster.attr("althing.records"))["label"]["kind"] == "number"
    estimator = xgboost.XGBRegressor() if is_regression else xgboost.XGBClassifier()
    estimator.load_model(path)
    estimated = estimator.predict(frame) if is_regression else estimator.predict_proba(frame)[:, -answers.shape[1] :]

    codes, reordered = frame.copy(), frame.copy()
    categorical = frame.select_dtypes("category")
    is_by_name = all(value.isascii() for name in categorical for value in frame[name].cat.categories)
    for name in categorical:
        codes[name] = frame[name].cat.codes
        if is_by_name:
            reordered[name] = frame[name].cat.reorder_categories(frame[name].cat.categories[::-1])
    return {
        "booster": answers,
        "estimator": estimated,
        "codes": booster.inplace_predict(codes.to_numpy(numpy.float32)),
        "reordered": booster.inplace_predict(reordered),
        "typed by pandas": booster.inplace_predict(features(booster, pandas.read_csv(f"{folder}/rows.csv"))),
    }


def answers_in(folder):
    rows = pandas.read_csv(f"{folder}/rows.csv", dtype=str, keep_default_na=False)
    # A gap in the first column, for which no description here has a value.
    unfit = rows.head(1).assign(**{rows.columns[0]: ""})
    assert numpy.isnan(by_onnx(folder, unfit)).all()
    numpy.testing.assert_raises_regex(ValueError, "Row 1 has no number", by_xgboost, folder, unfit)
    answers = {"onnx": by_onnx(folder, rows), **by_xgboost(folder, rows)}
    return {way: values.ravel().tolist() for way, values in answers.items()}


print(json.dumps([answers_in(folder) for folder in sys.argv[1:]]))
