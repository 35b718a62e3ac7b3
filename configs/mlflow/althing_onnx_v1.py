"""Runs an Althing model for `mlflow.pyfunc`: records as a file has them in, the answers of `althing model predict` out.

The node stores this file, unchanged, with each model that it registers. Scaling and categories are in the ONNX file.
"""

import json

import numpy
import onnxruntime
import pandas

USUAL_WORDS = {"no": ["no", "n", "false", "f", "0"], "yes": ["yes", "y", "true", "t", "1"]}


def _load_pyfunc(path):
    return Model(path)


class Model:
    def __init__(self, path):
        self._session = onnxruntime.InferenceSession(path, providers=["CPUExecutionProvider"])
        described = json.loads(self._session.get_modelmeta().custom_metadata_map["althing.records"])
        self._features, self._label = described["features"], described["label"]

    def get_raw_model(self):
        return self._session

    def predict(self, data, params=None):
        """A data frame with the predicted label and, for classes, a column `probability of CLASS` for each.

        Raises:
            ValueError: a cell could not have been trained on, or there are too few or too many columns.
        """
        records = pandas.DataFrame(data)
        outputs = self._session.run(None, self._inputs(records))[0].astype(float)
        if not numpy.isfinite(outputs).all():
            raise ValueError("The model has no finite answer to these rows: its training diverged.")
        label, classes = self._label["column"], self._label.get("classes")
        if classes is None:
            return pandas.DataFrame(outputs, records.index, [label])
        if outputs.shape[1] == 1:
            outputs = numpy.hstack([1 - outputs, outputs])
        answers = pandas.DataFrame(outputs, records.index, [f"probability of {name}" for name in classes])
        answers.insert(0, label, numpy.array(classes)[outputs.argmax(axis=1)])
        return answers

    def _inputs(self, records):
        if "columns" in self._features:
            return {column["name"]: _input(column, records[column["name"]]) for column in self._features["columns"]}
        names, count = [name for name in records if name != self._label["column"]], self._features["count"]
        if len(names) != count:
            raise ValueError(f"The records have {len(names)} columns beside the label, and the model takes {count}.")
        return {"features": numpy.hstack([_input({"name": name, "kind": "number"}, records[name]) for name in names])}


def _input(column, cells):
    """[rows, 1]: float32 with NaN for a missing number, else texts with an empty one."""
    kind = column["kind"]
    if kind == "number":
        numbers = pandas.to_numeric(cells, errors="coerce").to_numpy(numpy.float32, na_value=numpy.nan)
        _require(column, cells, numpy.isfinite(numbers))
        return numbers[:, None]
    texts = _texts(cells)
    is_boolean = pandas.api.types.is_bool_dtype(cells.convert_dtypes())
    if kind == "date":
        texts = texts.str.replace(r"[T ].*", "", regex=True)
        _require(column, cells, pandas.to_datetime(texts, format="%Y-%m-%d", errors="coerce").notna())
    elif kind == "yes-no":
        no, yes = (column.get(key, usual) for key, usual in USUAL_WORDS.items())
        if is_boolean:
            texts = texts.replace({"False": no[0], "True": yes[0]})
        elif "yes" not in column and "no" not in column:
            texts = texts.str.lower()
        _require(column, cells, texts.isin(no + yes))
    elif is_boolean:
        # pandas reads the categories true and TRUE as True.
        texts = texts.replace({value.capitalize(): value for value in column["values"]})
    return texts.to_numpy(object)[:, None]


def _texts(cells):
    # pandas reads whole numbers with a gap among them as floats: 1.0 is the file's 1.
    return cells.convert_dtypes().astype("string").fillna("").str.strip().str.normalize("NFC")


def _require(column, cells, is_valid):
    fits = numpy.array(is_valid, bool)
    if "missing" in column:
        fits[~fits] = (_texts(cells[~fits]) == "").to_numpy(bool)
    if not fits.all():
        where = f'Row {fits.argmin() + 1} has no {column["kind"]} value in column "{column["name"]}"'
        raise ValueError(f"{where}: correct or remove it.")
