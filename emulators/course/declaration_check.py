"""Check of a declaration: finds the fields whose values are of the wrong kind."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from itertools import repeat
from typing import Any

from emulators.course.declaration import Algorithm, Assumptions, Command, Lecture, Measure, Picture
from emulators.kernel.time_units import Limits
from emulators.scenarios.corners import NO_MIX, Corner
from emulators.scenarios.fault_kinds import MODEL_FAULTS

FieldRule = tuple[Callable[[Any], bool], str]
"""What a value must satisfy, and that in words."""


def _are_names(value: object) -> bool:
    return isinstance(value, (tuple, list)) and all(isinstance(name, str) for name in value)


def _are_paths(value: Any) -> bool:
    return _are_names(value) and all(
        path and path[0] not in "/\\" and ":" not in path and ".." not in path for path in value
    )


def _are_sizes(value: Any) -> bool:
    is_pair = isinstance(value, (tuple, list)) and [type(size) for size in value] == [int, int]
    return is_pair and bool(2 <= value[0] <= value[1])


def _are_limits(value: object) -> bool:
    return isinstance(value, Limits) and all(
        limit is None or (type(limit) in (int, float) and limit > 0) for limit in value
    )


def _are_properties(value: Any) -> bool:
    is_list = isinstance(value, (tuple, list)) and not hasattr(value, "_fields")
    return is_list or (callable(value) and not isinstance(value, type))


def _is_count(value: object) -> bool:
    return type(value) is int and value >= 0


def _are_values(value: object) -> bool:
    return isinstance(value, Mapping) and all(
        isinstance(row, (tuple, list, range)) and row for row in value.values()
    )


def _are_corners(value: object) -> bool:
    return isinstance(value, Mapping) and all(
        isinstance(name, str) and name.isidentifier() and name != NO_MIX and _is_corner(corner)
        for name, corner in value.items()
    )


def _is_corner(value: object) -> bool:
    return (
        isinstance(value, Corner)
        and all(isinstance(table, Mapping) for table in (value.constants, value.network))
        and (value.devices is None or _are_sizes((2, value.devices)))
        and (value.limits is None or _are_limits(value.limits))
        and type(value.share) in (int, float)
        and 0 <= value.share <= 1
    )


def _are_sentences(value: object) -> bool:
    if not isinstance(value, Mapping) or not _are_names((*value, *value.values())):
        return False
    of_operation = {"invoke": "key|value", "respond": "key|value|result"}
    fields = (of_operation.get(key.partition(":")[0], "name|value") for key in value)
    rests = map(re.sub, (f"{{(device|{names})}}" for names in fields), repeat(""), value.values())
    return not any(re.search("[{}]", rest) for rest in rests)


def _wrong_laws(laws: Mapping[str, object]) -> Iterator[tuple[str, str]]:
    from emulators.course.laws import is_valid_law

    for text in laws.values():
        if not is_valid_law(text):
            yield (
                "laws",
                (
                    f'formulas in n, such as "2(n - 1)", or words, such as "linear"; {text!r} is '
                    "neither"
                ),
            )


def _table_of(kind: type) -> FieldRule:
    def fits(value: object) -> bool:
        return isinstance(value, Mapping) and all(isinstance(row, kind) for row in value.values())

    return fits, f'a dictionary, such as {{"Name": {kind.__name__}(…)}}'


_NAMES: FieldRule = (_are_names, 'a tuple of names, such as ("first",)')
_PATHS: FieldRule = (_are_paths, 'a tuple of paths within the course, such as ("data/*",)')
_TEXT: FieldRule = (lambda value: isinstance(value, str), "a text")
_FUNCTION: FieldRule = (callable, "a function")
_COUNT: FieldRule = (
    lambda value: _is_count(value) or callable(value),
    "a whole number or a function",
)
_DURATION: FieldRule = (
    lambda value: type(value) in (int, float) and value >= 0,
    "a non-negative number of seconds",
)
_RULES: dict[str, FieldRule] = {
    **dict.fromkeys(("promises", "breaks", "roles", "reads", "harness", "editable"), _NAMES),
    **dict.fromkeys(("data", "solutions"), _PATHS),
    **dict.fromkeys(("title", "file"), _TEXT),
    **dict.fromkeys(("requires", "published", "network", "prepare", "script"), _FUNCTION),
    **dict.fromkeys(Picture._fields, _FUNCTION),
    "bookkeeping": _NAMES,
    "hidden_timers": _NAMES,
    "final": _TEXT,
    "sentences": (
        _are_sentences,
        'a dictionary of strings, such as {"vote": "{device} votes {value}"}',
    ),
    "survives": (
        lambda value: _are_names(value) and set(value) <= set(MODEL_FAULTS),
        f"a tuple of some of {', '.join(MODEL_FAULTS)}",
    ),
    "devices": (_are_sizes, "the smallest and the largest number, both at least 2, such as (3, 7)"),
    "limits": (_are_limits, "Limits(rounds=…, time=…, messages=…) with positive numbers"),
    "properties": (_are_properties, "a tuple of properties, or a function that returns one"),
    "picture": (lambda value: isinstance(value, Picture), "a Picture(…)"),
    "assumes": (lambda value: isinstance(value, Assumptions), "Assumptions(…)"),
    "victims": (
        lambda value: callable(value) or _are_names(value),
        'a tuple of class names, such as ("Server",), or a function',
    ),
    **dict.fromkeys(("most_crashes", "most_liars"), _COUNT),
    "most_losses": (_is_count, "a non-negative whole number"),
    "longest_delay": (
        lambda value: callable(value) or _DURATION[0](value),
        "seconds or a function",
    ),
    **dict.fromkeys(("longest_outage", "faults_until"), _DURATION),
    "constants": (_are_values, 'a dictionary of tuples, such as {"ENTRIES": (1, 2, 4)}'),
    "corners": (
        _are_corners,
        'a dictionary, such as {"long_backlog": Corner(constants={"REQUESTS": 20}, share=0.3)}',
    ),
    "workload": (
        lambda value: callable(value) or hasattr(value, "requests"),
        "a Workload(…), or a function that returns one",
    ),
    "algorithms": _table_of(Algorithm),
    "commands": _table_of(Command),
    "measures": _table_of(Measure),
    "read": _FUNCTION,
    **dict.fromkeys(("label", "checks"), _TEXT),
    "laws": (
        lambda value: isinstance(value, Mapping) and _are_names((*value,)),
        'a dictionary, such as {"messages": "2(n - 1)"}',
    ),
}


def find_invalid_fields(
    declared: Lecture | Algorithm | Assumptions | Picture | Measure,
) -> Iterator[tuple[str, str]]:
    """Return the fields of a declaration that are wrong, each with what it must be."""
    defaults = declared._field_defaults
    for name, value in declared._asdict().items():
        if name not in _RULES or (name in defaults and value is defaults[name]):
            continue
        fits, words = _RULES[name]
        if not fits(value):
            yield name, words
        elif name == "laws":
            yield from _wrong_laws(value)
        elif name in ("picture", "assumes"):
            yield from find_invalid_fields(value)
        elif name in ("algorithms", "measures"):
            for row in value.values():
                yield from find_invalid_fields(row)
