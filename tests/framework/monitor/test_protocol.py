"""The algorithm by itself: who gets the token, with which state, and what it costs."""

from dataclasses import replace

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from emulators.monitor.mutual_exclusion_messages import (
    CopyAck,
    HeartbeatFrame,
    RequestFrame,
    TokenFrame,
    decode_frame,
    encode_control,
)
from emulators.monitor.protocol_actions import DoneAction, EnterAction, Note, Send, Timing
from emulators.monitor.suzuki_kasami import Protocol
from tests.framework.monitor.simulated_network import Network, World, packed


def of(kind, actions):
    """Return the actions of a kind, or the documented frames of a kind that are to be sent."""
    frames = [decode_frame(action.frame, 3, 99) for action in actions if isinstance(action, Send)]
    return [item for item in [*actions, *frames] if isinstance(item, kind)]


def ready(me=0, number=3, **timing):
    """A protocol among processes of another make, which never answer; it has begun."""
    made = Protocol(me, number, b"", 0.0, timing=Timing(start=0.0, **timing))
    made.take()
    return made


def request(sender, number):
    return packed([0, sender + 1, number])


def token_for(index, queue=(), ln=(0, 0, 0), state=b""):
    return packed([index + 1, len(queue), *(waiter + 1 for waiter in queue), *ln]) + state


# -- one process, frame by frame


def test_index_0_has_the_token_enters_without_a_frame_and_serves_a_request_at_once():
    holder = ready()
    ticket = holder.want(1.0)
    assert of(EnterAction, holder.take())
    holder.executed(ticket, b"x", 1.0)
    actions = holder.take()
    assert of(DoneAction, actions) == [DoneAction(ticket)]
    assert of((RequestFrame, TokenFrame), actions) == []
    holder.receive(request(1, 1), 1.0)
    (token,) = of(TokenFrame, holder.take())
    assert (token.recipient, token.body.queue, token.body.state) == (1, (), b"x")
    holder.receive(token_for(0, ln=(0, 1, 0)), 2.0)
    holder.receive(request(1, 1), 3.0)  # it was served
    assert of(TokenFrame, holder.take()) == []


def test_a_task_is_done_when_a_majority_of_ours_has_a_copy():
    holder = ready()
    holder.handle(HeartbeatFrame(1, 7, 0, False, True), 1.0, 1)
    ticket = holder.want(1.0)
    holder.executed(ticket, b"x", 1.0)
    assert of(DoneAction, holder.take()) == []
    holder.handle(CopyAck(1, holder.newest.ln[0], -1), 1.1, 1)
    assert of(DoneAction, holder.take()) == [DoneAction(ticket)]


@pytest.mark.parametrize(
    ("frame", "reason"),
    [
        (b"\0\0", "dropped a frame of 2 bytes: 2 bytes are too few"),
        (request(2, 1), "process 2, but comes from 1"),
        (request(0, 1), "from this process"),
    ],
    ids=["malformed", "of another", "of ours"],
)
def test_a_frame_that_is_malformed_or_under_a_false_name_is_dropped_with_a_note(frame, reason):
    protocol = ready()
    protocol.receive(frame, 1.0, 1)
    (note,) = of(Note, protocol.take())
    assert note.warning
    assert reason in note.text
    assert protocol.rn == [0, 0, 0]


def test_a_process_begins_when_all_others_have_answered_or_it_takes_too_long():
    met = Protocol(1, 3, b"", 0.0)
    alone = Protocol(1, 3, b"", 0.0, timing=Timing(start=5.0))
    met.handle(TokenFrame(1, replace(met.newest, ln=(1, 0, 0))), 0.1, 0)  # comes early, and is kept
    for other in (0, 2):
        assert not met.ready
        met.receive(encode_control(HeartbeatFrame(other, 1, 0, False, True)), 0.1, other)
    assert (met.ready, met.holds) == (True, True)
    began = [alone.tick(moment) or alone.ready for moment in (4.9, 5.0)]
    assert began == [False, True]
    again = Protocol(0, 2, b"", 0.0)  # the others have seen its first token already
    again.receive(encode_control(HeartbeatFrame(1, 5, 0, False, True)), 0.1, 1)
    assert (again.ready, again.holds) == (True, False)


# -- beside processes of another make, which are never asked where the token is


def test_a_token_at_the_other_make_is_made_again_only_when_that_has_died():
    waiting = ready()
    ticket = waiting.want(1.0)
    waiting.receive(request(1, 1), 1.0, 1)
    waiting.executed(ticket, b"known", 1.0)
    waiting.want(1.0)
    for second in range(2, 60):
        waiting.tick(second)
    assert not waiting.holds
    waiting.take()
    waiting.on_process_died(1, 61.0)
    assert [action.state for action in of(EnterAction, waiting.take())] == [b"known"]


# -- several processes


@pytest.mark.slow
@settings(max_examples=40, deadline=None)
@example(1, 1, 0, 0)
@example(5, 1, 0, 0)
@given(st.integers(2, 6), st.integers(0, 2**32), st.floats(0, 0.15), st.floats(0, 0.3))
def test_every_process_executes_all_its_tasks_whatever_is_lost_doubled_or_late(
    number, seed, loss, copies
):
    world = World(number, 10, seed, Network(0.05, loss, copies))
    world.run_to_the_end()
    world.judge()
    assert (len(world.done), world.lost, world.overlaps) == (10 * number, [], 0)


def test_producers_and_consumers_wait_for_each_other_without_asking_in_vain_all_the_time():
    """Index 0 executes when there is an even number of entries, the others when it is odd."""
    world = World(3, 20, predicate=lambda index, state: len(state) % 2 == (index != 0))
    world.processes[0].wanted = 40
    world.run_to_the_end()
    world.judge()
    assert world.asked_in_vain < 3 * len(world.done)


def test_nobody_asks_while_the_state_stays_as_it_is():
    world = World(4, 5, predicate=lambda index, state: False, timing=Timing(predicate_retry=1e9))
    world.run(5.0)
    asked = world.asked_in_vain
    world.run(60.0)
    assert world.asked_in_vain == asked


def test_a_process_that_leaves_hands_the_token_to_another_one_if_there_is_one():
    world = World(3, 0)
    world.run(1.0)
    assert world.holder() == 0
    world.processes[0].protocol.leave(world.now)
    world.run(2.0)
    assert world.processes[0].protocol.finished
    assert world.holder() == 1
    alone = World(1, 0).processes[0].protocol
    alone.leave(1.0)
    assert alone.finished


def test_a_predicate_that_was_false_is_asked_again_when_the_state_has_changed():
    asker = ready(1)
    asker.receive(token_for(1), 1.0)
    ticket = asker.want(1.0)
    asker.receive(request(0, 1), 1.0)
    asker.refused(ticket, 1.0)
    assert of(RequestFrame, asker.take()) == []
    asker.receive(token_for(2, ln=(1, 0, 0), state=b"changed"), 1.1)
    assert of(RequestFrame, asker.take()) == [RequestFrame(1, 2)]
