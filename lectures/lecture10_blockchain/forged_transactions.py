"""Alters signed transactions, for the Byzantine devices in `forgers`.

Students choose the form of a signed transaction: a string, a tuple, a dictionary or an object. So
these functions go through all parts of a value, and recognize keys and signatures by their length.
"""

from __future__ import annotations

import copy
import re
from collections.abc import Callable
from typing import Any

from emulators.api.lectures import parts, peek
from lectures.lecture10_blockchain.forged_chains import FORGED_TRANSACTION

SIGNATURE_BYTES = 64
"""The length of an Ed25519 signature."""
SIGNATURE_LENGTHS: dict[type, tuple[int, ...]] = {bytes: (SIGNATURE_BYTES,), str: (88, 128)}
"""The possible lengths of a signature by type. A string is in base 64 or hexadecimal."""

_KEY_OR_DIGIT = re.compile(r"[\w+/=-]{40,}|\d")
"""Matches an encoded key or signature as a whole, and otherwise a single digit."""
_NUMBER_OFFSET = 700_000
"""This is so large that an altered number differs from those in all true transactions."""


def collect_leaves(value: Any) -> set[Any]:
    """Return all strings, numbers and bytes in a value, however deeply they are nested."""
    return {part for part in parts(value) if isinstance(part, (str, int, float, bytes))}


def map_parts(value: Any, change: Callable[[Any], Any]) -> Any:
    """Return a copy of a collection or an object, with `change` applied to each item or attribute.

    Any other value is returned as it is.
    """
    if isinstance(value, (list, tuple)):
        items = [change(item) for item in value]
        is_named_tuple = hasattr(value, "_fields")
        return type(value)(*items) if is_named_tuple else type(value)(items)
    if isinstance(value, dict):
        return {key: change(item) for key, item in value.items()}
    if isinstance(value, type):
        return value
    attributes = peek.variables_of(value)
    if not attributes:
        return value
    return _copy_with_attributes(value, map_parts(attributes, change))


def _copy_with_attributes(original: Any, attributes: dict[str, Any]) -> Any:
    """Return a copy of an object with other attributes, even if its class is frozen."""
    duplicate = copy.copy(original)
    for name, value in attributes.items():
        if name in getattr(duplicate, "__dict__", ()):
            vars(duplicate)[name] = value
        else:  # It is a slot.
            object.__setattr__(duplicate, name, value)
    return duplicate


def _alter_digits(text: str) -> str:
    """Put a 7 before and after each digit that is not part of a key or a signature."""

    def alter_match(match: re.Match[str]) -> str:
        token = match.group()
        is_digit = len(token) == 1
        return f"7{token}7" if is_digit else token

    return _KEY_OR_DIGIT.sub(alter_match, text)


def _alter_number(number: int) -> int:
    return number + _NUMBER_OFFSET


def _alter_bytes(data: bytes) -> bytes:
    """Flip the last bit, or return an arbitrary byte if there is none to flip."""
    if not data:
        return b"7"
    return data[:-1] + bytes([data[-1] ^ 1])


ALTERATIONS: dict[type, Callable[[Any], Any]] = {
    str: _alter_digits,
    int: _alter_number,
    bytes: _alter_bytes,
}
"""How to alter a value of each type. Bytes come last, because they are likely the signature."""


def alter_values(value: Any, kind: type = str) -> Any:
    """Return a copy of a value with all parts of type `kind` (str, int or bytes) altered."""
    if type(value) is kind:
        return ALTERATIONS[kind](value)
    return map_parts(value, lambda part: alter_values(part, kind))


def forge_transaction(transaction: Any) -> Any:
    """Return a copy of a transaction with other contents, so that its signature no longer fits.

    Only the strings are altered if that changes anything, or else the integers, or else the bytes.
    If nothing can be altered, the result is a fixed forged transaction.
    """
    for kind in ALTERATIONS:
        forgery = alter_values(transaction, kind)
        if collect_leaves(forgery) != collect_leaves(transaction):
            return forgery
    return FORGED_TRANSACTION


def strip_signature(value: Any) -> Any:
    """Return a copy of a transaction, or of a part of one, with its signature blanked out.

    Any string or bytes value that has the length of a signature is taken to be one.
    """
    if not isinstance(value, (str, bytes)):
        return map_parts(value, strip_signature)
    if len(value) in SIGNATURE_LENGTHS.get(type(value), ()):
        return b"" if isinstance(value, bytes) else ""
    return value
