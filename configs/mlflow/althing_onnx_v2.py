"""`mlflow.pyfunc` loader for Althing models. Accepts raw records and predicts like `althing model predict`.

The node uploads a copy of this file with each model that it registers. Preprocessing is part of the ONNX graph.
"""

import json

import numpy
import onnxruntime
import pandas
from onnxruntime.capi.onnxruntime_pybind11_state import InvalidArgument

MISSING_WORDS = ["", "na", "n/a", "#n/a", "#nv", "nan", "null", "none", "nil", "(null)", "\\n", "-", "--", ".", "?"]
TYPES = {"tensor(float)": numpy.float32, "tensor(double)": numpy.float64, "tensor(string)": object}


def _load_pyfunc(path):
    return Model(path)


class Model:
    def __init__(self, path):
        self._session = onnxruntime.InferenceSession(path, providers=["CPUExecutionProvider"])
        self._quiet = onnxruntime.RunOptions()
        self._quiet.log_severity_level = 4
        described = json.loads(self._session.get_modelmeta().custom_metadata_map["althing.records"])
        self._features, self._label = described["features"], described["label"]

    def get_raw_model(self):
        return self._session

    def predict(self, data, params=None):
        """Returns a data frame with the predicted label and, for classifiers, a `probability of CLASS` column per class.

        Raises:
            ValueError: if a cell is invalid for the schema, or the number of columns is wrong.
        """
        records = pandas.DataFrame(data)
        inputs = self._inputs(records)
        outputs = self._run(inputs)
        if outputs is None:
            raise self._error_for(inputs)
        label, classes = self._label["column"], self._label.get("classes")
        if classes is None:
            return pandas.DataFrame(outputs, records.index, [label])
        if outputs.shape[1] == 1:
            outputs = numpy.hstack([1 - outputs, outputs])
        answers = pandas.DataFrame(outputs, records.index, [f"probability of {name}" for name in classes])
        answers.insert(0, label, numpy.array(classes)[outputs.argmax(axis=1)])
        return answers

    def _run(self, inputs):
        """Returns the outputs, or None if the model rejects the inputs or any output is not finite."""
        try:
            typed = {one.name: inputs[one.name].astype(TYPES[one.type]) for one in self._session.get_inputs()}
            outputs = self._session.run(None, typed, self._quiet)[0].astype(float)
        except InvalidArgument:
            return None
        return outputs if numpy.isfinite(outputs).all() else None

    def _error_for(self, inputs):
        """Bisects to the first failing row, and names a column that causes the failure on its own."""
        first, end = 0, len(next(iter(inputs.values())))
        while end - first > 1:
            middle = (first + end) // 2
            is_in_front = self._run({name: cells[first:middle] for name, cells in inputs.items()}) is None
            first, end = (first, middle) if is_in_front else (middle, end)
        columns = self._features.get("columns", [])
        valid = {column["name"]: _input(column, pandas.Series([_valid_cell(column)])) for column in columns}
        for column in columns:
            name = column["name"]
            if self._run(valid) is not None and self._run({**valid, name: inputs[name][first : first + 1]}) is None:
                return _unreadable(column, first)
        return ValueError(f"The model has no finite answer to row {first + 1}: a value is missing, or its training diverged.")

    def _inputs(self, records):
        if "columns" in self._features:
            return {column["name"]: _input(column, records[column["name"]]) for column in self._features["columns"]}
        names, count = [name for name in records if name != self._label["column"]], self._features["count"]
        if len(names) != count:
            raise ValueError(f"The records have {len(names)} columns beside the label, and the model takes {count}.")
        return {"features": numpy.hstack([_input({"name": name, "kind": "number"}, records[name]) for name in names])}


def _input(column, cells):
    """Returns a [rows, 1] array: floats (NaN if missing) for a numeric column, strings otherwise."""
    # pandas reads an integer column with missing values as floats, so convert 1.0 back to 1.
    typed = cells if column["kind"] == "number" else cells.convert_dtypes()
    texts = typed.astype("string").fillna("").str.strip()
    if column["kind"] == "number":
        numbers = pandas.to_numeric(cells, errors="coerce").to_numpy(float, na_value=numpy.nan)
        words = MISSING_WORDS + [code.lower() for code in column.get("missingValues", [])]
        fits = numpy.isfinite(numbers) | (texts.str.lower().isin(words).to_numpy(bool) & ("missing" in column))
        if not fits.all():
            raise _unreadable(column, fits.argmin())
        return numbers[:, None]
    if column["kind"] == "yes-no" and pandas.api.types.is_bool_dtype(typed):
        texts = texts.replace({"False": column.get("no", ["no"])[0], "True": column.get("yes", ["yes"])[0]})
    return texts.to_numpy(object)[:, None]


def _valid_cell(column):
    if "missing" in column or column["kind"] == "category":
        return ""
    return column.get("yes", ["yes"])[0] if column["kind"] == "yes-no" else column["bounds"][0]


def _unreadable(column, index):
    return ValueError(
        f'Row {index + 1} has no {column["kind"]} value in column "{column["name"]}": correct or remove it. '
        "For a decimal comma or another date format, convert the file with `althing model inputs JOB FILE`."
    )
