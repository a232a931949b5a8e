"""Caches the code of the methods that Python generates for dataclasses and named tuples.

An exercise file is executed afresh for each run. Python then compiles the same generated source for
its classes each time, which can take longer than a short run. With the cache, the classes are still
new in each run, and only their code objects are shared.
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
def _compile_cached(text: str, mode: str) -> CodeType:
    return compile(text, "<string>", mode, dont_inherit=True)


def _caching_exec(source: Any, *namespaces: Any) -> None:
    """Like `exec`, but compile each source string only once."""
    code = _compile_cached(source, "exec") if isinstance(source, str) else source
    exec(code, *namespaces)


def _caching_eval(source: Any, *namespaces: Any) -> Any:
    """Like `eval`, but compile each source string only once."""
    code = _compile_cached(source, "eval") if isinstance(source, str) else source
    return eval(code, *namespaces)


_OVERRIDES = (
    (vars(dataclasses), "exec", _caching_exec),
    (vars(collections), "eval", _caching_eval),
)
"""The globals of a module, a built-in that it calls, and the function to shadow that with."""


@contextmanager
def caching_generated_code() -> Iterator[None]:
    """Make ``dataclasses`` and ``collections`` use the cache within the block. Blocks may nest."""
    added_globals = []
    for module_globals, name, replacement in _OVERRIDES:
        if name not in module_globals:  # otherwise an outer block has added it, and removes it
            module_globals[name] = replacement
            added_globals.append((module_globals, name))
    try:
        yield
    finally:
        for module_globals, name in added_globals:
            module_globals.pop(name, None)
