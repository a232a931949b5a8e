"""Prints the messages of a run, and formats only those that a `FoldedOutput` shows.

An envelope has its own copy of a message's fields, so its text can be made at any later time,
unless the program's own code takes part in that: a `__str__`, a `__repr__` or a property may read
anything.
"""

from __future__ import annotations

import sys
from collections import Counter, OrderedDict, defaultdict, deque, namedtuple
from collections.abc import Callable, Iterable
from dataclasses import fields as dataclass_fields
from dataclasses import is_dataclass
from enum import Enum
from functools import lru_cache
from itertools import chain, islice
from typing import Any

from emulators.engine.events.model import RawEvent
from emulators.engine.events.text_output import (
    ConsolePrinter,
    add_device_color,
    call_str_of_message,
)
from emulators.engine.inspection.attributes import IMMUTABLE_TYPES
from emulators.engine.kernel.thread_state import active_old_rules
from emulators.MessageStub import MAX_VALUE_LENGTH, MessageStub
from emulators.ui.cli.terminal.folded_output import FoldedOutput

_MAX_SHOWN_PARTS = MAX_VALUE_LENGTH // len("0, ") + 1
"""The text of a field is cut off before it can show more parts than this."""
_MAX_DEPTH = 8
_NAMED_TUPLE_REPR = namedtuple("Example", ()).__repr__.__code__  # noqa: PYI024


class FoldingConsole(ConsolePrinter):
    """A console that spares a `FoldedOutput` the formatting of messages that it never shows."""

    on_todo = None  # type: ignore[assignment]  # The verdict lists the unfinished parts.

    def __init__(self, **options: bool) -> None:
        super().__init__(**options)
        self._output: FoldedOutput | None = None
        self._format_later = self._format_line  # Binding the method for each line is slow.
        self._is_deferrable: dict[type, bool] = {}

    def _on_message(self, event: RawEvent) -> None:
        """Pass the line for a message on to the output. This is the hot path."""
        output = self._output
        if output is not sys.stdout or output is None:
            if not isinstance(sys.stdout, FoldedOutput):
                super()._on_message(event)
                return
            output = self._output = sys.stdout

        kind, _, _, envelope = event
        _, _, _, destination, message_class, fields, is_plain, _ = envelope
        try:
            is_deferrable = self._is_deferrable[message_class]
        except KeyError:
            is_deferrable = self._is_deferrable[message_class] = _can_format_later(message_class)
        # The subclasses of envelopes have reasons, which use the present names of devices.
        has_reason = type(envelope) is not tuple

        if not is_deferrable:
            # The program's own text cannot wait, but the notes on its label and its route can.
            text = call_str_of_message(envelope)
            line = (
                self._format_line(event, text) if has_reason else (self._format_later, event, text)
            )
            output.write_line(line, (kind, text))
            return

        topic = (kind, fields.get("_source"), destination)  # The default text begins with these.
        if not has_reason and (is_plain or all(map(_has_fixed_text, fields.values()))):
            output.write_line((self._format_later, event), topic)
        else:
            output.write_line(self._format_line(event), topic)

    def _format_line(self, event: RawEvent, message: str | None = None) -> str:
        _, _, device, _ = event
        text = self._describe_message(event, message)
        if self._output is not None and self._output.has_colors:
            text = add_device_color(text, device)
        return f"\t{text}"


def _can_format_later(message_class: type[MessageStub]) -> bool:
    """Return whether the text of such a message depends on nothing but its fields."""
    if active_old_rules().message_text_has_no_fields:  # That holds only while the run lasts.
        return False
    if message_class.__str__ is not MessageStub.__str__:
        return False
    names = set(dir(message_class)).difference(dir(MessageStub))
    return not any(isinstance(getattr(message_class, name, None), property) for name in names)


def _has_fixed_text(value: Any) -> bool:
    """Return True only if no code of the program takes part in the text that a field shows."""
    if type(value) in IMMUTABLE_TYPES:
        return True
    if active_old_rules().printing_affects_run:  # Then even a `__repr__` that is cut off matters.
        return False
    level = [value]
    for _ in range(_MAX_DEPTH):
        parts: list[Any] = []
        for container in level:
            cls: Any = type(container)  # `Any`, because mypy does not see that it is hashable
            if cls in IMMUTABLE_TYPES:
                continue
            list_parts = _choose_part_lister(cls)
            if list_parts is None:
                return False
            parts += islice(list_parts(container), _MAX_SHOWN_PARTS)
            if len(parts) >= _MAX_SHOWN_PARTS:
                break
        if IMMUTABLE_TYPES.issuperset(map(type, parts)):
            return True
        level = parts
    return False


@lru_cache(maxsize=64)
def _choose_part_lister(cls: Any) -> Callable[[Any], Iterable[Any]] | None:
    """Return what lists the values in the `repr` of an instance, or None for any other `repr`."""
    method = cls.__repr__
    code = getattr(getattr(method, "__wrapped__", method), "__code__", None)
    if cls in (list, tuple, set, frozenset, deque) or code is _NAMED_TUPLE_REPR:
        return iter
    if cls in (dict, defaultdict, OrderedDict, Counter):
        return lambda mapping: chain.from_iterable(mapping.items())
    if method in (object.__repr__, Enum.__repr__):
        return lambda _: ()
    if is_dataclass(cls) and code is not None and code.co_filename == "<string>":  # generated
        names = [field.name for field in dataclass_fields(cls)]
        return lambda instance: [getattr(instance, name, None) for name in names]
    return None
