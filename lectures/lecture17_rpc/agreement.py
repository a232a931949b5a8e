"""The property that a backup is a true copy of its primary, in a form that a search can check.

A client notices a backup with the wrong state only after that backup has taken over, which takes
a crash and a timeout. The lines that `execute` logs show the difference at once. `replica_rules`
compares them too, but it needs a clock, and a search has none.
"""

from __future__ import annotations

from emulators.api.lectures import Event, about, words
from lectures.lecture17_rpc.given import FIRST_VIEW, Operation, Reply, Request, execution
from lectures.lecture17_rpc.messages import (
    classify_with_replicas,
    format_execution_prefix,
    read_view,
)
from lectures.lecture17_rpc.numbered_calls import NumberedCallProperty
from lectures.lecture17_rpc.properties import LOG_LINE_WIDTH, SHORT_RESULT_WIDTH


class BackupAgrees(NumberedCallProperty):
    """If the backup has executed an append, the primary replies with the same result.

    Only a replica's first view as a backup is checked. In a later one, it may still be executing
    requests of the earlier view, which the primary has abandoned.
    """

    name = "backup_agrees"
    sentence = "An append has the same result on the primary and on its backup."
    vacuous = ("_comparison_count", "no append was executed by a backup and then answered")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.view = FIRST_VIEW
        self.former_members: set[int | None] = set()
        """The primaries and backups of all earlier views."""
        self.backup_lines: set[str] = set()
        """What the backup has logged in this view."""
        self.call_counts: dict[Operation, int] = {}
        self._log_events: dict[str, Event] = {}  # by line
        self._comparison_count = 0

    def on_invoke(self, event: Event) -> None:
        """Count the calls of an operation, because the log cannot tell equal calls apart."""
        super().on_invoke(event)
        operation = self.open_calls[event.device]
        self.call_counts[operation] = self.call_counts.get(operation, 0) + 1

    def on_log(self, event: Event) -> None:
        """Note a line that the current backup logs when it executes a request.

        A backup that had a role in an earlier view is ignored, because it may still be executing
        requests of that view.
        """
        if event.device == self.view.backup and event.device not in self.former_members:
            self.backup_lines.add(event.subject)
            self._log_events[event.subject] = event

    def on_send(self, event: Event) -> None:
        """Note a new view or a request, or check a reply of the primary."""
        kind = classify_with_replicas(event.envelope)
        view = read_view(event.envelope)
        if view is not None and view.number > self.view.number:
            self.former_members |= {self.view.primary, self.view.backup}
            self.backup_lines = set()
            self.view = view
        elif kind is Request:
            self.note_request(event)
        elif kind is Reply and event.device == self.view.primary:
            self._check_reply(event)

    def _check_reply(self, reply: Event) -> None:
        """Compare the result in the primary's reply to an append with what the backup computed."""
        client = reply.envelope.destination
        if not self.is_for_open_call(client, reply):
            return
        operation = self.open_calls[client]
        # The log cannot tell equal calls apart, so only an append that is called once is compared.
        if operation.name != "append" or self.call_counts[operation] > 1:
            return
        prefix = format_execution_prefix(operation)
        backup_lines = [line for line in self.backup_lines if line.startswith(prefix)]
        if not backup_lines:  # The backup may have received the result as a part of the state.
            return

        self._comparison_count += 1
        if execution(operation, reply.envelope.field("result")) not in backup_lines:
            line = min(backup_lines)  # Any would do, but the order of a set varies between runs.
            self._report_disagreement(operation, reply, self._log_events[line])

    def _report_disagreement(
        self, operation: Operation, reply: Event, backup_execution: Event
    ) -> None:
        """Report that the primary's `reply` has a different result than its backup has logged."""
        primary = reply.device
        backup = backup_execution.device
        log_line = str(backup_execution.subject)
        result = words.format_value(reply.envelope.field("result"), SHORT_RESULT_WIDTH)
        self.violated(
            f"device {primary} answers {operation} with {result}, "
            f"but its backup, device {backup}, {log_line[:LOG_LINE_WIDTH]}\n"
            "  rules 14 to 16: primary and backup have the same state and execute in the same "
            "order",
            backup_execution,
            reply,
            hint="a backup first gets the whole state, "
            "and then every request that its primary executes",
            about=[about.value(replica, "store", operation.key) for replica in (backup, primary)],
        )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "3 compared"."""
        return f"{self._comparison_count:,} compared"
