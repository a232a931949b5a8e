"""Checks rules 22 to 25 of lecture 18: how servers take, keep, send and install snapshots.

A program may keep its snapshot in any form. It has to be in an attribute that `stable` names,
either alone or as a part of a larger value. So the property watches all those parts. One that
changes with the term or the log is not a snapshot. Any other may change only once for each new
`snapshot_index`.
"""

from __future__ import annotations

from collections.abc import Hashable
from typing import Any, NamedTuple

from emulators.api.lectures import Event, about, frozen
from lectures.lecture18_raft.messages import InstallSnapshot
from lectures.lecture18_raft.properties import CommitProperty
from lectures.lecture18_raft.server_property import ServerMistake, blame_receipts
from lectures.lecture18_raft.server_state import ServerState, is_same_value

_PartPath = tuple[Any, ...]
"""The name of a stable attribute, possibly followed by the key of a part within it."""

_TEMPLATE_ATTRIBUTES = ("term", "voted_for", "log", "snapshot_index", "snapshot_term")
_SCALAR_TYPES = (int, float, str, bytes)
_ALREADY_COMMITTED_HINT = "a follower that has already committed last_index changes nothing"


class _StorageState(NamedTuple):
    """A server at one point in time, with the parts of its stable storage."""

    server: ServerState
    raw_commit_index: int
    """The server's own attribute `commit_index`, even if that is below its snapshot."""
    parts: dict[_PartPath, Hashable]


class _SentSnapshot(NamedTuple):
    """A frozen copy of the snapshot that a leader has sent in an `event`."""

    last_index: int
    state: Hashable
    event: Event


class SnapshotRules(CommitProperty):
    """A snapshot covers only applied entries, and never changes until a later one replaces it."""

    events_only = True
    watches = ()  # All attributes, because a snapshot may have any name.
    vacuous = ("snapshot_count", "no server has had a snapshot")

    def __init__(self) -> None:
        super().__init__()
        self.snapshot_count = 0
        self.storage: dict[int, _StorageState] = {}
        """The latest state of each server."""
        self.storage_at_last_send: dict[int, _StorageState] = {}
        """Each server as it was when it last sent a message, unless it has crashed since."""
        self.renewal_indices: dict[tuple[int, _PartPath], int] = {}
        """By server and part: the `snapshot_index` at which the part has last changed."""
        self.non_snapshot_parts: set[_PartPath] = set()
        self.received_snapshots: set[tuple[int, int]] = set()
        """The receiver and the `last_index` of each `InstallSnapshot` that has arrived."""
        self.last_sent_snapshots: dict[int, _SentSnapshot] = {}
        """By sender."""

    def on_crash(self, event: Event) -> None:
        """Forget what a crashed server has sent."""
        super().on_crash(event)
        self.storage_at_last_send.pop(event.device, None)
        self.last_sent_snapshots.pop(event.device, None)

    # -- taking and installing a snapshot

    def got_install_snapshot(
        self, server: ServerState, event: Event, request: InstallSnapshot
    ) -> None:
        """Record a snapshot that a server may install."""
        self.received_snapshots.add((server.device, request.last_index))

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Record what a server has stored, and check it if it has a new snapshot."""
        device = self.device[now.device]
        has_just_started = before is now  # See `ServerProperty.changed`.
        if not has_just_started and device.commit_index < self.storage[now.device].raw_commit_index:
            self._check_rollback(before, now, device.commit_index)
        parts = _freeze_stable_parts(device)
        self.storage[now.device] = _StorageState(now, device.commit_index, parts)
        self.record_commits(before, now)
        if now.snapshot_index != before.snapshot_index:
            self.snapshot_count += 1
            self._check_new_snapshot(before, now)

    def _check_rollback(self, before: ServerState, now: ServerState, index: int) -> None:
        """Report a server that has lowered its commit index to `index` to install a snapshot."""
        cause = self.find_cause(now)
        if cause is None or not issubclass(cause.envelope.cls, InstallSnapshot):
            return
        if index == now.snapshot_index:
            self.report(
                f"rule 25: device {now.device} has committed index {before.commit_index}, but goes "
                f"back to a snapshot up to index {index}",
                (cause, "installs it"),
                hint=_ALREADY_COMMITTED_HINT,
                at=index,
                about=[about.value(now.device, "commit_index"), about.ignored(cause)],
            )

    def _check_new_snapshot(self, before: ServerState, now: ServerState) -> None:
        """Report a server that has made a mistake in taking or installing a snapshot."""
        mistake = self._diagnose_new_snapshot(before, now)
        if mistake is None:
            return
        cause = self.find_cause(now)
        self.report(
            f"rules 22 and 25: device {now.device} {mistake.description}",
            (cause, f"snapshot up to {now.snapshot_index}"),
            hint=mistake.hint,
            at=now.snapshot_index,
            about=[about.value(now.device, mistake.field), *blame_receipts(cause)],
        )

    def _diagnose_new_snapshot(self, before: ServerState, now: ServerState) -> ServerMistake | None:
        """Return the first thing that is wrong with a server's new snapshot, or None."""
        index = now.snapshot_index
        if index < before.snapshot_index:
            return ServerMistake(
                f"replaces its snapshot up to index {before.snapshot_index} with one up to index "
                f"{index}",
                field="snapshot_index",
                hint=_ALREADY_COMMITTED_HINT,
            )

        commit = self.commits.get(index)
        entry = commit.entry if commit else before.entry_at(index)
        if entry is not None and entry.term != now.snapshot_term:
            return ServerMistake(
                f"has snapshot_term {now.snapshot_term}, but index {index} is from term "
                f"{entry.term}",
                field="snapshot_term",
                hint="snapshot_term is the term of the last entry that the snapshot covers",
            )

        is_from_leader = (now.device, index) in self.received_snapshots
        unapplied_index = None if is_from_leader else _find_unapplied_index(before, now)
        if unapplied_index:
            return ServerMistake(
                f"takes a snapshot up to index {index}, but has not applied index "
                f"{unapplied_index}",
                field="snapshot_index",
                hint="a snapshot replaces only entries that have been applied",
            )

        if _has_kept_conflicting_log(before, now):
            return ServerMistake(
                f"keeps the entries after index {index}, where its log differs from the snapshot",
                field="log",
                hint="a follower that does not have the last entry of a snapshot discards its log",
            )
        return None

    # -- keeping a snapshot

    def before_send(self, event: Event) -> None:
        """Check a server's stable storage, which has to be up to date whenever it sends."""
        current = self.storage.get(event.device)
        if current is None:
            return
        previous = self.storage_at_last_send.get(event.device)
        self.storage_at_last_send[event.device] = current
        if previous is None:
            self._check_start(current, event)
        elif previous.parts != current.parts:
            self._check_changed_parts(previous, current, event)

    def _check_start(self, storage: _StorageState, event: Event) -> None:
        """Check the commit index of a server that sends its first message since a (re)start.

        Also record that all of its stored parts belong to its current snapshot.
        """
        device = event.device
        snapshot_index = storage.server.snapshot_index
        if storage.raw_commit_index < snapshot_index:
            self.report(
                f"rule 23: device {device} has restarted with a snapshot up to index "
                f"{snapshot_index}, but has commit_index {storage.raw_commit_index}",
                (event, "continues"),
                hint="a restarted server sets commit_index to snapshot_index",
                about=[about.value(device, "commit_index")],
            )
        for path in storage.parts:
            self.renewal_indices[device, path] = snapshot_index

    def _check_changed_parts(
        self, previous: _StorageState, current: _StorageState, event: Event
    ) -> None:
        """Report a stored snapshot that shares data with the live store.

        `previous` and `current` are the server's stable storage at two consecutive sends. A stored
        part may change along with `snapshot_index`, or because it is not a snapshot at all. But if
        a part has changed although the server only applied a command, the store must have modified
        it.
        """
        server = current.server
        has_applied = _get_last_apply_call(server) != _get_last_apply_call(previous.server)
        for path, part in current.parts.items():
            is_unchanged = previous.parts.get(path, part) == part
            if is_unchanged or path in self.non_snapshot_parts:
                continue
            key = (server.device, path)
            is_new_snapshot = server.snapshot_index != self.renewal_indices.get(key, 0)
            if is_new_snapshot:
                self.renewal_indices[key] = server.snapshot_index
            elif not has_applied:  # It changes for other reasons, so it is ordinary state.
                self.non_snapshot_parts.add(path)
            elif _has_same_raft_state(previous.server, server):
                self._report_shared_part(server, path, event)

    def _report_shared_part(self, server: ServerState, path: _PartPath, event: Event) -> None:
        """Report that the snapshot at `path` has changed with the server's last applied command."""
        index, command = server.applied_commands[-1]
        self.report(
            f"rule 23: the stored snapshot of device {server.device} changes when it applies "
            f"{command} at index {index}, but snapshot_index stays {server.snapshot_index}",
            (self._last_receipts.get(server.device), f"applies {command}"),
            (event, "has a different snapshot"),
            hint="the snapshot and the store must share nothing: make a copy when you "
            "take a snapshot, when you install one, and after a restart",
            at=index,
            about=[about.call(server.device, "apply"), about.value(server.device, *path)],
        )

    # -- sending a snapshot

    def sent_install_snapshot(
        self, server: ServerState, event: Event, request: InstallSnapshot
    ) -> None:
        """Report a snapshot that contradicts the committed log, or the sender's previous one."""
        index = request.last_index
        commit = self.commits.get(index)
        snapshot = _SentSnapshot(index, frozen(request.state), event)
        previous = self.last_sent_snapshots.get(server.device, snapshot)
        self.last_sent_snapshots[server.device] = snapshot
        has_changed = previous.last_index == index and previous.state != snapshot.state

        previous_event = None
        if index > server.commit_index:
            problem = f"but has committed only up to {server.commit_index}"
            field = "last_index"
        elif commit is not None and commit.entry.term != request.last_term:
            problem = (
                f"with last_term {request.last_term}, but that entry is from term "
                f"{commit.entry.term}"
            )
            field = "last_term"
        elif has_changed and index < server.commit_index:
            problem = "for the second time, with a different state"
            field = "state"
            previous_event = previous.event
        else:
            return
        self.report(
            f"rule 24: device {server.device} sends a snapshot up to index {index} {problem}",
            (previous_event, "sends its snapshot"),
            (event, f"wrong {field}"),
            at=index,
            about=[about.message(event, field)],
        )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "snapshots: 4"."""
        return f"snapshots: {self.snapshot_count}"


def _freeze_stable_parts(device: Any) -> dict[_PartPath, Hashable]:
    """Return frozen copies of everything in a server's stable storage that may be a snapshot.

    The candidates are the attributes that the student has added to `stable`, and their direct
    members. Scalars are left out, since they cannot be modified in place. Each key is an
    attribute's name, followed by the member's key if there is one.
    """
    names = getattr(device, "stable", ())
    if not isinstance(names, (list, tuple)):
        return {}
    parts: dict[_PartPath, Any] = {}
    for name in names:
        if isinstance(name, str) and name not in _TEMPLATE_ATTRIBUTES:
            value = getattr(device, name, None)
            parts[(name,)] = value
            for key, member in _get_members(value).items():
                parts[(name, key)] = member
    return {
        path: frozen(part) for path, part in parts.items() if not isinstance(part, _SCALAR_TYPES)
    }


def _get_members(value: object) -> dict[Any, Any]:
    """Return the direct members of a value, by their index, key or attribute name."""
    if isinstance(value, (list, tuple)):
        return dict(enumerate(value))
    if isinstance(value, dict):
        return value
    return getattr(value, "__dict__", {})


def _get_last_apply_call(server: ServerState) -> tuple[int, Any] | None:
    """Return the index and command that a server has applied last, or None."""
    return server.applied_commands[-1] if server.applied_commands else None


def _has_same_raft_state(before: ServerState, now: ServerState) -> bool:
    """Return whether a server's log, term and vote are all unchanged."""
    return before.log == now.log and before.term == now.term and before.voted_for == now.voted_for


def _find_unapplied_index(before: ServerState, now: ServerState) -> int | None:
    """Return the index of the first command that a new snapshot covers too early, or None.

    A server may put only those commands into its snapshot that it has applied.
    """
    if not now.applied_commands:  # The program may clear that list with each snapshot.
        return None
    for index in range(now.last_applied + 1, now.snapshot_index + 1):
        if before.has_command_at(index):
            return index
    return None


def _has_kept_conflicting_log(before: ServerState, now: ServerState) -> bool:
    """Return whether a server has kept the entries after a snapshot that its log did not match."""
    index = now.snapshot_index
    next_entry = now.entry_at(index + 1)
    if next_entry is None or before.term_at(index) == now.snapshot_term:
        return False
    return is_same_value(next_entry, before.entry_at(index + 1))
