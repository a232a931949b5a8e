"""Rules 22 to 25 of lecture 18, on snapshots, as a property.

A program may keep its snapshot in any form, but it has to be in what `stable` names, alone or as a
part of a larger value. Any part of that which changes with the term or the log is no snapshot. All
others may change once for each new `snapshot_index`.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, about, frozen
from lectures.lecture18_raft.following import effects_of
from lectures.lecture18_raft.logs import ServerState, same
from lectures.lecture18_raft.messages import InstallSnapshot
from lectures.lecture18_raft.properties import CommitProperty

_Path = tuple[Any, ...]
_DECLARED = ("term", "voted_for", "log", "snapshot_index", "snapshot_term")


class _Stored(NamedTuple):
    """A server at one moment, with its own `commit_index`, and the parts of its stable storage."""

    server: ServerState
    commit_index: int
    parts: dict[_Path, Hashable]


def _parts(device: Any) -> Iterator[tuple[_Path, Hashable]]:
    """Return the stable attributes that the template does not have, and their direct parts."""
    names = getattr(device, "stable", ())
    for name in names if isinstance(names, (list, tuple)) else ():
        if isinstance(name, str) and name not in _DECLARED:
            value = getattr(device, name, None)
            table = dict(enumerate(value)) if isinstance(value, (list, tuple)) else value
            items = table if isinstance(table, dict) else getattr(value, "__dict__", {})
            for path, part in (((name,), value), *(((name, key), items[key]) for key in items)):
                if not isinstance(part, (int, float, str, bytes)):
                    yield path, frozen(part)


class SnapshotRules(CommitProperty):
    """A snapshot covers only applied entries, and never changes until a later one replaces it."""

    events_only = True
    watches = ()  # what is stored may have any name
    vacuous = ("taken", "no server has had a snapshot")

    def __init__(self) -> None:
        super().__init__()
        self.taken = 0
        self.present: dict[int, _Stored] = {}
        self.settled: dict[int, _Stored] = {}
        """Each server as it was when it last sent something in its present life."""
        self.renewed: dict[tuple[int, _Path], int] = {}
        """By server and part: the `snapshot_index` at which the part has last changed."""
        self.no_snapshots: set[_Path] = set()
        self.offered: set[tuple[int, int]] = set()
        """Receiver and last index of the snapshots that were received."""
        self.states: dict[int, tuple[int, Hashable, Event]] = {}
        """The last snapshot that each server has sent: its last index, and its state."""

    def on_crash(self, event: Event) -> None:
        """Let a server begin anew."""
        super().on_crash(event)
        self.settled.pop(event.device, None)
        self.states.pop(event.device, None)

    def got_install_snapshot(self, server: ServerState, event: Event, got: InstallSnapshot) -> None:
        """Note a snapshot that a server may take."""
        self.offered.add((server.device, got.last_index))

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Note what a server has stored, and judge a new snapshot."""
        device = self.device[now.device]
        if before is not now and device.commit_index < self.present[now.device].commit_index:
            self._judge_setback(before, now, device.commit_index)
        self.present[now.device] = _Stored(now, device.commit_index, dict(_parts(device)))
        self.note_commits(before, now)
        if now.start != before.start:
            self.taken += 1
            self._judge_new(before, now)

    def _judge_setback(self, before: ServerState, now: ServerState, index: int) -> None:
        cause = self.cause(now)
        if cause and issubclass(cause.envelope.cls, InstallSnapshot) and index == now.start:
            self.accuse(
                f"rule 25: device {now.device} has committed index {before.commit}, but goes back "
                f"to a snapshot up to index {index}",
                (cause, "installs it"),
                hint="a follower that has already committed last_index changes nothing",
                at=index,
                about=[about.value(now.device, "commit_index"), about.ignored(cause)],
            )

    def _judge_new(self, before: ServerState, now: ServerState) -> None:
        index, commit = now.start, self.commits.get(now.start)
        entry = commit.entry if commit else before.entry(index)
        is_own, following = (now.device, index) not in self.offered, now.entry(index + 1)
        if index < before.start:
            problem = (
                f"replaces its snapshot up to index {before.start} with one up to index {index}"
            )
            name, hint = (
                "snapshot_index",
                "a follower that has already committed last_index changes nothing",
            )
        elif entry and entry.term != now.start_term:
            problem = (
                f"has snapshot_term {now.start_term}, but index {index} is from term {entry.term}"
            )
            name, hint = (
                "snapshot_term",
                "snapshot_term is the term of the last entry that the snapshot covers",
            )
        elif is_own and (missing := _first_not_applied(before, now)):
            problem = f"takes a snapshot up to index {index}, but has not applied index {missing}"
            name, hint = "snapshot_index", "a snapshot replaces only entries that have been applied"
        elif (
            following
            and before.term_at(index) != now.start_term
            and same(following, before.entry(index + 1))
        ):
            problem = (
                f"keeps the entries after index {index}, where its log differs from the snapshot"
            )
            name, hint = (
                "log",
                "a follower that does not have the last entry of a snapshot discards its log",
            )
        else:
            return
        self.accuse(
            f"rules 22 and 25: device {now.device} {problem}",
            (self.cause(now), f"snapshot up to {index}"),
            hint=hint,
            at=index,
            about=[about.value(now.device, name), *effects_of(self.cause(now))],
        )

    def before_send(self, event: Event) -> None:
        """Judge what a server has stored. It changes its state first, so that is complete now."""
        if now := self.present.get(event.device):
            before, self.settled[event.device] = self.settled.get(event.device), now
            if before is None:
                self._judge_beginning(now, event)
            elif before.parts != now.parts:
                self._judge_parts(before, now, event)

    def _judge_beginning(self, now: _Stored, event: Event) -> None:
        device, index = event.device, now.server.start
        if now.commit_index < index:
            self.accuse(
                f"rule 23: device {device} has restarted with a snapshot up to index {index}, but "
                f"has commit_index {now.commit_index}",
                (event, "continues"),
                hint="a restarted server sets commit_index to snapshot_index",
                about=[about.value(device, "commit_index")],
            )
        self.renewed |= {(device, path): index for path in now.parts}

    def _judge_parts(self, before: _Stored, now: _Stored, event: Event) -> None:
        server, old = now.server, before.server
        has_applied = server.applied[-1:] != old.applied[-1:]
        for path, part in now.parts.items():
            if path in self.no_snapshots or before.parts.get(path, part) == part:
                continue
            key = server.device, path
            if server.start != self.renewed.get(key, 0):
                self.renewed[key] = server.start
            elif not has_applied:
                self.no_snapshots.add(path)
            elif server.log == old.log and (server.term, server.voted_for) == (
                old.term,
                old.voted_for,
            ):
                index, command = server.applied[-1]
                self.accuse(
                    f"rule 23: the stored snapshot of device {server.device} changes when it "
                    f"applies {command} at index {index}, but snapshot_index stays {server.start}",
                    (self._received.get(server.device), f"applies {command}"),
                    (event, "has a different snapshot"),
                    hint="the snapshot and the store must share nothing: make a copy when you "
                    "take a snapshot, when you install one, and after a restart",
                    at=index,
                    about=[about.call(server.device, "apply"), about.value(server.device, *path)],
                )

    def sent_install_snapshot(
        self, server: ServerState, event: Event, sent: InstallSnapshot
    ) -> None:
        """Judge a snapshot that a leader sends."""
        index, state, commit = (
            sent.last_index,
            frozen(sent.state),
            self.commits.get(sent.last_index),
        )
        earlier = self.states.get(server.device)
        self.states[server.device], first = (index, state, event), None
        if index > server.commit:
            problem, field = f"but has committed only up to {server.commit}", "last_index"
        elif commit and commit.entry.term != sent.last_term:
            problem = (
                f"with last_term {sent.last_term}, but that entry is from term {commit.entry.term}"
            )
            field = "last_term"
        elif earlier and earlier[0] == index < server.commit and earlier[1] != state:
            problem, field, first = (
                "for the second time, with a different state",
                "state",
                earlier[2],
            )
        else:
            return
        self.accuse(
            f"rule 24: device {server.device} sends a snapshot up to index {index} {problem}",
            (first, "sends its snapshot"),
            (event, f"wrong {field}"),
            at=index,
            about=[about.message(event, field)],
        )

    def looked_at(self) -> str:
        """Return how many snapshots there were."""
        return f"snapshots: {self.taken}"


def _first_not_applied(before: ServerState, now: ServerState) -> int | None:
    """Return the first index of a command that a new snapshot covers, but that was not applied."""
    if not now.applied:  # the program may clear that list with each snapshot
        return None
    indices = range(now.applied[-1][0] + 1, now.start + 1)
    return next(
        (at for at in indices if (entry := before.entry(at)) and entry.command is not None), None
    )
