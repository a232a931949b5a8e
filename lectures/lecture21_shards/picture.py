"""How a run of lecture 21 is drawn: who owns each shard, who holds it, and which keys are locked.

The devices may be any student's, so they are read with `peek`, which never fails.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek
from lectures.lecture21_shards.store import KEYS, NUMBER_OF_SHARDS, Operation, format_values

if TYPE_CHECKING:
    from emulators.api.lectures import KeyMoments


def read_shards(group: object) -> dict[int, dict[str, str]]:
    """Return a copy of the values in each shard that a group serves, in the order of the shards."""
    shards = peek.attribute(group, "shards", dict) or {}
    contents = {}
    for number in range(NUMBER_OF_SHARDS):
        if values := peek.attribute(shards.get(number), "values", dict):
            contents[number] = {key: values[key] for key in KEYS if key in values}
    return contents


def read_locks(group: object) -> list[str]:
    """Return the keys that a group has locked."""
    locks = peek.attribute(group, "locks", peek.COLLECTIONS) or ()
    return [key for key in KEYS if key in locks]


def summarize_group(group: object) -> dict[str, object]:
    """Return a group's shards, locks, values and configuration, the most important first."""
    shards = read_shards(group)
    values = [f"{key}:{shard[key]}" for key in KEYS for shard in shards.values() if key in shard]
    return {
        "shards": ", ".join(map(str, shards)) or None,
        "locked": ", ".join(read_locks(group)) or None,
        "values": " ".join(values) or None,
        "config": peek.attribute(group, "number", int),
    }


def _annotate(device: object) -> dict[str, Any]:
    index = peek.index(device)
    if peek.is_a(device, "Client"):
        return {"name": f"client {index}"}
    if peek.is_a(device, "Controller"):
        configurations = peek.attribute(device, "configurations", tuple) or ((),)
        owners = " ".join(f"{shard}→{owner}" for shard, owner in enumerate(configurations[-1]))
        values = {"shards": owners, "config": len(configurations) - 1}
        return {"name": f"controller {index}", "shape": "square", "values": values}
    return {"name": f"group {index}", "values": summarize_group(device)}


def _label_values(message: Any) -> str:
    return format_values({key: message.values[key] for key in message.values})


def _label_attempt(word: str, message: Any, content: str = "") -> str:
    """Return a label such as ``Prepare #1.2 (b)``, for the second attempt of group 1."""
    label = f"{word} #{'.'.join(map(str, message.attempt))}"
    return f"{label} ({content})" if content else label


def _label_outcome(message: Any, yes: str, no: str) -> str:
    if message.values is None:
        return _label_attempt(no, message)
    return _label_attempt(yes, message, _label_values(message))


def _create_key_moments() -> KeyMoments:
    from lectures.lecture21_shards.key_moments import ShardMoments

    return ShardMoments()


PICTURE = Picture(
    marks=_annotate,
    key_moments=_create_key_moments,
    hidden_timers=("BaseGroup._tick", "RestlessController._change"),
    sentences={"config": "{device} goes on to configuration {value}"},
    labels={
        "Operation": lambda call: str(Operation(call.name, tuple(call.keys), call.digits)),
        "Request": "Request #{number} {operation}",
        "Result": lambda result: f"Result #{result.number} ({_label_values(result)})",
        "Refusal": "Refusal #{number}",
        "Known": "Known {number}",
        "Configurations": lambda news: f"Configuration {len(news.configurations) - 1}",
        "Transfer": lambda move: (
            f"Transfer #{move.number} shard {move.shard} ({_label_values(move.content)})"
        ),
        "Arrived": "Arrived #{number} shard {shard}",
        "Prepare": lambda prepare: _label_attempt("Prepare", prepare, ", ".join(prepare.keys)),
        "Vote": lambda vote: _label_outcome(vote, "Vote Yes", "Vote No"),
        "Decision": lambda decision: _label_outcome(decision, "Commit", "Abort"),
        "Done": lambda done: _label_attempt("Done", done),
    },
)
