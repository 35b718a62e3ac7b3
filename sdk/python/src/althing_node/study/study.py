"""A finished study, and the base class of its analyses. Each refers to the other."""

from __future__ import annotations

import base64
import os
from pathlib import Path
from typing import TYPE_CHECKING, Any, Callable, Iterator, Mapping, Sequence, TypeVar

from ..errors import RefusedError, printable
from ..extras import require
from .next_steps import describe_next_step
from .rows import Answer, analysis_rows, number, study_rows, with_site_names
from .summary import Summary

if TYPE_CHECKING:
    import pandas

REPORT_SUFFIXES = (".html", ".pdf", ".docx", ".csv")
# The class for each `kind` of an answer. The package's `__init__.py` imports the modules that fill it.
KINDS: dict[str, type[Analysis]] = {}

_Result = TypeVar("_Result", bound="Analysis")


def register_kind(kind: str) -> Callable[[type[_Result]], type[_Result]]:
    """Returns a decorator that makes a class the result of the analyses of this kind."""

    def register(result: type[_Result]) -> type[_Result]:
        KINDS[kind] = result
        return result

    return register


def data_frame(rows: Sequence[Any], **options: Any) -> pandas.DataFrame:
    """Builds a data frame. pandas is optional, so it is imported on first use."""
    require("notebook", "pandas")
    import pandas

    return pandas.DataFrame(rows, **options)


def _spell(term: str) -> str:
    """Removes the spaces of an expression, and the `I()` around it."""
    text = term.replace(" ", "")
    return text[2:-1] if text.startswith("I(") and text.endswith(")") else text


class Study:
    """The results of a study. `study[0]` and `study["name"]` return one analysis.

    Attributes:
        id: the job's ID, for `node.results`.
        answer: the `answer` of `job.show`.
        is_private: whether its values have the noise of differential privacy.
    """

    def __init__(self, request: Callable[..., Any], job: Mapping[str, Any]):
        self._request, self._promise, self._view = request, job.get("promise"), job["presentation"]["result"]
        self.id: str = job["id"]
        self.answer: Answer = job["answer"]
        self.is_private = self._promise is not None
        self._labels: Answer = job.get("spec", {}).get("labels", {})
        names = {one["peer"]: one["organization"] for one in job.get("participants", ())}
        self._sites = names
        schema = job.get("spec", {}).get("data", {}).get("description", {})
        self._columns: Sequence[Answer] = schema.get("features", {}).get("columns", [])
        self._analyses = with_site_names(self.answer["analyses"], names)
        # The node says which counts are approximate, so that frames leave them out.
        hidden = [with_site_names(one.get("shown", {}), names) for one in self._view["sections"]]
        self._shown = [{**answer, **fields} for answer, fields in zip(self._analyses, hidden)]

    def __len__(self) -> int:
        return len(self.answer["analyses"])

    def __iter__(self) -> Iterator[Any]:
        return (self[index] for index in range(len(self)))

    def __getitem__(self, key: int | str) -> Any:
        """Returns the subclass of `Analysis` for its kind, or a plain one for a kind that is newer than this package.

        Raises:
            RefusedError: a disclosure guard stopped the analysis, or it has no estimate.
            KeyError, IndexError: there is no such analysis.
        """
        index = {one.get("name"): at for at, one in enumerate(self._analyses)}[key] if isinstance(key, str) else key
        answer = self._analyses[index]
        if "refused" in answer:
            refused = answer["refused"]
            message, facts = printable(refused.get("explanation", refused["reason"])), {"job": self.id, "analysis": key}
            if "nextStep" in refused:
                message += f"\n{describe_next_step(refused['nextStep'])}"
            if "remedy" in refused:
                facts["remedy"] = refused["remedy"]
            raise RefusedError(message, code=refused["code"], facts=facts)
        summary = self._summary([self._view["sections"][index]])
        return KINDS.get(answer["kind"], Analysis)(self, answer, summary, self._shown[index])

    def __repr__(self) -> str:
        return self.summary().as_text()

    def _repr_html_(self) -> str:
        return self.summary().as_html()

    def summary(self) -> Summary:
        """Returns all analyses as a paper would print them, and the methods paragraph."""
        return self._summary(self._view["sections"], *self._view["methods"])

    def frame(self) -> pandas.DataFrame:
        """Returns the rows of all analyses, with the columns `analysis` and `kind`."""
        return data_frame(study_rows(self._shown))

    def report(self, path: str | os.PathLike[str]) -> Path:
        """Writes the report that `althing job report` writes, and returns its path. It replaces an existing file.

        Raises:
            ValueError: the path does not end in `.html`, `.pdf`, `.docx` or `.csv`.
        """
        file = Path(path)
        if file.suffix.lower() not in REPORT_SUFFIXES:
            raise ValueError(f"The path of a report must end in one of {', '.join(REPORT_SUFFIXES)}, but is {file}.")
        file.write_bytes(base64.b64decode(self._request("job.report", job=self.id, format=file.suffix[1:].lower())["base64"]))
        return file

    def label(self, column: str, level: str | None = None) -> str:
        """Returns what the job's `labels` call a column or one of its levels, or else its name."""
        is_expression = any(sign in column for sign in "(<>=!%")
        alike = (given for key, given in self._labels.items() if is_expression and _spell(key) == _spell(column))
        given = self._labels.get(column) or next(alike, {})
        labels = {"label": given} if isinstance(given, str) else given
        if level is None:
            return str(labels.get("label", column))
        word = {"FALSE": "no", "TRUE": "yes"}.get(level, level) if is_expression else level
        levels = labels.get("levels", {})
        return str(levels.get(level, levels.get(word, word)))

    def _summary(self, sections: list[Answer], *closing: str) -> Summary:
        return Summary(self._view.get("warnings", []), sections, [*self._view.get("summary", []), self._privacy_text(), *closing])

    def _privacy_text(self) -> str:
        if self._promise is None:
            return f"Job {self.id}: exact, without differential privacy."
        epsilon, delta, unit = self._promise["epsilon"], self._promise["delta"], self._promise.get("unit", "record")
        return f"Job {self.id}: differentially private, with epsilon {epsilon} and delta {delta} per {unit}."


class Analysis:
    """The result of one analysis. Only its data frames and series need pandas, and a withheld value in them is NaN.

    Attributes:
        job: the study that it belongs to.
        answer: its entry in the `answer.analyses` of `job.show`, with organizations' names for their peer IDs.
        nobs: the number of rows used. Like every count, it is noisy in a differentially private study. If the tables give a range,
            it is the middle of that range.
        dropped: the number of rows dropped for missing values. It is NaN if the tables hide it.
    """

    def __init__(self, job: Study, answer: Answer, summary: Summary, shown: Answer | None = None):
        self.job, self.answer, self._summary = job, answer, summary
        self._shown = shown or answer
        self.nobs: float = number(answer.get("records"))
        self.dropped: float = number(answer.get("dropped"))

    def __repr__(self) -> str:
        return self._summary.as_text()

    def _repr_html_(self) -> str:
        return self._summary.as_html()

    def summary(self) -> Summary:
        """Returns the tables as a paper would print them, with warnings and notes."""
        return self._summary

    def frame(self) -> pandas.DataFrame:
        """Returns the unrounded numbers. Intervals are at 95%."""
        return data_frame(analysis_rows(self._shown))

    @property
    def tables(self) -> dict[str, pandas.DataFrame]:
        """The tables of `summary()` by their titles, such as the cohort flow. Their cells are rounded text."""
        return {one["title"]: data_frame(one["rows"], columns=one["columns"]) for one in self._summary.tables}

    def _by_site(self, frame: pandas.DataFrame) -> pandas.DataFrame:
        """Lets peer IDs select the rows and columns whose labels name organizations."""
        from .site_index import site_index

        sites = self.job._sites
        for axis, labels in enumerate(frame.axes):
            if any(name in str(label) for label in labels for name in sites.values()):
                frame = frame.set_axis(site_index(labels, sites, labels.name), axis=axis)
        return frame

    def report(self, path: str | os.PathLike[str]) -> Path:
        """Writes the report of the whole study, as `Study.report` does."""
        return self.job.report(path)
