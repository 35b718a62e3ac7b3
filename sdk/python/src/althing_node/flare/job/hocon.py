"""Parses HOCON, and thus JSON. Substitutions such as `${name}` stay in the text, and `include` is an error.

The format is specified in https://github.com/lightbend/config/blob/main/HOCON.md.
"""

from __future__ import annotations

import json
import re
from typing import Any

_GAP = re.compile(r"(?:[\s,]+|(?:#|//)[^\n]*)*")
_QUOTED = re.compile(r'"""(.*?)"""(?!")|"(?:[^"\\\n]|\\.)*"', re.DOTALL)
_KEY_PART = re.compile(r"[^\s\"{}\[\]:=,+#.$]+")
_SEPARATOR = re.compile(r"\s*(\+=|[:=]|(?=[{\[]))\s*")
# `//` starts a comment, except in a URL, as in the parser that FLARE uses.
_UNQUOTED = re.compile(r"(?:\$\{[^}\n]*\}|://|(?!//)[^\"{}\[\],#\r\n])+")
_SCALAR = re.compile(r"true|false|null|-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?")


def parse_hocon(text: str) -> Any:
    """Returns dictionaries, lists and scalars.

    Raises:
        ValueError: the text is not HOCON, or includes another file.
    """
    parser = _Parser(text)
    parser.take(_GAP)
    if not text.startswith(("{", "["), parser.at):
        return parser.read_fields("")
    value = parser.read_value()
    parser.take(_GAP)
    if parser.at < len(text):
        raise parser.fail()
    return value


class _Parser:
    def __init__(self, text: str):
        self._text, self.at = text, 0

    def take(self, pattern: re.Pattern[str]) -> re.Match[str] | None:
        if match := pattern.match(self._text, self.at):
            self.at = match.end()
        return match

    def fail(self) -> ValueError:
        line = self._text.count("\n", 0, self.at) + 1
        return ValueError(f"line {line} is not plain HOCON or JSON")

    def read_fields(self, closer: str) -> dict[str, Any]:
        """`closer` is empty for a file without braces."""
        fields: dict[str, Any] = {}
        while not self._closes(closer):
            *parents, key = self._read_path()
            if (separator := self.take(_SEPARATOR)) is None:
                raise self.fail()
            value, holder = self.read_value(), fields
            for parent in parents:
                if not isinstance(holder.get(parent), dict):
                    holder[parent] = {}
                holder = holder[parent]
            if separator[1] == "+=":
                earlier = holder.get(key, [])
                holder[key] = [*(earlier if isinstance(earlier, list) else [earlier]), value]
            else:
                holder[key] = _merge(holder.get(key), value)
        return fields

    def read_value(self) -> Any:
        if self._skips("{"):
            return self.read_fields("}")
        if self._skips("["):
            items = []
            while not self._closes("]"):
                items.append(self.read_value())
            return items

        start, pieces = self.at, []
        while match := self.take(_QUOTED) or self.take(_UNQUOTED):
            pieces.append(_unquote(match) if match.re is _QUOTED else match[0].strip())
        if not pieces:
            raise self.fail()
        written = self._text[start : self.at].strip()
        return json.loads(written) if _SCALAR.fullmatch(written) else "".join(pieces)

    def _read_path(self) -> list[str]:
        path = []
        while match := self.take(_QUOTED) or self.take(_KEY_PART):
            path.append(_unquote(match) if match.re is _QUOTED else match[0])
            if not self._skips("."):
                return path
        raise self.fail()

    def _closes(self, closer: str) -> bool:
        self.take(_GAP)
        return self._skips(closer) if closer else self.at == len(self._text)

    def _skips(self, character: str) -> bool:
        is_next = self._text.startswith(character, self.at)
        self.at += is_next
        return is_next


def _unquote(match: re.Match[str]) -> str:
    return str(json.loads(match[0], strict=False) if match[1] is None else match[1])


def _merge(earlier: Any, later: Any) -> Any:
    """A key that is repeated replaces the earlier value, unless both are objects."""
    if not isinstance(earlier, dict) or not isinstance(later, dict):
        return later
    return earlier | {key: _merge(earlier.get(key), value) for key, value in later.items()}
