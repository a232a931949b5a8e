"""Validates the fields of a declaration, so that an instructor gets a clear message early.

`_RULES` has a rule for each field: a predicate, and the phrase for the message. To validate a new
field, add it there.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from itertools import starmap
from typing import Any

from emulators.engine.scenarios.corners import NO_MIX, Corner
from emulators.engine.scenarios.fault_kinds import MODEL_FAULTS
from emulators.execution.course.declaration import (
    Algorithm,
    Assumptions,
    Command,
    Lecture,
    Measure,
    Picture,
)
from emulators.support.base.time_units import Limits

FieldRule = tuple[Callable[[Any], bool], str]
"""A predicate for a field's value, and a phrase that completes "the field must be ..."."""


def find_invalid_fields(
    declared: Lecture | Algorithm | Assumptions | Picture | Measure,
) -> Iterator[tuple[str, str]]:
    """Yield the name of each invalid field, with a phrase that says what the field must be.

    Nested declarations, such as the algorithms of a lecture, are checked too. A field that has its
    default value is not checked.
    """
    defaults = declared._field_defaults
    for name, value in declared._asdict().items():
        is_default = name in defaults and value is defaults[name]
        if name not in _RULES or is_default:
            continue
        is_valid, expected = _RULES[name]
        if not is_valid(value):
            yield name, expected
        elif name == "laws":
            yield from _find_invalid_laws(value)
        elif name in ("picture", "assumes"):
            yield from find_invalid_fields(value)
        elif name in ("algorithms", "measures"):
            for nested in value.values():
                yield from find_invalid_fields(nested)


def _find_invalid_laws(laws: Mapping[str, object]) -> Iterator[tuple[str, str]]:
    """Yield the field name "laws" and what it must be, for each cost that cannot be parsed."""
    from emulators.execution.course.laws import is_valid_law

    expected = 'formulas in n, such as "2(n - 1)", or words, such as "linear"'
    for text in laws.values():
        if not is_valid_law(text):
            yield "laws", f"{expected}; {text!r} is neither"


# -- predicates


def are_names(value: object) -> bool:
    """Return whether a value is a tuple or a list of strings."""
    return isinstance(value, (tuple, list)) and all(isinstance(name, str) for name in value)


def _are_course_paths(value: Any) -> bool:
    return are_names(value) and all(_stays_in_course(path) for path in value)


def _stays_in_course(path: str) -> bool:
    """Return whether a path is non-empty and cannot leave its folder on any operating system."""
    is_absolute = path.startswith(("/", "\\")) or ":" in path
    return path != "" and not is_absolute and ".." not in path


def _is_device_range(value: Any) -> bool:
    if not isinstance(value, (tuple, list)) or len(value) != 2:
        return False
    smallest, largest = value
    return _is_device_count(smallest) and _is_device_count(largest) and bool(smallest <= largest)


def _is_device_count(value: object) -> bool:
    return type(value) is int and value >= 2


def _are_limits(value: object) -> bool:
    return isinstance(value, Limits) and all(
        limit is None or (type(limit) in (int, float) and limit > 0) for limit in value
    )


def _are_properties(value: Any) -> bool:
    """Return whether a value is a sequence of properties, or a function that may return one.

    A single property is rejected. It may be a named tuple or a class, which must not be mistaken
    for a sequence or a function.
    """
    if isinstance(value, (tuple, list)) and not hasattr(value, "_fields"):
        return True
    return callable(value) and not isinstance(value, type)


def _is_count(value: object) -> bool:
    return type(value) is int and value >= 0


def _is_non_negative(value: Any) -> bool:
    return type(value) in (int, float) and bool(value >= 0)


# -- predicates for one entry of a dictionary


def _is_constant_choice(_name: object, choices: object) -> bool:
    return isinstance(choices, (tuple, list, range)) and bool(choices)


def _is_corner(name: object, corner: object) -> bool:
    """Return whether an entry maps an identifier, except the reserved `NO_MIX`, to an edge case."""
    if not isinstance(name, str) or not name.isidentifier() or name == NO_MIX:
        return False
    return (
        isinstance(corner, Corner)
        and all(isinstance(table, Mapping) for table in (corner.constants, corner.network))
        and (corner.devices is None or _is_device_count(corner.devices))
        and (corner.limits is None or _are_limits(corner.limits))
        and type(corner.share) in (int, float)
        and 0 <= corner.share <= 1
    )


def _is_reason(fact: object, reason: object) -> bool:
    """Return whether a reason is a function, or a text with no braces but {left} and {right}."""
    if not isinstance(fact, str):
        return False
    if not isinstance(reason, str):
        return callable(reason)
    return _has_braces_only_in("{(left|right)}", reason)


def _is_sentence(key: object, sentence: object) -> bool:
    """Return whether all braces in a sentence are placeholders that are available for its key."""
    if not isinstance(key, str) or not isinstance(sentence, str):
        return False
    prefix, _, _ = key.partition(":")
    if prefix == "invoke":
        allowed = "device|key|value"
    elif prefix == "respond":
        allowed = "device|key|value|result"
    elif prefix == "send":
        allowed = "device|to|message"
    else:
        allowed = "device|name|value|devices"
    return _has_braces_only_in("{(" + allowed + ")}", sentence)


def _is_label(name: object, label: object) -> bool:
    """Return whether a label is a function, or a text whose placeholders start with a field."""
    if not isinstance(name, str) or not name.removesuffix("+").isidentifier():
        return False
    if callable(label):
        return True
    if not isinstance(label, str) or not label.strip():
        return False
    return _has_braces_only_in(r"\{\{|\}\}|\{[^\W\d][^{}]*\}", label)


def _has_braces_only_in(pattern: str, text: str) -> bool:
    remainder = re.sub(pattern, "", text)
    return "{" not in remainder and "}" not in remainder


# -- rules


def _dictionary_of(is_valid_entry: Callable[[Any, Any], bool]) -> Callable[[Any], bool]:
    """Return a predicate for a dictionary, given one for a key and its value."""
    return lambda value: isinstance(value, Mapping) and all(starmap(is_valid_entry, value.items()))


def _dictionary_rule(item_type: type) -> FieldRule:
    """Return a predicate and its description for a dictionary of `item_type` values."""
    is_valid = _dictionary_of(lambda _, item: isinstance(item, item_type))
    return is_valid, f'a dictionary, such as {{"Name": {item_type.__name__}(…)}}'


_NAMES: FieldRule = (are_names, 'a tuple of names, such as ("first",)')
_PATHS: FieldRule = (_are_course_paths, 'a tuple of paths within the course, such as ("data/*",)')
_TEXT: FieldRule = (lambda value: isinstance(value, str), "a text")
_FUNCTION: FieldRule = (callable, "a function")
_COUNT: FieldRule = (
    lambda value: _is_count(value) or callable(value),
    "a whole number or a function",
)
_DURATION: FieldRule = (_is_non_negative, "a non-negative number of seconds")
# One table serves all declaration types, because fields of the same name take the same values.
_RULES: dict[str, FieldRule] = {
    **dict.fromkeys(("promises", "breaks", "roles", "reads", "harness", "editable"), _NAMES),
    **dict.fromkeys(("data", "solutions"), _PATHS),
    **dict.fromkeys(("title", "file", "gave_up"), _TEXT),
    **dict.fromkeys(("requires", "published", "network", "prepare", "script"), _FUNCTION),
    **dict.fromkeys(Picture._fields, _FUNCTION),  # except for those below
    "bookkeeping": _NAMES,
    "hidden_timers": _NAMES,
    "final": _TEXT,
    "unique_roles": (
        _dictionary_of(_is_sentence),
        'a dictionary of strings, such as {"one_leader": "leader"}',
    ),
    "reasons": (
        _dictionary_of(_is_reason),
        'a dictionary of strings or functions, such as {"votes < *": "it has only {left} votes"}',
    ),
    "sentences": (
        _dictionary_of(_is_sentence),
        'a dictionary of strings, such as {"vote": "{device} votes {value}"}',
    ),
    "results": (
        _dictionary_of(lambda key, text: isinstance(key, str) and isinstance(text, str)),
        'a dictionary of strings, such as {"decided": "{devices} decided {value}"}',
    ),
    "labels": (
        _dictionary_of(_is_label),
        'a dictionary of templates or functions, such as {"Vote": "Vote for {candidate}"}',
    ),
    "survives": (
        lambda value: are_names(value) and set(value).issubset(MODEL_FAULTS),
        f"a tuple of some of {', '.join(MODEL_FAULTS)}",
    ),
    "devices": (
        _is_device_range,
        "the smallest and the largest number, both at least 2, such as (3, 7)",
    ),
    "limits": (_are_limits, "Limits(rounds=…, time=…, messages=…) with positive numbers"),
    "messages_per_device": (
        lambda value: type(value) is int and value > 0,
        "a positive whole number",
    ),
    "template_points": (_is_non_negative, "a non-negative number"),
    "properties": (_are_properties, "a tuple of properties, or a function that returns one"),
    "picture": (lambda value: isinstance(value, Picture), "a Picture(…)"),
    "assumes": (lambda value: isinstance(value, Assumptions), "Assumptions(…)"),
    "victims": (
        lambda value: callable(value) or are_names(value),
        'a tuple of class names, such as ("Server",), or a function',
    ),
    **dict.fromkeys(("most_crashes", "most_liars"), _COUNT),
    "most_losses": (_is_count, "a non-negative whole number"),
    "longest_delay": (
        lambda value: callable(value) or _is_non_negative(value),
        "seconds or a function",
    ),
    **dict.fromkeys(("longest_outage", "faults_until"), _DURATION),
    "constants": (
        _dictionary_of(_is_constant_choice),
        'a dictionary of tuples, such as {"ENTRIES": (1, 2, 4)}',
    ),
    "corners": (
        _dictionary_of(_is_corner),
        'a dictionary, such as {"long_backlog": Corner(constants={"REQUESTS": 20}, share=0.3)}',
    ),
    "workload": (
        lambda value: callable(value) or hasattr(value, "requests"),
        "a Workload(…), or a function that returns one",
    ),
    "algorithms": _dictionary_rule(Algorithm),
    "commands": _dictionary_rule(Command),
    "measures": _dictionary_rule(Measure),
    "read": _FUNCTION,
    **dict.fromkeys(("label", "checks"), _TEXT),
    "laws": (
        _dictionary_of(lambda measure, _: isinstance(measure, str)),
        'a dictionary, such as {"messages": "2(n - 1)"}',
    ),
}
