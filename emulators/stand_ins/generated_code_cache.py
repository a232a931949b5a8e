"""Cache of the methods that Python writes for dataclasses and named tuples.

An exercise file is executed anew for each run. Python compiles the same texts for its classes each
time, which can take longer than a short run. The classes stay new; only their code is shared.
"""

from __future__ import annotations

import collections
import dataclasses
from collections.abc import Iterator
from contextlib import contextmanager
from functools import lru_cache
from types import CodeType
from typing import Any


@lru_cache(maxsize=512)
def _compiled(text: str, mode: str) -> CodeType:
    return compile(text, "<string>", mode, dont_inherit=True)


def _exec(source: Any, *names: Any) -> None:
    exec(_compiled(source, "exec") if isinstance(source, str) else source, *names)


def _eval(source: Any, *names: Any) -> Any:
    return eval(_compiled(source, "eval") if isinstance(source, str) else source, *names)


_CACHING = ((vars(dataclasses), "exec", _exec), (vars(collections), "eval", _eval))


@contextmanager
def caching_generated_code() -> Iterator[None]:
    """Context manager: let the two modules that write such code use the cache."""
    added = [(names, name, own) for names, name, own in _CACHING if name not in names]
    for names, name, own in added:
        names[name] = own
    try:
        yield
    finally:
        for names, name, _ in added:
            names.pop(name, None)
