"""The base class of all properties of lecture 18.

`ServerProperty` keeps the latest state of each server, passes each message to a handler for its
class, and adds a table of the logs to each report.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from textwrap import indent
from typing import Any, NamedTuple

from emulators.api.lectures import Event, SharingProperty, about
from emulators.api.students import MessageStub
from lectures.lecture18_raft.given import BaseServer
from lectures.lecture18_raft.log_table import format_log_table
from lectures.lecture18_raft.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    Reply,
    Request,
    RequestVote,
    Submit,
    Vote,
)
from lectures.lecture18_raft.server_state import WATCHED_ATTRIBUTES, ServerState, read_state
from lectures.lecture18_raft.tasks import (
    ELECTION,
    SNAPSHOTS,
    find_task_for_rule,
    is_about_snapshots,
)

Evidence = tuple[Event | None, str]
"""An event that helps to prove a violation, and the note that the diagram shows beside it. A pair
without an event is left out of the report."""

_MESSAGE_NAMES = {
    RequestVote: "request_vote",
    Vote: "vote",
    AppendEntries: "append_entries",
    AppendReply: "append_reply",
    InstallSnapshot: "install_snapshot",
    Submit: "submit",
    Request: "request",
    Reply: "reply",
    MessageStub: "other",
}
_MESSAGE_HANDLERS = {
    "send": {cls: f"sent_{name}" for cls, name in _MESSAGE_NAMES.items()},
    "receive": {cls: f"got_{name}" for cls, name in _MESSAGE_NAMES.items()},
}
"""The name of the handler, by the kind of the event and the class of its message."""
_BEFORE_HANDLERS = {kind: f"before_{kind}" for kind in ("change", "send", "receive")}


class ServerMistake(NamedTuple):
    """What a server has done wrong. A check composes its report from these parts."""

    description: str
    field: str
    """The field of the message, or the attribute of the server, that has the wrong value."""
    rule: int | None = None
    hint: str = ""


class ServerProperty(SharingProperty):
    """The base class of properties that know the last state of each server, even a crashed one.

    A subclass defines any of these handlers:

    - `changed` is called when the state of a server has changed.
    - `sent_vote`, `got_append_reply` and so on are called when a server sends or receives a message
      of that class. They get the server's state, the event and the message, in that order.
    - `sent_other` and `got_other` are called for the messages that a program has added, such as
      pre-votes.
    - `before_change`, `before_send` and `before_receive` are called first, with only the event.
      They are also called for devices that are not servers.
    """

    events_only = True
    clock_optional = True
    watches: tuple[str, ...] = WATCHED_ATTRIBUTES
    shared = ("servers", "crashed", "_last_receipts", "_change_time_cell")
    task = 0
    """If this is not 0, only the mistakes that count in this task are reported."""
    _has_earlier_mistake = False
    """Whether the run has shown a mistake that counts in a task before `task`."""

    def __init__(self) -> None:
        super().__init__()
        self.servers: dict[int, ServerState] = {}
        self.crashed: set[int] = set()
        self._last_receipts: dict[int, Event] = {}
        """The latest receive event of each device."""
        # This is a list of one time, because properties can share only what is changed in place.
        self._change_time_cell = [0]

    @property
    def _change_time(self) -> int:
        """The time of the latest change of any server."""
        return self._change_time_cell[0]

    @property
    def server_count(self) -> int:
        """The number of servers, including any that crashed before they could be inspected."""
        any_server = next(iter(self.servers.values()), None)
        return 0 if any_server is None else max(len(self.servers), any_server.peer_count + 1)

    @property
    def majority(self) -> int:
        """The smallest number of servers that is more than half of all."""
        return self.server_count // 2 + 1

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Override this to handle a server's change from the state `before` to the state `now`.

        When a server starts or restarts, both are the same object.
        """

    def follow(self, event: Event) -> Iterator[tuple[str, tuple[Any, ...]]]:
        """Update the shared records, and yield the name and arguments of each handler to call.

        Every event goes to its `before_...` handler first. Then a server's change goes to
        `changed`, and a server's message goes to the handler for its class, such as `got_vote`.
        """
        # This is the hot path: it runs for every change, send and receipt.
        kind = event.kind
        device = event.device
        yield _BEFORE_HANDLERS[kind], (event,)

        if kind == "change":
            if now := self.summary(device, _read_state_if_server):
                # A server that has just started or restarted has no earlier state.
                before = now if device in self.crashed else self.servers.get(device, now)
                self.servers[device] = now
                self._change_time_cell[0] = event.time
                self.crashed.discard(device)
                yield "changed", (before, now)
            return

        if kind == "receive":
            self._last_receipts[device] = event
        if server := self.servers.get(device):
            envelope = event.envelope
            # Rebuild the message without calling its constructor. Handlers only read it, so it can
            # share its fields with the envelope.
            message = object.__new__(envelope.cls)
            object.__setattr__(message, "__dict__", envelope.fields)
            handler = _MESSAGE_HANDLERS[kind].get(envelope.cls)
            if handler is None:
                handler = _find_inherited_handler(event)
            yield handler, (server, event, message)

    def on_crash(self, event: Event) -> None:
        """Record that a server is down."""
        if event.device in self.servers:
            self.crashed.add(event.device)

    def find_cause(self, server: ServerState) -> Event | None:
        """Return the receive event that has caused a server's latest change, or None.

        A receipt counts as the cause if it happened at the same time as the change.
        """
        receipt = self._last_receipts.get(server.device)
        if receipt is not None and receipt.time == self._change_time:
            return receipt
        return None

    def report(
        self,
        reason: str,
        *evidence: Evidence,
        rule: int | None = None,
        task: int = ELECTION,
        hint: str = "",
        at: int | None = None,
        about: Iterable[about.Subject] = (),
    ) -> None:
        """Report a violation with a table of the logs, unless it counts in another task.

        - `rule` is the number of the broken rule, if there is one.
        - `task` is the first task in which the situation can occur. It matters only if it comes
          after the task of the rule.
        - `at` is the log index that the violation concerns. The table is centered on it.
        - `reason`, `hint` and `about` are as for `violated`.
        """
        events, notes = _sort_evidence(evidence)
        # A mistake costs points only in the first task that can expose it.
        if self.task:
            if is_about_snapshots(self.servers.values(), events, at):
                task = SNAPSHOTS
            first_task = max(task, find_task_for_rule(rule))
            if first_task < self.task:
                self._has_earlier_mistake = True  # Any later violation may just follow from it.
            if self._has_earlier_mistake or first_task != self.task:
                return

        headline = f"rule {rule}: {reason}" if rule else reason
        table = indent(format_log_table(self.servers.values(), self.crashed, at), "    ")
        self.violated(f"{headline}\n{table}", *events, hint=hint, notes=notes, about=about)


def blame_receipts(*events: Event | None) -> list[about.Subject]:
    """Return a report subject for each receive event, skipping any None.

    Such a subject makes the report show how the receiver handled that message.
    """
    return [about.ignored(event) for event in events if event is not None]


def _read_state_if_server(device: object) -> ServerState | None:
    return read_state(device) if isinstance(device, BaseServer) else None


def _find_inherited_handler(event: Event) -> str:
    """Return the name of the handler for a message of a student-defined class.

    The handler is that of the nearest base class that has one. Every message has such a base,
    because `MessageStub` has a handler.
    """
    handlers = _MESSAGE_HANDLERS[event.kind]
    return next(handlers[base] for base in event.envelope.cls.__mro__ if base in handlers)


def _sort_evidence(evidence: Iterable[Evidence]) -> tuple[list[Event], list[str]]:
    """Return the events in chronological order, and their notes.

    An event that occurs more than once is returned once, with its last note.
    """
    events_by_id = {}
    notes_by_id = {}
    for event, note in evidence:
        if event is not None:
            events_by_id[id(event)] = event
            notes_by_id[id(event)] = note
    events = sorted(events_by_id.values(), key=lambda event: event.time)
    return events, [notes_by_id[id(event)] for event in events]
