"""Reads an SPSS, Stata or SAS file with pyreadstat. converter.ts starts it, and names the exit codes.

Standard input is a JSON request with `task`, `path` and `format`, and optionally `catalog`, `encoding`, `labelled`
and `respelled`. The tasks `variables` and `survey` print JSON, and `text` prints the table as CSV.
"""

import csv
import json
import math
import mmap
import re
import sys
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from importlib import import_module
from typing import Any

NOT_INSTALLED, DAMAGED, OTHER_ENCODING, SEVERAL_TABLES, BAD_CATALOG = 70, 71, 72, 73, 74

try:
    import numpy

    pyreadstat = import_module("pyreadstat")
except ImportError:
    sys.exit(NOT_INSTALLED)

# The first chunk is small, because the node also reads only the start of a file. The largest takes about 200 MB.
FIRST_CHUNK_CELLS, MAX_CHUNK_CELLS = 100_000, 4_000_000
XPORT_RECORD_BYTES = 80
SPSS_EPOCH, EPOCH = datetime(1582, 10, 14), datetime(1960, 1, 1)


def day(start: datetime) -> str:
    return start.date().isoformat()


def moment(epoch: datetime, seconds: float) -> str:
    return (epoch + timedelta(milliseconds=round(seconds * 1000))).isoformat(" ").removesuffix("000")


def period(count: float, months: int) -> str:
    year, month = divmod(math.floor(count) * months, 12)
    return day(datetime(1960 + year, month + 1, 1))


def week(count: float) -> str:
    year, number = divmod(math.floor(count), 52)
    return day(datetime(1960 + year, 1, 1) + timedelta(weeks=number))


SAS_DATETIMES = r"DATETIME|DATEAMPM|MDYAMPM|DT(DATE|MONYY|WKDATX|YEAR|YYQC)|([BE]|IS)8601(DT|DN|DZ|DX|LX)|NLDATM\w*"
SAS_DATES = (
    r"DATE|DAY|DOWNAME|(DDMMYY|MMDDYY|YYMMDD|MMYY|YYMM|YYQR?)[BCDNPS]?|JUL(DAY|IAN)|MON(NAME|TH|YY)|QTRR?"
    r"|WEEK(DAT[EX]|DAY|[UVW])|WORDDAT[EX]|YEAR|YYMON|([BE]|IS)8601DA|NLDATE\w*|EURDF(DD|DE|MY|WDX|WKX)|MINGUO|NENGO"
)
SAS_TIMES = r"TIME|TIMEAMPM|TOD|HHMM|HOUR|MMSS|([BE]|IS)8601TM"
SAS_PLAIN = r"\$?|\$(CHAR|F|UPCASE)|BESTD?|COMMAX?|DOLLARX?|EUROX?|[DEFZ]|NUMX|PERCENTN?|PVALUE"

# By program, the display formats of dates. pyreadstat knows only some, and drops the days of long durations.
DATES: dict[str, list[tuple[str, Callable[[float], str]]]] = {
    "SPSS": [
        (r"DATETIME|YMDHMS", lambda seconds: moment(SPSS_EPOCH, seconds)),
        (r"[AEJS]?DATE|MOYR|QYR|WKYR", lambda seconds: day(SPSS_EPOCH + timedelta(seconds=seconds))),
    ],
    "Stata": [
        (r"%-?t[cC].*", lambda milliseconds: moment(EPOCH, milliseconds / 1000)),
        (r"%-?t?d.*", lambda days: day(EPOCH + timedelta(days=days))),
        (r"%-?tw.*", week),
        (r"%-?tm.*", lambda count: period(count, 1)),
        (r"%-?tq.*", lambda count: period(count, 3)),
        (r"%-?th.*", lambda count: period(count, 6)),
    ],
    "SAS": [
        (SAS_DATETIMES, lambda seconds: moment(EPOCH, seconds)),
        (SAS_DATES, lambda days: day(EPOCH + timedelta(days=days))),
    ],
}
TIMES = {"SPSS": r"[DM]?TIME", "SAS": SAS_TIMES}
PROGRAMS = {"sav": "SPSS", "dta": "Stata", "sas7bdat": "SAS", "xport": "SAS"}


@dataclass
class Variable:
    name: str
    description: str
    is_text: bool
    is_float32: bool
    is_seconds: bool
    # Its values have labels that are not at hand.
    lacks_labels: bool
    as_date: Callable[[float], str] | None
    missing_ranges: list[dict[str, Any]]
    labels: dict[Any, str]
    # The labels of a date's values, or else of the values that are declared missing.
    special_labels: dict[Any, str]

    def is_missing_code(self, value: Any) -> bool:
        """Whether a value is declared missing. Among numbers, a letter stands for Stata's .a or SAS's .A."""
        if isinstance(value, str) != self.is_text:
            return True
        return any(one["lo"] <= value <= one["hi"] for one in self.missing_ranges)

    def code(self, value: Any) -> str:
        """Returns a stored value as text, without its label or its date format."""
        if isinstance(value, str):
            return value if self.is_text else f".{value}"
        if float(value).is_integer() and abs(value) < 2**53:
            return str(int(value))
        text = str(numpy.float32(value)) if self.is_float32 else repr(value)
        # Under a stated decimal comma, 1.234 would be read as 1234.
        return f"{text}0" if re.fullmatch(r"-?[1-9]\d{0,2}\.\d{3}", text) else text

    def cell(self, value: Any, is_labelled: bool, respelled: dict[str, str] | None = None) -> str:
        """Returns a value's text in the table. `respelled` overrides that of some codes."""
        if is_empty(value):
            return ""
        if respelled and self.code(value) in respelled:
            return respelled[self.code(value)]
        if self.is_missing_code(value):
            return ""
        if self.as_date is not None:
            try:
                return self.as_date(value)
            except (OverflowError, ValueError):
                # No date looks like this, so the node reports the cell.
                return f"{value:e}"
        return self.labels[value] if is_labelled and value in self.labels else self.code(value)


def is_empty(value: Any) -> bool:
    return value is None or value == "" or (isinstance(value, float) and math.isnan(value))


class Table:
    def __init__(self, request: dict[str, Any]) -> None:
        self.path, self.format = request["path"], request["format"]
        self.options = {"output_format": "dict", "disable_datetime_conversion": True}
        if self.format != "xport":
            self.options["user_missing"] = True
        if request.get("encoding"):
            self.options["encoding"] = request["encoding"]

        require_whole(self.path, self.format)
        _, meta = self.read(metadataonly=True)
        if self.format == "xport":
            require_whole_records(self.path, sum(meta.variable_storage_width.values()))
        catalog = catalog_labels(request["catalog"]) if request.get("catalog") else {}
        self.variables = [variable_of(name, meta, PROGRAMS[self.format], catalog) for name in meta.column_names]

    def read(self, **options: Any) -> Any:
        return getattr(pyreadstat, f"read_{self.format}")(self.path, **self.options, **options)

    def chunks(self) -> Iterator[list[list[Any]]]:
        """Yields the columns of consecutive records."""
        offset, cells = 0, FIRST_CHUNK_CELLS
        while self.variables:
            limit = max(1, cells // len(self.variables))
            columns = list(self.read(row_offset=offset, row_limit=limit)[0].values())
            yield columns
            if len(columns[0]) < limit:
                return
            offset, cells = offset + limit, min(8 * cells, MAX_CHUNK_CELLS)


def require_whole(path: str, kind: str) -> None:
    """Refuses what ReadStat would misread.

    It drops the labels of a Stata file that is cut short, and the last records of a transport file. It takes a
    transport file's second table for records of the first.
    """
    with open(path, "rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as content:
        if content[:11] == b"<stata_dta>" and content.rfind(b"</stata_dta>") < 0:
            sys.exit(DAMAGED)
        if kind == "xport" and len(content) % XPORT_RECORD_BYTES != 0:
            sys.exit(DAMAGED)
        member = b"HEADER RECORD*******MEMB"
        if kind == "xport" and content.find(member) != content.rfind(member):
            sys.exit(SEVERAL_TABLES)


def require_whole_records(path: str, record_bytes: int) -> None:
    """Refuses a transport file that ends within a record. Only blanks may follow the last one."""
    with open(path, "rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as content:
        start = content.find(b"HEADER RECORD*******OBS") + XPORT_RECORD_BYTES
        rest = (len(content) - start) % max(1, record_bytes)
        if content[len(content) - rest :].strip(b" \0"):
            sys.exit(DAMAGED)


def format_name(display: str) -> str:
    """Returns a format of SPSS or SAS without its width."""
    return re.sub(r"[\d.]*$", "", display).upper()


def catalog_labels(path: str) -> dict[str, dict[Any, str]]:
    try:
        _, meta = pyreadstat.read_sas7bcat(path, output_format="dict")
    except (pyreadstat.ReadstatError, pyreadstat.PyreadstatError, UnicodeError):
        sys.exit(BAD_CATALOG)
    return {format_name(name): labels for name, labels in meta.value_labels.items()}


def variable_of(name: str, meta: Any, program: str, catalog: dict[str, dict[Any, str]]) -> Variable:
    display = meta.original_variable_types[name] or ""
    if program != "Stata":
        display = format_name(display)
    stored = meta.readstat_variable_types[name]
    dates = [] if stored == "string" else [read for pattern, read in DATES[program] if re.fullmatch(pattern, display)]
    is_seconds = stored != "string" and program in TIMES and re.fullmatch(TIMES[program], display) is not None
    is_built_in = program != "SAS" or bool(dates) or is_seconds or re.fullmatch(SAS_PLAIN, display) is not None
    # Before version 13, nothing marks the end of a Stata file, where its labels are.
    is_undefined = program == "Stata" and meta.variable_to_label.get(name) not in {None, *meta.value_labels}

    variable = Variable(
        name=name,
        description=meta.column_names_to_labels[name] or "",
        is_text=stored == "string",
        is_float32=stored == "float",
        is_seconds=is_seconds,
        lacks_labels=is_undefined or (not is_built_in and display not in catalog),
        as_date=dates[0] if dates else None,
        missing_ranges=meta.missing_ranges.get(name, []),
        labels={},
        special_labels={},
    )
    given = catalog.get(display) or meta.variable_value_labels.get(name, {})
    labels = {value: label.strip() for value, label in given.items() if label.strip() and not is_empty(value)}
    valid = {value: label for value, label in labels.items() if not variable.is_missing_code(value)}
    if dates:
        variable.special_labels = valid
        return variable

    variable.labels = valid
    single = [one["lo"] for one in variable.missing_ranges if one["lo"] == one["hi"]]
    variable.special_labels = {
        value: labels.get(value, variable.code(value)) for value in [*labels, *single] if value not in valid
    }
    return variable


class Tally:
    """Counts the cells of one variable."""

    def __init__(self, variable: Variable) -> None:
        self.variable = variable
        self.texts = set(variable.labels.values())
        self.missing = self.filled = 0
        # The values that have a label, or are spelled like one.
        self.cells: Counter[Any] = Counter()
        self.unlabelled: set[Any] = set()
        # The values that have a special label, and those like Stata's .a.
        self.special: Counter[Any] = Counter()

    def add(self, values: list[Any]) -> None:
        variable, labels = self.variable, self.variable.labels
        for value, count in Counter(values).items():
            if is_empty(value):
                continue
            if value in variable.special_labels or isinstance(value, str) != variable.is_text:
                self.special[value] += count
            if variable.is_missing_code(value):
                self.missing += count
                continue
            self.filled += count
            if labels and (value in labels or variable.code(value) in self.texts):
                self.cells[value] += count
            if value not in labels and len(self.unlabelled) < len(labels):
                self.unlabelled.add(value)

    def result(self) -> dict[str, Any]:
        variable, labels = self.variable, self.variable.labels
        spellings = Counter(variable.cell(value, True) for value in self.cells)
        return {
            "name": variable.name,
            "isDate": variable.as_date is not None,
            "isSeconds": variable.is_seconds,
            "lacksLabels": variable.lacks_labels,
            "labels": [[variable.code(value), label, self.cells[value]] for value, label in labels.items()],
            "specialValues": [
                [variable.code(value), variable.special_labels.get(value, variable.code(value)), count]
                for value, count in self.special.items()
            ],
            "missingCodes": self.missing,
            "filled": self.filled,
            "unlabelledValues": len(self.unlabelled),
            "merged": sum(count for value, count in self.cells.items() if spellings[variable.cell(value, True)] > 1),
        }


def print_variables(table: Table) -> None:
    found = [{"name": one.name, "label": one.description, "isSeconds": one.is_seconds} for one in table.variables]
    json.dump(found, sys.stdout)


def print_survey(table: Table) -> None:
    tallies = [Tally(variable) for variable in table.variables]
    records = 0
    for columns in table.chunks():
        records += len(columns[0])
        for tally, values in zip(tallies, columns, strict=True):
            tally.add(values)
    json.dump({"records": records, "variables": [tally.result() for tally in tallies]}, sys.stdout)


def print_text(table: Table, labelled: set[int], respelled: dict[int, dict[str, str]]) -> None:
    with open(sys.stdout.fileno(), "w", encoding="utf-8", newline="", closefd=False) as output:
        writer = csv.writer(output)
        writer.writerow(variable.name for variable in table.variables)
        for columns in table.chunks():
            for place, (variable, values) in enumerate(zip(table.variables, columns, strict=True)):
                cells = {value: variable.cell(value, place in labelled, respelled.get(place)) for value in set(values)}
                values[:] = map(cells.__getitem__, values)
            writer.writerows(zip(*columns, strict=True))


def main() -> None:
    request = json.loads(sys.stdin.buffer.read())
    try:
        table = Table(request)
        if request["task"] == "text":
            respelled = {place: dict(texts) for place, texts in request.get("respelled", [])}
            print_text(table, set(request["labelled"]), respelled)
        elif request["task"] == "survey":
            print_survey(table)
        else:
            print_variables(table)
    except UnicodeError:
        sys.exit(OTHER_ENCODING)
    except (pyreadstat.ReadstatError, pyreadstat.PyreadstatError) as error:
        sys.exit(OTHER_ENCODING if re.search("encoding|character set", str(error)) else DAMAGED)


if __name__ == "__main__":
    main()
