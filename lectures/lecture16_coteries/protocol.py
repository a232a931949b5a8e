"""What the picture, the key moments and the properties of lecture 16 know of the protocol."""

from typing import NamedTuple

MESSAGE_KINDS = ("Request", "Yes", "Inquire", "Relinquish", "Release", "Received")
"""The names of the provided message classes."""


class StampedRequest(NamedTuple):
    """A request to enter. The smaller of two requests is the older one, and goes first."""

    timestamp: int
    device: int
