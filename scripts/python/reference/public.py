"""The public names of the Python package, by page, and the check that none is missing."""

import re
from collections.abc import Iterator
from pathlib import Path

import griffe

PACKAGE = "althing_node"

# For each page under docs/reference/python: its title, and its names in order.
PAGES = {
    "client": (
        "Connect and run jobs",
        """connect Node train_model approve_training read_job read_code follow frame events.Event AlthingError
        RefusedError AnswerWarning""",
    ),
    "studies": (
        "Studies",
        """Node.glm Node.coxph Node.survreg Node.polr Node.multinom Node.study Node.results
        study.calls.StudyOptions study.Study study.AftFit
        study.Analysis study.Fit study.GlmFit study.CoxFit study.Propensity study.TableOne study.KaplanMeier
        study.CumulativeIncidence study.OrdinalFit study.MultinomialFit study.MetaAnalysis study.Validation
        study.Summary""",
    ),
    "training": (
        "Train your own model",
        """torch.train sklearn.train transformers.train flower flare log_scalar tensorboard.write_curves
        trainer.serve trainer.Model trainer.digest trainer.INCOMPLETE persons.Persons""",
    ),
    "models": (
        "Load a trained model",
        """fetch_weights torch.load_model torch.build_model torch.load_weights xgboost.fetch_booster xgboost.features
        derivation.fetch_derivation derivation.read_derivation derivation.Derivation""",
    ),
    "testing": ("Test locally", "start_testnet LocalFederation testing.start_federation testing.LocalNode"),
    "audit": ("Verify an audit log", "audit.verify audit.Policy audit.Verified audit.Flaw"),
}

NAMES = {name: page for page, (_, names) in PAGES.items() for name in names.split()}

# Members without an underscore that only the package itself uses.
INTERNAL = {"Persons.begin", "Persons.first_rows", "Policy.is_quorum", "Policy.logs", "Policy.witnesses", "Study.label"}
# The classes that a user constructs. The package returns or raises the others.
CONSTRUCTED = {"Persons", "Policy"}


def exported_names(module: griffe.Module) -> Iterator[str]:
    yield from (f"{module.path}.{name}" for name in module.exports or ())
    for member in module.members.values():
        if isinstance(member, griffe.Module):
            yield from exported_names(member)


def mentioned_names(text: str) -> Iterator[str]:
    yield from re.findall(rf"\b{PACKAGE}(?:\.\w+)+", text)
    for module, names in re.findall(rf"from ({PACKAGE}[\w.]*) import (\w+(?:, \w+)*)", text):
        yield from (f"{module}.{name}" for name in names.split(", "))


def missing_names(package: griffe.Module, root: Path) -> list[str]:
    """Returns the names that an `__all__`, the manual or an example makes public, but that have no entry."""
    patterns = ("README.md", "docs/**/*.md", "examples/**/*.py", "sdk/python/README.md", "sdk/python/examples/*.ipynb")
    files = [file for pattern in patterns for file in root.glob(pattern) if "reference/python/" not in file.as_posix()]
    public = {*exported_names(package), *(name for file in files for name in mentioned_names(file.read_text("utf8")))}

    def is_covered(name: str) -> bool:
        try:
            found = package[name]
        except KeyError:
            return False
        owner = name.rpartition(".")[0]
        return name in NAMES or found.is_module or (owner in NAMES and package[owner].is_class)

    return sorted(name for name in public if not is_covered(name.removeprefix(f"{PACKAGE}.")))
