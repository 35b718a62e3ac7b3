"""Recognizes files that look like records, as the command line does. It prevents accidents, and errs toward asking."""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Hashable, Iterable

RECORD_NAME = re.compile(r"\.(csv|tsv|tab|psv|jsonl|ndjson|arff|libsvm|svmlight|hl7|vcf|fasta|fastq)$", re.IGNORECASE)
# Lines that are no rows: Python, requirements, settings, and Markdown tables without a number.
CODE_LINE = re.compile(
    r"(import|from|def|class|return|-) |\|(?!(.*\|)? *[\d.-]*\d *\|)"
    r"|[\w.-]+(\[[\w, -]*\])?(\(|: | *(=|[<>~!]=| [<>]|[<>]\d|; *(python|sys|platform|os)_))",
    re.ASCII,
)
QUOTED_CELL = re.compile(r'(?<![^\n,;|\t ])("[^"]*")+(?![^\r\n,;|\t ])')
NUMBER = r"(?<![^ \t])[-+]?\.?\d(?:[\d.:/eE+-]*\d)?(?![^ \t])"
JSON_LINE = re.compile(r"(\{.*\}|\[.*,.*\]),?")
SQL_ROWS = re.compile(r"(?im)^(insert into [^;]{1,2000}?values\s*\(\s*['\d]|copy .* from stdin)")
# The first key of an item in a YAML list.
YAML_ITEM = re.compile(r"(?am)^ *- +\w+:(?= )")
XML_ITEM = re.compile(r"(?a)<[\w:]+")
# In a script, each text or constant becomes `"` and each number `0`, which leaves spans of nothing but literals.
TEXT_LITERAL = re.compile(r"""(?a)"[^"\n]*"|'[^'\n]*'|\b(?:None|True|False|null|true|false|NaN|(?:\w+\.)?nan)\b""")
NUMBER_LITERAL = re.compile(r"(?a)-?\b\d[\d._]*(?:[eE][-+]?\d+)?")
LITERAL_SPAN = re.compile(r'["0:,()\[\]{}]+')
LITERAL_ROW = re.compile(r'[(\[{]["0:]+,["0:,]*[)\]}]')
# Ten lines of separated cells with a number, as in a script's string.
PASTED_LINES = re.compile(r"(?am)(?:^(?=(?:.*[,;])? *-?\d)[\w .:/-]*[,;][\w .:/,;-]+\r?\n){10}")
# The fewest commas and numbers in a script's table. The tables of layers in common networks stay below it.
LITERAL_COMMAS, LITERAL_NUMBERS = 40, 10
# How often an item must recur to be a record, and how many lines tell a table from prose.
MANY = 5
# The fewest values of a table inside a JSON document. Means and deviations of three colors stay below it.
TABLE_CELLS = 8


def is_named_like_records(path: str) -> bool:
    return RECORD_NAME.search(path) is not None


def looks_like_records(path: str, text: str) -> bool:
    text = text.removeprefix("\ufeff").strip()
    # A notebook's outputs often show rows.
    if path.endswith(".ipynb"):
        return '"output_type"' in text

    document = _parse_document(text)
    if document is not None:
        return _has_table(document, 2)
    if SQL_ROWS.search(text):
        return True
    # Docstrings have lists that look like YAML.
    items = [] if path.endswith(".py") else (XML_ITEM if text.startswith("<") else YAML_ITEM).findall(text)
    return _count_commonest(items) >= MANY or _has_rows(text) or _has_pasted_table(text)


def _has_pasted_table(text: str) -> bool:
    """Whether a table stands among other text: as lines, also within a string, or as literals by row or by column."""
    if PASTED_LINES.search(re.sub(r"(\\r)?\\n", "\n", text)):
        return True

    literals = re.sub(r"#.*|\s", "", NUMBER_LITERAL.sub("0", TEXT_LITERAL.sub('"', text)))
    tables = ("".join(rows) for rows in map(LITERAL_ROW.findall, LITERAL_SPAN.findall(literals)) if len(rows) >= 2)
    return any(one.count(",") >= LITERAL_COMMAS and one.count("0") >= LITERAL_NUMBERS for one in tables)


def _has_rows(text: str) -> bool:
    """Whether two lines in three have the same number of separators, or of numbers, or are JSON."""
    plain = _split_lines(text)
    if _is_most(sum(JSON_LINE.fullmatch(line) is not None for line in plain), plain):
        return True

    lines = _split_lines(QUOTED_CELL.sub("q", text))
    # A line's only separator, at its end, closes an item or a statement.
    rows = [re.sub(r"^([^,;]*)[,;]$", r"\1_", line) for line in lines if not CODE_LINE.match(line)]
    if len(lines) < MANY:
        rows = [re.sub(r"[,;] (?=[A-Za-z])", "_", row) for row in rows]
    counts = ([len(re.findall(mark, row, re.ASCII)) for row in rows] for mark in (",", ";", "\t", r"\|", NUMBER))
    return any(_is_most(_count_commonest(filter(None, one)), lines) for one in counts)


def _has_table(value: object, objects: int) -> bool:
    """`objects` is how many objects make an array a table, even if their keys differ."""
    values = value.values() if isinstance(value, dict) else value if isinstance(value, list) else []
    members = [one for one in values if isinstance(one, dict | list)]
    if isinstance(value, list) and sum(isinstance(one, dict) for one in members) >= objects:
        return True

    shapes = Counter(tuple(one if isinstance(one, dict) else map(str, range(len(one)))) for one in members)
    if any(len(keys) >= 2 and count >= 2 and len(keys) * count >= TABLE_CELLS for keys, count in shapes.items()):
        return True
    return any(_has_table(one, MANY) for one in members)


def _parse_document(text: str) -> object:
    try:
        return json.loads(text) if text.startswith(("[", "{")) else None
    except ValueError:
        return None


def _split_lines(text: str) -> list[str]:
    lines = (line.lstrip(" \t").rstrip(" ") for line in re.split(r"[\r\n]+", text))
    return [line for line in lines if line and not line.startswith("#")]


def _is_most(count: int, lines: list[str]) -> bool:
    return count >= 2 and 3 * count >= 2 * len(lines)


def _count_commonest(values: Iterable[Hashable]) -> int:
    return max(Counter(values).values(), default=0)
