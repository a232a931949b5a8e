"""Reads a student's server into a `ServerState`, the form in which all checks see it.

This hides the differences between programs: a role may be a string or an enum member, entries may
be of the program's own class, and a log may start with a sentinel.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple, NoReturn

from emulators.api.lectures import Missing, frozen, required
from lectures.lecture18_raft.messages import Entry

_REQUIRED_ATTRIBUTES = ("role", "term", "voted_for", "log", "commit_index")
WATCHED_ATTRIBUTES = (
    *_REQUIRED_ATTRIBUTES,
    "match_index",
    "snapshot_index",
    "snapshot_term",
    "applied_commands",
    "others",
)
"""The attributes that `read_state` reads. The properties see no others."""

_ENTRY_TYPES = frozenset({Entry})


class ServerState(NamedTuple):
    """A server at one point in time. Log indices start at 1, as they do in the Raft paper."""

    device: int
    role: str
    term: int
    voted_for: Any
    snapshot_index: int
    snapshot_term: int
    log: tuple[Entry, ...]
    """The entries after `snapshot_index`."""
    commit_index: int
    """The last index that the server treats as committed. This may exceed its attribute of that
    name, if it has applied a later entry or has a snapshot of one."""
    applied_commands: list[tuple[int, Any]]
    """The index and the command of each call of `apply`."""
    match_index: Any
    """The server's attribute of that name, in whatever form, or None."""
    peer_count: int = 0
    """The number of other servers."""

    @property
    def is_leader(self) -> bool:
        """Whether the server considers itself the leader."""
        return self.role == "leader"

    @property
    def last_index(self) -> int:
        """The index of the last entry, which may be in the snapshot."""
        return self.snapshot_index + len(self.log)

    @property
    def last_term(self) -> int:
        """The term of the last entry, which may be in the snapshot."""
        return self.log[-1].term if self.log else self.snapshot_term

    @property
    def log_end(self) -> tuple[int, int]:
        """The term and index of the last entry. A greater pair means a more up-to-date log."""
        return self.last_term, self.last_index

    @property
    def last_applied(self) -> int:
        """The index of the latest call of `apply`, or 0 if there has been none."""
        return _get_last_applied(self.applied_commands)

    @property
    def state_machine_index(self) -> int:
        """The last index that the server has applied, or has taken over with a snapshot."""
        return max(self.snapshot_index, self.last_applied)

    @property
    def committed_log_length(self) -> int:
        """The number of committed entries that are still in the log, and not in the snapshot."""
        return self.commit_index - self.snapshot_index

    def entry_at(self, index: int) -> Entry | None:
        """Return the entry at an index, or None if the log has none there."""
        position = index - self.snapshot_index - 1
        return self.log[position] if 0 <= position < len(self.log) else None

    def term_at(self, index: int) -> int | None:
        """Return the term of the entry at an index, or None if the server does not know it."""
        position = index - self.snapshot_index - 1
        if 0 <= position < len(self.log):
            return self.log[position].term
        return self.snapshot_term if index == self.snapshot_index else None

    def has_entry(self, index: int, term: int | None) -> bool:
        """Return whether the server has an entry from `term` at `index`.

        A snapshot keeps only the term of its last entry, so its earlier entries match any term.
        """
        if index < self.snapshot_index:
            return True
        return term is not None and self.term_at(index) == term

    def has_command_at(self, index: int) -> bool:
        """Return whether the log has an entry at `index` that is not a no-op."""
        entry = self.entry_at(index)
        return entry is not None and entry.command is not None

    def find_lost_index(self, before: ServerState) -> int | None:
        """Return the first index whose entry was removed or replaced since the state `before`.

        Entries that have gone into a snapshot are not lost. The result is None if no entry is.
        """
        has_same_snapshot = self.snapshot_index == before.snapshot_index
        if has_same_snapshot and self.log[: len(before.log)] == before.log:
            return None  # This is the usual case, and much faster than the loop.
        first_index = max(self.snapshot_index, before.snapshot_index) + 1
        for index in range(first_index, before.last_index + 1):
            if not is_same_value(self.entry_at(index), before.entry_at(index)):
                return index
        return None


def read_state(server: Any) -> ServerState:
    """Return the state of a server. Raises `Missing` if it lacks the template's attributes."""
    # This is a hot path, so it reads the attributes directly, and diagnoses a failure afterward.
    try:
        role = server.role
        term = server.term
        voted_for = server.voted_for
        raw_log = tuple(server.log)
        snapshot_index = server.snapshot_index
        applied_commands = server.applied_commands
        commit_index = max(server.commit_index, snapshot_index, _get_last_applied(applied_commands))
    except AttributeError, TypeError:
        _raise_missing(server)
    if not isinstance(term, int):
        _raise_missing(server)

    log = as_entries(raw_log)
    if log and log[0].term == 0:  # No leader has term 0, so this is a sentinel.
        log = log[1:]
    role_name = str(getattr(role, "name", role)).lower()  # The role may be an enum member.
    match_index = getattr(server, "match_index", None)
    return ServerState(
        server.index,
        role_name,
        term,
        voted_for,
        snapshot_index,
        server.snapshot_term,
        log,
        commit_index,
        applied_commands,
        match_index,
        len(server.others),
    )


def _raise_missing(server: Any) -> NoReturn:
    """Raise `Missing` for a server whose state could not be read.

    The error names the first required attribute that is absent. If all are present, one of them has
    the wrong type, and the error describes the expected log.
    """
    for name in _REQUIRED_ATTRIBUTES:
        required(server, name)  # This raises `Missing` if the attribute is absent.
    raise Missing(type(server).__name__, "log", "list `log` with integer indices and terms")


def _get_last_applied(applied_commands: Sequence[tuple[int, Any]]) -> int:
    """Return the index in the last pair of an index and a command, or 0 if there is no pair."""
    return applied_commands[-1][0] if applied_commands else 0


def as_entries(items: Iterable[Any]) -> tuple[Entry, ...]:
    """Convert the entries of a log or a message to `Entry`, whatever class the program uses."""
    entries = tuple(items)
    if _ENTRY_TYPES.issuperset(map(type, entries)):  # Hot path: most programs use `Entry`.
        return entries
    return tuple(_as_entry(item) for item in entries)


def _as_entry(item: Any) -> Entry:
    """Convert a plain pair, or an object with a `term` and a `command`, to an `Entry`."""
    if type(item) in (tuple, list) and len(item) == len(Entry._fields):
        return Entry(*item)
    return Entry(required(item, "term"), required(item, "command"))


def is_same_value(first: object, second: object) -> bool:
    """Return whether two entries or commands are equal, or one is a copy of the other."""
    return first == second or frozen(first) == frozen(second)
