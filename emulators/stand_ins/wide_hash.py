"""The hashes of a Python with 64 bits, also where it has 32: in a browser."""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import Any

_BITS = 2**64 - 1
_MODULUS = 2**61 - 1
_PRIMES = (11400714785074694791, 14029467366897019727, 2870177450012600261)
"""Those of xxHash, from which CPython has its hash of tuples."""


def emulate_hash64(value: Any) -> int:
    """Return what CPython with 64 bits has for an integer or a tuple, else Python's own hash."""
    if type(value) is int:
        found = abs(value) % _MODULUS * (-1 if value < 0 else 1)
        return -2 if found == -1 else found
    if type(value) is not tuple:
        return hash(value)
    first, second, found = _PRIMES
    for part in value:
        found = (found + emulate_hash64(part) * second) & _BITS
        found = ((found << 31 | found >> 33) * first) & _BITS
    found = (found + (len(value) ^ _PRIMES[2] ^ 3527539)) & _BITS
    return found - 2**64 if found >> 63 else found


hash64: Callable[[Any], int] = hash if sys.hash_info.width == 64 else emulate_hash64
