"""The base class for properties of Dynamo that need to know which put replaces which.

Version vectors live in the student's own messages, where a checker cannot see them. But clients
never put the same value twice, so a value identifies its put, and the calls of a client show what
each of its puts must replace.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from typing import Any

from emulators.api.lectures import Event, about
from lectures.lecture20_eventual_consistency.base_properties import OperationObserver


class PutHistory(OperationObserver):
    """A base class that tracks the puts of a run, and the values that each of them replaces."""

    def __init__(self) -> None:
        super().__init__()
        self.replaced_values: dict[str, frozenset[str]] = {}  # By the value of each put.
        # For each client, the values that its next put will replace.
        self.contexts: dict[int, frozenset[str]] = defaultdict(frozenset)
        self.completed_puts: list[str] = []
        self._put_calls: dict[str, Event] = {}
        self._is_interactive = False
        self._repeated_value = ""

    def on_request(self, event: Event) -> None:
        """Record that a person is making the requests, who may put the same value twice."""
        self._is_interactive = True

    def on_invoke(self, event: Event) -> None:
        """Record that a put replaces everything that its client has read or written.

        Those values are the client's context, and the value of the put then joins them.
        """
        super().on_invoke(event)
        if event.subject.name != "put":
            return
        value = event.subject.argument
        if self._is_interactive and value in self.replaced_values:
            self._repeated_value = value
        self._put_calls[value] = event
        self.replaced_values[value] = self.contexts[event.device]
        # A context is a frozenset, so `|=` creates a new set and the one stored above is unchanged.
        self.contexts[event.device] |= {value}

    def on_respond(self, event: Event) -> None:
        """Record a completed put, or add the result of a get to its client's context."""
        super().on_respond(event)
        call = self._last_calls[event.device].subject
        if call.name == "put":
            self.completed_puts.append(call.argument)
        elif call.name == "get":
            for value in self.select_put_values(event.subject):
                self.contexts[event.device] |= self.replaced_values[value] | {value}

    def select_put_values(self, result: object) -> list[str]:
        """Return the values in a result that some client has put, in the order of their puts."""
        if not isinstance(result, list):  # The snapshot of any collection is a list.
            return []
        return [value for value in self.replaced_values if value in result]

    def has_only_put_values(self, result: object) -> bool:
        """Return whether a result is a collection of distinct values, all of which were put."""
        return isinstance(result, list) and len(self.select_put_values(result)) == len(result)

    def list_successors(self, value: str, among: Iterable[str]) -> list[str]:
        """Return the values in `among` whose put replaces `value`."""
        return [candidate for candidate in among if value in self.replaced_values[candidate]]

    def list_missing(self, required_values: Iterable[str], actual_values: list[str]) -> list[str]:
        """Return the required values that are neither in `actual_values` nor replaced by one."""
        return [
            value
            for value in required_values
            if value not in actual_values and not self.list_successors(value, actual_values)
        ]

    def locate_put(self, value: str) -> about.Subject:
        """Return the call that put a value, as a subject for a report."""
        return about.call(self._put_calls[value].device, "put", value)

    def violated(self, *arguments: Any, **options: Any) -> None:
        """Report a violation, unless some value was put twice.

        Puts are identified by their values, so the history is unreliable after such a repetition.
        """
        if not self._repeated_value:
            super().violated(*arguments, **options)

    def not_judged(self) -> str:
        """Return why the run could not be checked, or an empty string if it could."""
        if self._repeated_value:
            return f"{self._repeated_value} was put twice, but puts are identified by their values"
        return super().not_judged()

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "4 puts"."""
        count = len(self.replaced_values)
        return "1 put" if count == 1 else f"{count} puts"
