"""Renders the node's presentation of a study as text and as HTML. The node has rounded the numbers."""

from __future__ import annotations

import html
from typing import Any, Iterator, Mapping, Sequence

from ..errors import printable

Table = Mapping[str, Any]


class Summary:
    """The tables of one or more analyses, with their warnings and notes. It prints as text, and in a notebook as HTML."""

    def __init__(self, warnings: Sequence[Mapping[str, str]], sections: Sequence[Mapping[str, Any]], closing: Sequence[str]):
        self._warnings, self._sections, self._closing = warnings, sections, closing

    def as_text(self) -> str:
        blocks = (printable(block) if isinstance(block, str) else _table_text(block) for _, block in self._blocks())
        return "\n\n".join(blocks)

    def as_html(self) -> str:
        blocks = (_element(tag, block) if isinstance(block, str) else _table_html(block) for tag, block in self._blocks())
        # The classes keep a notebook from running the text between dollar signs as TeX.
        return "\n".join(['<div class="tex2jax_ignore mathjax_ignore">', *blocks, "</div>"])

    @property
    def tables(self) -> list[Table]:
        """Each has a `title`, `columns` and `rows` of text."""
        return [table for section in self._sections for table in section["tables"]]

    __repr__ = as_text
    _repr_html_ = as_html

    def _blocks(self) -> Iterator[tuple[str, str | Table]]:
        yield from map(_warning, self._warnings)
        for section in self._sections:
            yield "h4", section["title"]
            yield from map(_warning, section["warnings"])
            yield "p", " ".join(section["summary"])
            yield from (("table", table) for table in section["tables"])
            yield from (("p", note) for note in section["notes"])
        yield from (("p", text) for text in self._closing)


def _warning(warning: Mapping[str, str]) -> tuple[str, str]:
    return "p", f"WARNING: {warning['message']} ({warning['code']})"


def _rows(table: Table, indent: str) -> list[list[str]]:
    indented = set(table.get("indented", ()))
    return [[indent * (index in indented) + first, *rest] for index, (first, *rest) in enumerate(table["rows"])]


def _table_text(table: Table) -> str:
    rows = [[printable(cell) for cell in row] for row in [table["columns"], *_rows(table, "  ")]]
    widths = [max(map(len, column)) for column in zip(*rows)]
    lines = ["  ".join([row[0].ljust(widths[0]), *map(str.rjust, row[1:], widths[1:])]).rstrip() for row in rows]
    return "\n".join([printable(table["title"]), *lines])


def _element(tag: str, text: str) -> str:
    return f"<{tag}>{html.escape(printable(text))}</{tag}>"


def _table_html(table: Table) -> str:
    def row(tag: str, cells: Sequence[str]) -> str:
        return f"<tr>{''.join(_element(tag, cell) for cell in cells)}</tr>"

    body = "".join(row("td", cells) for cells in _rows(table, "\u2003"))
    return f"<table>{_element('caption', table['title'])}<thead>{row('th', table['columns'])}</thead><tbody>{body}</tbody></table>"
