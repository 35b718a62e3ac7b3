"""An index whose labels name organizations, and which also finds them by peer ID, as the node's answer names them."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Mapping
from functools import cache
from typing import Any, ClassVar

import pandas

from .rows import with_site_names


class SiteIndex(pandas.Index):  # type: ignore[misc]
    """`site()12D3KooW...` selects the label `site()Eastgate`, in every series or frame that has this index."""

    # pandas copies an index's class, but none of its attributes. Each federation therefore has a subclass.
    sites: ClassVar[Mapping[str, str]] = {}

    def __contains__(self, key: Any) -> bool:
        return bool(super().__contains__(self._label_of(key)))

    def __reduce__(self) -> tuple[Any, ...]:
        return site_index, (list(self), dict(self.sites), self.name)

    def get_loc(self, key: Any, *args: Any, **options: Any) -> Any:
        return super().get_loc(self._label_of(key), *args, **options)

    def get_indexer(self, target: Iterable[Any], *args: Any, **options: Any) -> Any:
        return super().get_indexer([self._label_of(key) for key in target], *args, **options)

    def _label_of(self, key: Any) -> Any:
        # Reindexing may have put a peer ID among the labels.
        is_alias = isinstance(key, str) and not super().__contains__(key)
        return with_site_names(key, self.sites) if is_alias else key


def site_index(labels: Iterable[Any], sites: Mapping[str, str], name: Hashable = None) -> Any:
    """Returns an index of the labels. `sites` has each organization's name, by its peer ID."""
    # The constructor of Index chooses its class by the labels' type, also when a subclass calls it.
    index = pandas.Index(list(labels), dtype=object, name=name)
    index.__class__ = _index_class(tuple(sites.items()))
    return index


@cache
def _index_class(sites: tuple[tuple[str, str], ...]) -> Any:
    return type("Index", (SiteIndex,), {"sites": dict(sites)})
