"""The stories for the counter, the register and the set (tasks 1 to 3).

Most cases write a script: a list of steps, each with some concurrent updates and the value that all
replicas must show afterward.
"""

from typing import NamedTuple

from lectures.lecture20_eventual_consistency.given import MOST_UPDATES
from tests.lectures.lecture20.replicas import (
    DELIVERY_TIME,
    expect_value_everywhere,
    take_over_replicas,
)

DELTA_RULE = "merging the delta that an update returns must have the same effect as that update"
RANDOM_WRITES = 18


class ScriptedUpdate(NamedTuple):
    """A call of an update method at one replica."""

    replica: int
    method: str
    argument: object


class ScriptStep(NamedTuple):
    """Updates between which no message arrives, and the value once all messages have arrived."""

    updates: list[ScriptedUpdate]
    value: object


def increment(replica, by):
    return ScriptedUpdate(replica, "increment", by)


def decrement(replica, by):
    return ScriptedUpdate(replica, "decrement", by)


def add(replica, element):
    return ScriptedUpdate(replica, "add", element)


def remove(replica, element):
    return ScriptedUpdate(replica, "remove", element)


def script_writes(writers, texts):
    """Return a script in which the writers take turns, and each write replaces the one before."""
    return [
        ScriptStep([ScriptedUpdate(writer, "write", text)], value=text)
        for writer, text in zip(writers, texts, strict=True)
    ]


def the_replicas_follow_a_script(story, script, with_deltas=False):
    """The replicas make the updates of each step, and must then show its value."""
    take_over_replicas(story)
    hint = ""
    if with_deltas:
        hint = DELTA_RULE
        with story.told_as("the replicas send the deltas that their updates return"):
            for device in story.devices:
                story.cue(device, "send_deltas")
    for step in script:
        for update in step.updates:
            story.cue(update.replica, "do_update", update.method, update.argument)
        story.wait(DELIVERY_TIME)
        expect_value_everywhere(story, step.value, within=DELIVERY_TIME, hint=hint)


def old_writes_arrive_last(story):
    """After the newest write, a replica receives one that it has missed and one that it knows."""
    take_over_replicas(story)
    outage = story.lose(lambda message: message.source == 0, "the first state")
    story.cue(0, "do_update", "write", "oldest")
    story.wait(DELIVERY_TIME)
    outage.end()
    story.cue(0, "do_update", "write", "old")
    story.wait(DELIVERY_TIME)
    old_states = story.sent(lambda message: message.source == 0)
    story.cue(1, "do_update", "write", "new")
    story.wait(DELIVERY_TIME)
    story.repeat(old_states, "the first two states")
    story.wait(DELIVERY_TIME)
    expect_value_everywhere(story, "new", within=DELIVERY_TIME)


def the_replicas_write_in_random_turns(story):
    """Random replicas write, sometimes two at once. All messages arrive between two turns."""
    take_over_replicas(story)
    replicas = list(range(len(story.devices)))
    # Sampling from this pool lets no replica write more than `MOST_UPDATES` times.
    writers = story.random.sample(replicas * MOST_UPDATES, k=RANDOM_WRITES)
    while writers:
        concurrent_writes = story.random.choice((1, 1, 2))  # One turn in three has two writes.
        for writer in writers[:concurrent_writes]:
            story.cue(writer, "do_update", "write", story.random.choice("abcdef"))
        del writers[:concurrent_writes]
        story.wait(DELIVERY_TIME)
