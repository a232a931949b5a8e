"""The stories of the suite of lecture 15, each of which sets up a trap for a register.

Most stories expect nothing themselves. They only lead to a situation in which a faulty register
breaks one of the case's checks within a few operations. Times are in seconds, and a round lasts
0.1 seconds.
"""

from itertools import product
from typing import NamedTuple

from emulators.api.lectures import about
from emulators.api.suites import Stage
from tests.lectures.lecture15.clients import ClientDriver
from tests.lectures.lecture15.game import (
    CLIENT_COUNT,
    FIRST_NODE,
    FIRST_VALUES,
    GATEWAY,
    is_between_nodes,
    list_sends,
    lose_all_between_nodes,
    spreads_value,
)

# -- replication


def values_travel_in_messages(story):
    """A write and a read are answered. Then no node hears another, so none learns a new value."""
    clients = ClientDriver(story)
    clients.require_answer("write", clients.nodes)
    clients.require_answer("read", clients.nodes[::-1])
    lose_all_between_nodes(story)
    # From here on, a read can return the new value only if the nodes share memory.
    writer, reader = story.random.sample(clients.nodes, 2)
    start_time = story.now
    clients.perform("write", writer, within=1)
    clients.perform("read", reader, within=1)
    require_no_shared_memory(story, since=start_time)


def require_no_shared_memory(story, since):
    """Fail the case if a node has read a value that was written at another node.

    The caller has cut the nodes off from each other at the time `since`, so only shared memory
    could have carried the value.
    """
    writes = list_sends(story, "ClientWriteRequest", since)
    answers = list_sends(story, "ClientReadResponse", since)
    for write, answer in product(writes, answers):
        value = write.message.value
        writer = write.envelope.destination
        # The same classes of messages also pass between the clients and the gateway.
        is_at_other_node = writer >= FIRST_NODE and answer.device not in (GATEWAY, writer)
        if is_at_other_node and answer.envelope.field("value") == value:
            story.fail(
                f"node {answer.device} reads {value}, though no message has brought it there",
                "a value gets from one node to another only in a message",
                hint="nodes share no memory, so each needs its own copy",
                about=about.message(answer, "value"),
            )


def a_node_is_lost(story, node, operations):
    """A node serves a write and then crashes. The others have to answer each of `operations`."""
    clients = ClientDriver(story)
    clients.perform("write", node)
    story.crash(node)
    for operation in operations:
        clients.require_answer(operation, clients.list_other_nodes(node))


def the_nodes_split_in_halves(story):
    """Two of four nodes are cut off from the other two. Each half serves a write and a read."""
    clients = ClientDriver(story)
    left = story.random.sample(clients.nodes, 2)
    right = [node for node in clients.nodes if node not in left]
    story.cut(left, right)
    clients.perform("write", left[0], within=2)
    clients.perform("read", right[0], within=2)
    clients.perform("write", right[1], within=2)
    clients.perform("read", left[1], within=2)


# -- concurrent writes


def an_older_write_arrives_last(story):
    """Two writes reach a node in the wrong order. Then every node is read.

    The second writer knows of the first write, so this takes stamps, but no tie-breaker.
    """
    clients = ClientDriver(story)
    first_writer, second_writer, bystander = story.random.sample(clients.nodes, 3)
    held_value = hold_values_between(story, first_writer, bystander)
    clients.perform("write", first_writer, within=2)
    clients.perform("write", second_writer, within=2)
    held_value.end()
    clients.read_everywhere()


def older_writes_arrive_last_at_a_majority(story):
    """After three writes in turn, two of three nodes receive an older one. Those two serve a read.

    With only one such node, a read that asks a majority would still find the newest value.
    """
    clients = ClientDriver(story)
    first_writer, second_writer, third_writer = story.random.sample(clients.nodes, 3)
    hold_values_between(story, first_writer, third_writer)
    clients.perform("write", first_writer, within=2)
    hold_values_between(story, second_writer, first_writer)
    clients.perform("write", second_writer, within=2)
    clients.perform("write", third_writer, within=2)
    story.wait(0.4)  # The newest value reaches every node.
    story.heal()
    clients.wait_for_all()
    story.wait(0.4)

    newest_value = hold_values_from(story, second_writer)
    clients.perform("read", first_writer, within=2)
    newest_value.end()
    clients.wait_for_all()


def writes_meet(story):
    """All clients write at once, at one node or at several. Then every node is read."""
    clients = ClientDriver(story)
    for is_at_one_node in (True, False, True, False):
        writers = story.random.sample(clients.nodes, CLIENT_COUNT)
        if is_at_one_node:
            writers = [writers[0]] * CLIENT_COUNT
        for writer in writers:
            clients.begin("write", writer)
        clients.read_everywhere()


def an_overtaken_write_arrives(story, larger_first):
    """The slower of two writes arrives last. A third node is read, and then the slow writer."""
    clients = ClientDriver(story)
    race = race_two_writes(clients, larger_first)
    race.held_value.end()
    clients.wait_for_all()
    story.wait(0.4)
    held_messages = story.hold(
        lambda message: is_between_nodes(message) and message.source == race.slow_writer,
        f"the messages from {story.name(race.slow_writer)} to other nodes",
    )
    clients.perform("read", race.bystander, within=2)
    held_messages.end()
    clients.perform("read", race.slow_writer)


def an_overtaken_write_is_read(story, larger_first):
    """The slower of two writes is only at its own node. That node is read, and then a third one."""
    clients = ClientDriver(story)
    race = race_two_writes(clients, larger_first)
    clients.perform("read", race.slow_writer, within=2)
    clients.perform("read", race.bystander, within=2)
    race.held_value.end()
    clients.wait_for_all()


class WriteRace(NamedTuple):
    """The situation after one of two concurrent writes has overtaken the other."""

    slow_writer: int
    held_value: object
    """The story's rule that still holds back the value of the slow writer."""
    bystander: int
    """A node that serves neither write."""


def race_two_writes(clients, larger_first):
    """Start writes at two nodes at once, and let only the faster node's value reach the others.

    The faster node is the one with the larger index if `larger_first` is true, and otherwise the
    one with the smaller index. Stamps often break ties by index, so the order matters.
    """
    story = clients.story
    bystander, *writers = story.random.sample(clients.nodes, 3)
    fast_writer, slow_writer = sorted(writers, reverse=larger_first)
    fast_value = hold_values_from(story, fast_writer)
    slow_value = hold_values_from(story, slow_writer)
    fast_client = clients.begin("write", fast_writer)
    clients.begin("write", slow_writer)
    story.wait(2)  # Both nodes choose a stamp without knowing of the other write.
    fast_value.end()
    clients.wait_for(fast_client, within=1)
    story.wait(0.4)
    return WriteRace(slow_writer, slow_value, bystander)


def hold_values_from(story, node):
    """Hold back the written values that a node sends to other nodes, and return the rule."""
    return story.hold(
        lambda message: message.source == node and spreads_value(message),
        f"the values that {story.name(node)} sends to other nodes",
    )


def writes_arrive_during_a_read(story, larger_first):
    """Two writes reach only a node that serves a read, one each time that it waits for replies.

    `larger_first` says whether the first to arrive is the write at the node with the larger index.
    """
    clients = ClientDriver(story)
    reader, *writers = story.random.sample(clients.nodes, 3)
    hold_values_for_others(story, writers, reader)
    # These rules hold back each value on its way to the reader, in the order of release.
    first_value, second_value = [
        hold_values_between(story, writer, reader)
        for writer in sorted(writers, reverse=larger_first)
    ]
    for writer in writers:
        clients.begin("write", writer)
    story.wait(1.1)

    replies = hold_replies_to(story, reader, writers)
    # In each of the read's two phases, one value arrives just before the replies do.
    clients.begin("read", reader)
    release_in_order(story, first_value, replies)
    replies = hold_replies_to(story, reader, writers)
    release_in_order(story, second_value, replies)

    story.wait(0.2)
    story.heal()
    clients.wait_for_all()
    clients.perform("read", reader)


def is_value_from(message, writers):
    """Return whether a message takes a written value from one of the `writers` to another node."""
    return message.source in writers and spreads_value(message)


def hold_values_for_others(story, writers, reader):
    """Hold back the values that the `writers` send to any other node than `reader`."""
    story.hold(
        lambda message: message.destination != reader and is_value_from(message, writers),
        f"the values from {story.name(*writers)} to nodes other than {story.name(reader)}",
    )


def hold_values_between(story, writer, reader):
    """Hold back the values that `writer` sends to `reader`, and return the rule."""
    return story.hold(
        lambda message: message.destination == reader and is_value_from(message, [writer]),
        f"the values from {story.name(writer)} to {story.name(reader)}",
    )


def hold_replies_to(story, reader, writers):
    """Hold back the messages from other nodes to `reader`, and return the rule.

    Messages that bring a written value from one of the `writers` are let through.
    """

    def is_reply(message):
        is_for_reader = is_between_nodes(message) and message.destination == reader
        return is_for_reader and not is_value_from(message, writers)

    return story.hold(is_reply, f"the other messages from nodes to {story.name(reader)}")


def release_in_order(story, first_rule, second_rule):
    """Wait a second, end `first_rule`, and end `second_rule` one round later.

    Both are rules of the story that hold back messages, so ending them releases those messages.
    """
    story.wait(1)
    first_rule.end()
    story.wait(0.1)
    second_rule.end()


# -- slow operations


def operations_are_overtaken(story):
    """Operations stall, at once or halfway, while others read and write. Then they go on."""
    clients = ClientDriver(story)
    for operation, is_deaf in product(("write", "read"), (False, True)):
        head_start = round(story.random.uniform(0.2, 0.8), 1)
        extra_delay = story.random.choice((1, 4))
        stall_operation(clients, operation, head_start, extra_delay, is_deaf=is_deaf)
    a_node_is_behind(story)


def a_node_is_behind(story):
    """A node learns of a write late, and serves a read before it does."""
    stall_operation(ClientDriver(story), "read", head_start=0, extra_delay=0.15, is_deaf=True)


def stall_operation(clients, operation, head_start, extra_delay, *, is_deaf):
    """Stall an operation at a slow node, while two other nodes serve a read and a write.

    The operation runs normally for `head_start` seconds. Then the messages to the slow node are
    held back if it `is_deaf`. Otherwise its own messages are held back, except those to the node
    that serves the read.

    After the read and the write, the slow node gets a second operation. The held messages are
    released `extra_delay` seconds later, and finally every node is read.
    """
    story = clients.story
    slow_node, reader, writer = story.random.sample(clients.nodes, 3)
    if operation == "read" and head_start > 0:  # Give the read an unfinished write to find.
        clients.begin("write", writer)
    clients.begin(operation, slow_node)
    story.wait(head_start)
    if is_deaf:
        held_messages = hold_messages_to(story, slow_node)
    else:
        held_messages = hold_messages_from(story, slow_node, except_to=reader)

    clients.perform("read", reader, within=2)
    clients.perform("write", writer, within=2)
    second_operation = story.random.choice(("read", "write")) if head_start > 0 else "read"
    clients.begin(second_operation, slow_node)
    story.wait(extra_delay)
    held_messages.end()
    clients.read_everywhere()


def hold_messages_to(story, node):
    """Hold back all that other nodes send to a node, and return the rule."""
    return story.hold(
        lambda message: is_between_nodes(message) and message.destination == node,
        f"the messages from other nodes to {story.name(node)}",
    )


def hold_messages_from(story, node, except_to):
    """Hold back a node's messages to all other nodes but `except_to`, and return the rule."""

    def is_held(message):
        is_from_node = is_between_nodes(message) and message.source == node
        return is_from_node and message.destination != except_to

    return story.hold(
        is_held, f"the messages from {story.name(node)} to nodes other than {story.name(except_to)}"
    )


# -- a write that reaches no majority


def a_write_reaches_few(story, block=Stage.hold):
    """A write reaches less than a majority, which is read. Then no node hears another for a while.

    `block` is what happens to the other messages: either `Stage.hold` or `Stage.lose`.
    """
    clients = ClientDriver(story)
    story.wait(1)  # The nodes may need this time to elect a leader.
    writer, old_value = perform_first_write(clients)
    other_nodes = clients.list_other_nodes(writer)
    clients.perform("read", other_nodes[0])

    minority = [writer]  # The rule below also spares the nodes that are added later.
    new_values = FIRST_VALUES - {old_value}
    block(
        story,
        lambda message: message.destination not in minority and spreads_value(message, new_values),
        "the messages with a new value for nodes that serve no client",
    )
    clients.begin("write", writer)
    story.wait(2)
    # Let the new value reach as many nodes as possible without a majority, and read there.
    minority.extend(story.random.sample(other_nodes, len(other_nodes) // 2 - 1))
    for node in reversed(minority):
        clients.begin("read", node)
    clients.wait_for_all()

    # If a read has returned the new value, no read from now on may return the old value.
    block(story, is_between_nodes, "all messages between nodes")
    clients.begin("read", writer)
    clients.begin("read", other_nodes[0])
    clients.begin("write", other_nodes[1])
    clients.wait_for_all()
    story.heal()
    clients.read_everywhere()


def a_write_is_lost(story):
    """As `a_write_reaches_few`, but the messages are dropped instead of held back."""
    a_write_reaches_few(story, block=Stage.lose)


def perform_first_write(clients):
    """Perform a write at a random node, and return `(node, value)`.

    If the nodes have a leader, the gateway sends the write there, and the leader is returned.
    """
    story = clients.story
    clients.perform("write", story.random.choice(clients.nodes))
    for request in list_sends(story, "ClientWriteRequest"):
        if request.message.source == GATEWAY:
            return request.envelope.destination, request.message.value
    story.nothing_to_judge("the gateway forwards no write")  # This ends the story.
