"""Recognizes the provided messages of lecture 17, and the log lines of executions, for properties.

A student may extend the provided message classes, and may define others. Properties never guess
what a message of the latter kind means.
"""

from __future__ import annotations

from functools import lru_cache

from emulators.api.lectures import Envelope
from lectures.lecture17_rpc.given import (
    SERVER,
    Done,
    Operation,
    Ping,
    Reply,
    Request,
    View,
    ViewIs,
    WhichView,
    execution,
)

REPLICAS = (1, 2, 3)
"""The indices of the replicas in task 4."""
_PROVIDED_CLASSES = (Request, Reply, Done, Ping, WhichView, ViewIs)


@lru_cache(maxsize=64)  # Several properties ask this for every message.
def find_provided_class(message_class: type) -> type | None:
    """Return the provided message class that a class is or extends, or None if there is none."""
    for provided_class in _PROVIDED_CLASSES:
        if issubclass(message_class, provided_class):
            return provided_class
    return None


def classify_with_replicas(envelope: Envelope) -> type | None:
    """Return the provided class of a message in task 4, or None if the student gives it meaning.

    The latter goes for all messages between replicas, which may reuse `Request` and `Reply`.
    """
    if envelope.sender in REPLICAS and envelope.destination in REPLICAS:
        return None
    return find_provided_class(envelope.cls)


def read_view(envelope: Envelope) -> View | None:
    """Return the view in a `ViewIs` from the view server, or None for any other message."""
    if envelope.sender != SERVER:
        return None
    view = envelope.fields.get("view")
    if isinstance(view, View) and envelope.is_a("ViewIs"):
        return view
    return None


def format_execution_prefix(operation: Operation) -> str:
    """Return the line that a server logs when it executes an operation, without the result."""
    return execution(operation, result=None).removesuffix("None")
