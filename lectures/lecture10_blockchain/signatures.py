"""Schnorr signatures in plain Python, for use where the package `cryptography` is missing.

They are as long as those of Ed25519. The prime is far too small to protect anything real.

    secret = random.randbytes(32)
    signature = sign(secret, "I pay 5")
    is_signed(public_key(secret), "I pay 5", signature)
"""

from __future__ import annotations

import hashlib

_PRIME, _BASE, _BYTES = 2**255 - 19, 2, 32


def public_key(secret: bytes) -> bytes:
    """Return the key by which everybody can verify what is signed with a secret."""
    return _as_bytes(pow(_BASE, _hash(secret), _PRIME))


def sign(secret: bytes, text: str) -> bytes:
    """Return the signature of a text: 64 bytes."""
    nonce = _hash(b"nonce", secret, text.encode())
    commitment = _as_bytes(pow(_BASE, nonce, _PRIME))
    challenge = _hash(commitment, public_key(secret), text.encode())
    return commitment + _as_bytes((nonce + challenge * _hash(secret)) % (_PRIME - 1))


def is_signed(key: bytes, text: str, signature: bytes) -> bool:
    """Return whether the owner of a public key has made a signature of a text."""
    commitment, response = signature[:_BYTES], signature[_BYTES:]
    challenge = _hash(commitment, key, text.encode())
    expected = _as_number(commitment) * pow(_as_number(key), challenge, _PRIME) % _PRIME
    return len(response) == _BYTES and pow(_BASE, _as_number(response), _PRIME) == expected


def _hash(*parts: bytes) -> int:
    return _as_number(hashlib.sha256(b"".join(parts)).digest())


def _as_bytes(number: int) -> bytes:
    return number.to_bytes(_BYTES, "big")


def _as_number(code: bytes) -> int:
    return int.from_bytes(code, "big")
