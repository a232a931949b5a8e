"""The stories for Dynamo (task 6), followed by the steps that they share."""

from emulators.api.lectures import about
from lectures.lecture20_eventual_consistency.base_properties import CATCH_UP
from lectures.lecture20_eventual_consistency.given import HOME, LOOK_EVERY, STAND_INS, snapshot
from lectures.lecture20_eventual_consistency.quorum_properties import ANSWER_WITHIN
from tests.lectures.lecture20.replicas import LONG_OUTAGE, locate_wrong_value, read_value

NODES = HOME + STAND_INS
QUORUM_SIZE = 2
RANDOM_PUTS = 6


# -- stories


def a_put_overtakes_a_confirmation(story):
    """A stand-in gets a second version while the acknowledgment of its first handoff is delayed."""
    client = take_over_clients(story)[0]
    story.cut([client], HOME)
    hold_rule = story.hold(
        match_messages(HOME, STAND_INS), "the messages from home nodes to stand-ins"
    )
    complete_call(story, client, "user_puts", "a1")
    story.reach(lambda _: hold_rule.events, within=3, situation="a home node answers a stand-in")
    story.wait(1)

    story.lose(match_messages(STAND_INS, HOME), "the messages from stand-ins to home nodes")
    complete_call(story, client, "user_puts", "a2")
    hold_rule.end()
    story.wait(1)
    story.heal()
    suspects = [about.ignored(hold_rule.events[0])] if hold_rule.events else []
    expect_only_at_home(story, ["a2"], suspects)


def one_home_node_gets_the_handoff(story):
    """Two home nodes miss a put and its handoff, so only anti-entropy can bring it to them."""
    client = take_over_clients(story)[0]
    story.cut(story.random.sample(HOME, k=len(HOME) - 1))
    story.cut([client], HOME)
    complete_call(story, client, "user_puts", "a1")
    story.reach(
        lambda _: not any(read_nodes(story, STAND_INS)),
        within=CATCH_UP,
        situation="the stand-ins have handed off",
    )
    story.heal()
    expect_only_at_home(story, ["a1"])


def a_get_finds_less_than_the_one_before(story):
    """A client reads two siblings, then reads nothing. Its next put must still replace both."""
    client, other_client = take_over_clients(story)
    complete_call(story, client, "user_puts", "a1")
    complete_call(story, other_client, "user_puts", "b1")
    expect_only_at_home(story, ["a1", "b1"], suspects=[about.call(other_client, "put")])

    story.cut([client], STAND_INS)
    complete_call(story, client, "user_gets")
    story.heal()
    story.cut([client], HOME)
    complete_call(story, client, "user_gets")
    complete_call(story, client, "user_puts", "a2")
    story.heal()
    suspects = [about.call(client, "put"), about.call(client, "get")]
    expect_only_at_home(story, ["a2"], suspects)


def a_get_reaches_only_the_stand_ins(story):
    """A client reads while the home nodes are cut off, and the stand-ins hold another's put."""
    client, other_client = take_over_clients(story)
    story.cut(HOME)
    complete_call(story, client, "user_puts", "a1")
    story.wait(LOOK_EVERY)  # `get_rule` requires only what the nodes have shown before the get.
    complete_call(story, other_client, "user_gets")


def the_outages_are_long(story):
    """Stand-ins, a client and home nodes must each keep retrying throughout a long partition."""
    client, other_client = take_over_clients(story)
    story.cut(HOME)
    complete_call(story, client, "user_puts", "a1")
    complete_call(story, other_client, "user_puts", "b1")
    story.wait(LOOK_EVERY)
    story.heal()
    expect_only_at_home(story, ["a1", "b1"])

    # The stand-ins cannot hand off a put, and the other client cannot reach any node.
    story.cut(HOME, [*STAND_INS, client], [other_client])
    complete_call(story, client, "user_puts", "a2")
    story.cue(other_client, "user_gets")
    story.wait(LONG_OUTAGE / 2)
    story.heal()
    story.cut([other_client, HOME[-1], STAND_INS[-1]])
    expect_completion(story, other_client)
    story.heal()
    expect_only_at_home(story, ["a2", "b1"])

    # One home node misses a put.
    story.cut([story.random.choice(HOME)])
    complete_call(story, client, "user_puts", "a3")
    story.wait(LONG_OUTAGE / 3)
    story.heal()
    expect_only_at_home(story, ["a3", "b1"])


def one_node_is_not_enough(story):
    """A client that reaches a single node must wait, however quickly that node answers."""
    client = take_over_clients(story)[0]

    def call_with_one_node(method, *arguments):
        story.cut([client, story.random.choice(HOME)])
        story.cue(client, method, *arguments)
        story.wait(ANSWER_WITHIN)
        story.heal()
        expect_completion(story, client, within=CATCH_UP)

    call_with_one_node("user_puts", "a1")
    call_with_one_node("user_gets")


def a_client_puts_and_gets(story):
    """A client makes one put and one get, with enough time for a slow network."""
    client = take_over_clients(story)[0]
    complete_call(story, client, "user_puts", "a1", within=CATCH_UP)
    complete_call(story, client, "user_gets", within=CATCH_UP)


def each_call_reaches_two_random_nodes(story):
    """Two clients put and get at random quorums. The nodes can talk only once that is over."""
    clients = take_over_clients(story)

    def call_with_random_quorum(client, method, *arguments):
        unreachable_nodes = story.random.sample(NODES, k=len(NODES) - QUORUM_SIZE)
        description = f"the requests to {story.name(*unreachable_nodes)}"
        rule = story.lose(match_messages(clients, unreachable_nodes), description)
        complete_call(story, client, method, *arguments, within=CATCH_UP)
        rule.end()

    story.lose(match_messages(NODES, NODES), "the messages between nodes")
    for number in range(1, RANDOM_PUTS + 1):
        client = story.random.choice(clients)
        letter = "ab"[clients.index(client)]
        call_with_random_quorum(client, "user_puts", f"{letter}{number}")
        call_with_random_quorum(client, "user_gets")
    story.heal()
    expect_agreement_at_home(story)


# -- steps


def take_over_clients(story):
    """Name all devices, stop the random calls of the clients, and return the clients' indices."""
    story.call("home node", HOME)
    story.call("stand-in", STAND_INS)
    clients = [device.index for device in story.devices if device.index not in NODES]
    story.call("client", clients)
    for client in clients:
        story.cue(client, "dismiss_user")
    return clients


def match_messages(senders, destinations):
    """Return a predicate for the messages from any of the senders to any of the destinations."""
    return lambda message: message.source in senders and message.destination in destinations


def complete_call(story, client, method, *arguments, within=ANSWER_WITHIN):
    """Make a client call a method, and fail the case unless that returns within some seconds."""
    story.cue(client, method, *arguments)
    expect_completion(story, client, within)


def expect_completion(story, client, within=ANSWER_WITHIN):
    """Fail the case unless a client's current call returns within some seconds."""

    def locate_mistake(_devices):
        last_request = story.about_last(lambda message: message.source == client)
        return [about.device(client), *last_request]

    story.until(
        lambda _: not story.device(client).user_waits,
        within=within,
        expected=f"client {client} finishes",
        otherwise=f"client {client} does not finish",
        hint="rule 12: a client retries, any two nodes will do, and late answers count",
        about=locate_mistake,
    )


def expect_only_at_home(story, values, suspects=()):
    """Fail the case unless the home nodes come to hold `values`, and the stand-ins nothing.

    `suspects` are subjects that a report lists before those of the first node that is wrong.
    """
    expected_contents = list_settled_contents(values)

    def locate_mistake(_devices):
        contents = read_nodes(story, NODES)
        wrong_nodes = [node for node in NODES if contents[node] != expected_contents[node]]
        node = wrong_nodes[0] if wrong_nodes else NODES[0]
        return [*suspects, *locate_wrong_value(story, node)]

    story.until(
        lambda _: read_nodes(story, NODES) == expected_contents,
        within=CATCH_UP,
        expected=f"the home nodes hold {snapshot(values)}, and the stand-ins hold nothing",
        otherwise=lambda _: describe_contents(story),
        about=locate_mistake,
    )


def expect_agreement_at_home(story):
    """Fail the case unless the home nodes come to agree, and the stand-ins to hold nothing."""

    def has_settled(_devices):
        contents = read_nodes(story, NODES)
        first_home_node = story.device(HOME[0])
        return contents == list_settled_contents(read_value(first_home_node))

    story.until(
        has_settled,
        within=CATCH_UP,
        expected="the home nodes hold the same values, and the stand-ins hold nothing",
        otherwise=lambda _: describe_contents(story),
        hint="rule 13: the stand-ins hand off their versions, and the home nodes run anti-entropy",
    )


def list_settled_contents(values):
    """Return what each node holds once `values` are at all home nodes, and at no stand-in."""
    return [values if node in HOME else [] for node in NODES]


def read_nodes(story, nodes):
    """Return the values that each of these nodes holds."""
    return [read_value(story.device(node)) for node in nodes]


def describe_contents(story):
    """Return what each node holds, for the report of a failure."""
    contents = read_nodes(story, NODES)
    return ", ".join(f"{story.name(node)} holds {contents[node]}" for node in NODES)
