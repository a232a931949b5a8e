"""Schnorr signatures in plain Python, for use when the `cryptography` package is unavailable.

They are the same length as Ed25519 signatures, but the prime is far too small for real security.

    secret = random.randbytes(32)
    signature = sign(secret, "I pay 5")
    is_signed(public_key(secret), "I pay 5", signature)
"""

from __future__ import annotations

import hashlib

_PRIME = 2**255 - 19
_BASE = 2
_BYTES = 32
"""The length of a key, and of each half of a signature."""


def public_key(secret: bytes) -> bytes:
    """Return the public key that verifies signatures made with `secret`."""
    return _as_bytes(pow(_BASE, _hash(secret), _PRIME))


def sign(secret: bytes, text: str) -> bytes:
    """Sign `text` with `secret` and return the 64-byte signature."""
    nonce = _hash(b"nonce", secret, text.encode())
    commitment = _as_bytes(pow(_BASE, nonce, _PRIME))
    challenge = _hash(commitment, public_key(secret), text.encode())
    response = (nonce + challenge * _hash(secret)) % (_PRIME - 1)
    return commitment + _as_bytes(response)


def is_signed(key: bytes, text: str, signature: bytes) -> bool:
    """Return whether `signature` is a valid signature of `text` under the public key `key`."""
    commitment = signature[:_BYTES]
    response = signature[_BYTES:]
    challenge = _hash(commitment, key, text.encode())
    expected = _as_number(commitment) * pow(_as_number(key), challenge, _PRIME) % _PRIME
    return len(response) == _BYTES and pow(_BASE, _as_number(response), _PRIME) == expected


def _hash(*parts: bytes) -> int:
    """Return the SHA-256 hash of the concatenated parts as a number."""
    return _as_number(hashlib.sha256(b"".join(parts)).digest())


def _as_bytes(number: int) -> bytes:
    return number.to_bytes(_BYTES, "big")


def _as_number(data: bytes) -> int:
    return int.from_bytes(data, "big")
