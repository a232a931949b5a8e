"""How a run of Raft is drawn: a row for each server, and the words for its changes and messages.

The labels read fields only, because they also get frozen copies of messages and entries.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture

if TYPE_CHECKING:
    from emulators.api.lectures import KeyMoments
    from emulators.api.students import Device


def _arrange_devices(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    """Put the devices in one column, so that their logs line up."""
    from emulators.api.lectures import layout

    return layout.column(devices)


def _create_key_moments() -> KeyMoments:
    """Create the finder of key moments. It is imported late, since few commands need it."""
    from lectures.lecture18_raft.key_moments import RaftMoments

    return RaftMoments()


# -- labels

_MAX_LISTED_ENTRIES = 3


def _format_command(entry: Any) -> str:
    """Return the command of an entry as text, which is visible even if the command is empty."""
    if entry.command is None:
        return "no-op"
    return str(entry.command) or "''"


def _label_operation(operation: Any) -> str:
    """Return ``x=1`` for a put, ``x+1`` for an append, and ``x?`` for a get."""
    sign = {"put": "=", "append": "+"}.get(operation.name, "?")
    return f"{operation.key}{sign}{operation.value or ''}"


def _label_vote(vote: Any) -> str:
    answer = "yes" if vote.granted else "no"
    return f"Vote {answer}, term {vote.term}"


def _label_append_entries(message: Any) -> str:
    """Return a label such as ``Append A B at 1, term 2``, or that of a heartbeat."""
    entries = message.entries
    if not entries:
        return f"Heartbeat, term {message.term}"
    try:
        commands = [_format_command(entry) for entry in entries]
    except AttributeError, LookupError:  # A copy of the message may leave entries out.
        commands = ["…"]
    if len(commands) > _MAX_LISTED_ENTRIES:
        commands = [commands[0], "…", commands[-1]]
    return f"Append {' '.join(commands)} at {message.prev_log_index + 1}, term {message.term}"


def _label_append_reply(reply: Any) -> str:
    if reply.success:
        return f"Ack up to {reply.match_index}, term {reply.term}"
    return f"Refusal, term {reply.term}"


def _label_install_snapshot(message: Any) -> str:
    return f"Snapshot up to {message.last_index}, term {message.term}"


def _label_reply(reply: Any) -> str:
    if not reply.ok:
        return "Reply (not the leader)"
    return "Reply (accepted)" if reply.result is None else f"Reply {reply.result!r}"


PICTURE = Picture(
    results={
        "log": "{devices} committed up to index {count}",
        "leader": "{devices} ended as the leader",
    },
    key_moments=_create_key_moments,
    places=_arrange_devices,
    final="committed",
    sentences={
        "leader": "{device} wins the election",
        "candidate": "{device} starts an election",
        "log:replaced": "{device} overwrites {value}",
        "follower": "{device} becomes a follower",
        "log": "{device} stores {value}",
        "log:final": "{device} commits {value}",
        "term": "{device} enters term {value}",
        "invoke:get": "{device} asks for {key}",
        "invoke:put": "{device} wants to put {value} under {key}",
        "invoke:append": "{device} wants to append {value} to {key}",
        "respond:get": "{device} gets {result} for {key}",
        "respond:put": "{device} returns from its put of {value} under {key}",
        "respond:append": "{device} gets {result} for its append of {value} to {key}",
    },
    labels={
        "Entry": lambda entry: f"{_format_command(entry)} (term {entry.term})",
        "Operation": _label_operation,
        "RequestVote": lambda request: f"RequestVote for term {request.term}",
        "Vote": _label_vote,
        "AppendEntries": _label_append_entries,
        "AppendReply": _label_append_reply,
        "InstallSnapshot": _label_install_snapshot,
        "Submit": lambda message: f"Submit {message.command}",
        "Request": lambda request: f"Request {request.operation}",
        "Reply": _label_reply,
    },
    reasons={
        "role is 'leader'": "it is the leader",
        "role is 'follower'": "it is only a follower",
        "role is 'candidate'": "it is a candidate",
        "*.term < term": "term {left} is older than term {right}",
        "vote.granted is False": "",
        "submit(*) is False": "it is not the leader",
        "is_majority(*) is True": "it has a majority",
        "is_majority(*) is False": "it has no majority yet",
    },
)
