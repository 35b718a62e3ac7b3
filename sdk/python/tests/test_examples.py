"""In every example, one row of the file changes at most one of the records that reach `train`."""

import gzip
import hashlib
import io
import json
import runpy
import sys
import unittest
from collections import Counter
from importlib.util import find_spec
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[3]


def shipped(name):
    with gzip.open(ROOT / "data" / f"{name}.csv.gz", "rt") as file:
        return file.read().splitlines()[:201]


def texts(header, label):
    return [header, *(f"text {number},{label}" for number in range(200))]


def with_outlier(lines):
    """Adds a row whose fractions change the columns' types, means and ranges."""
    cells = lines[1].split(",")
    outlier = ["999.5" if cell.replace(".", "").isdigit() else cell for cell in cells[:-1]]
    return [lines[0], ",".join([*outlier, cells[-1]]), *lines[1:]]


def exactly(value):
    if isinstance(value, dict):
        return exactly(list(value.values()))
    if isinstance(value, list | tuple):
        return tuple(map(exactly, value))
    return exactly(value.tolist()) if hasattr(value, "tolist") else value


class Handed(Exception):
    """Stops a script at its call of `train`."""


def stop(_name, *given, **_):
    raise Handed(*given)


def stand_ins():
    """Replaces the node and the language models, which choose no records."""
    sdk, transformers = mock.MagicMock(), mock.MagicMock()
    transformers.AutoTokenizer.from_pretrained.return_value.side_effect = lambda text, **_: {"text": text}
    transformers.Trainer = lambda *_, train_dataset, **__: mock.Mock(records=train_dataset)
    modules = {"althing_node": sdk, "transformers": transformers, "peft": mock.MagicMock()}
    for name in ("torch", "sklearn", "transformers", "testing"):
        modules[f"althing_node.{name}"] = getattr(sdk, name)
        getattr(sdk, name).train = stop
    return modules


def handed(work, *given):
    try:
        work(*given)
    except Handed as call:
        match call.args:
            case [trainer]:
                return trainer.records
            case [_, records, losses] if callable(losses):
                return [records[index] for index in range(len(records))]
            case [_, features, labels]:
                return list(zip(getattr(features, "values", features), labels, strict=True))
    raise AssertionError("The example did not call train.")


def of_script(path, text):
    code = compile(path.read_text(), path, "exec")
    return handed(exec, code, {"open": lambda *_, **__: io.StringIO(text)})


def of_notes(path, text):
    names = runpy.run_path(str(path.with_name("notes.py")), {"open": lambda *_, **__: io.StringIO(text)})
    with mock.patch.dict(sys.modules, notes=mock.Mock(read_notes=names["read_notes"])):
        return of_script(path, text)


def of_flower_app(path, text):
    [task] = path.parent.glob("*/task.py")
    training, _ = runpy.run_path(str(task))["load_data"](io.StringIO(text))
    return zip(*training, strict=True)


def of_notebook(path, _):
    """Returns the records of all hospitals, each with its hospital's place."""
    hospital = mock.Mock(start_trainer=lambda _, work, __, part: found.append(handed(work, None, part)))
    sys.modules["althing_node.testing"].start_federation.return_value = [hospital] * 3
    found, names = [], {}
    for cell in json.loads(path.read_text())["cells"]:
        if cell["cell_type"] == "code" and not found:
            exec("".join(cell["source"]), names)
    return [(place, record) for place, records in enumerate(found) for record in records]


@unittest.skipUnless(all(map(find_spec, ["pandas", "sklearn", "torch"])), "needs pandas, scikit-learn and PyTorch")
class TestExamples(unittest.TestCase):
    def records(self, read, path, lines):
        import pandas

        text, read_csv = "\n".join(lines) + "\n", pandas.read_csv
        with mock.patch("pandas.read_csv", lambda _, **options: read_csv(io.StringIO(text), **options)):
            return Counter(map(exactly, read(path, text)))

    def test_one_row_changes_at_most_one_record(self):
        digits = shipped("digits-8x8")
        examples = {
            "examples/digits-pytorch/train.py": (of_script, digits),
            "examples/glosses-lora/train.py": (of_script, texts("gloss,kind", "act")),
            "examples/letters-pytorch/train.py": (of_script, shipped("letter-recognition")),
            "examples/mail-sklearn/train.py": (of_script, shipped("spambase")),
            "examples/notes-lora/train.py": (of_notes, texts("note,urgency", "urgent")),
            "examples/flower-pytorch/pyproject.toml": (of_flower_app, digits),
            "examples/flower-sklearn/pyproject.toml": (of_flower_app, digits),
            "sdk/python/examples/lora.ipynb": (of_notebook, digits),
            "sdk/python/examples/risk_scores.ipynb": (of_notebook, shipped("breast-cancer")),
        }
        patterns = ["examples/*/train.py", "examples/*/pyproject.toml", "sdk/python/examples/*.ipynb"]
        # These hand the node whole files or folders.
        others = {ROOT / "sdk/python/examples/budgets.ipynb", ROOT / "examples/resnet-timm/train.py"}
        others.add(ROOT / "examples/volumes-monai/train.py")
        every = {path for pattern in patterns for path in ROOT.glob(pattern)}
        self.assertEqual({ROOT / name for name in examples}, every - others)
        self.replace_modules(stand_ins())

        for name, (read, lines) in examples.items():
            with self.subTest(name):
                whole = self.records(read, ROOT / name, lines)
                self.assertGreater(whole.total(), 80)
                neighbors = [with_outlier(lines), *(lines[:at] + lines[at + 1 :] for at in (1, 2, 100, 199, 200))]
                found = [self.records(read, ROOT / name, one) for one in neighbors]
                self.assertEqual(max(((whole - one) + (one - whole)).total() for one in found), 1)

    def test_a_row_without_an_id_moves_no_other_in_the_guides_split(self):
        import pandas

        guide = (ROOT / "docs/how-to/custom-trainers.md").read_text()
        [code] = [block for block in guide.split("```") if "def is_kept_out" in block]

        def split(_, text):
            names = {"pandas": pandas, "hashlib": hashlib, "frame": pandas.read_csv("wards.csv")}
            exec(code.removeprefix("python"), names)
            return names["training"]["age"]

        lines = ["patient_id,age", *(f"{number},{number}" for number in range(200))]
        whole, longer = (self.records(split, None, one) for one in (lines, [*lines, ",999"]))
        self.assertGreater(whole.total(), 80)
        self.assertLessEqual(((whole - longer) + (longer - whole)).total(), 1)

    def replace_modules(self, modules):
        """Unlike `patch.dict`, keeps the modules that are imported meanwhile. PyTorch cannot be loaded twice."""
        self.addCleanup(sys.modules.update, {name: sys.modules[name] for name in modules if name in sys.modules})
        for name, module in modules.items():
            self.addCleanup(sys.modules.pop, name)
            sys.modules[name] = module
