"""Lecture 20: three replicated data types, anti-entropy, and sloppy quorums."""

from functools import partial
from itertools import permutations

from emulators.api.lectures import about
from emulators.api.suites import case
from lectures.lecture20_eventual_consistency.given import (
    BUSY_FOR,
    HOME,
    LOOK_EVERY,
    MOST_UPDATES,
    STAND_INS,
    TwoPhaseSet,
    snapshot,
)
from lectures.lecture20_eventual_consistency.properties import CATCH_UP
from lectures.lecture20_eventual_consistency.quorum_properties import ANSWER_WITHIN

VALUES = ("right_values", "convergence", "no_update_lost")
ASYNC = {"types": ("async",)}
"""Rounds would add nothing, and a solution that waits with `time.sleep` would never end one."""
SLOW = {"latency": "0s:1s", "duplicate": 0.3}
"""Messages overtake each other, and many updates are concurrent."""
STEADY = ({"latency": "0s"}, {"latency": "0.02s"})
"""No chance delay gives a replica its turn to send."""
AT_ONCE = ("busy_users", "equal_times")
"""Clocks that agree, and many updates at the same instants."""
ODD_VALUES = ("busy_users", "empty_values", "equal_values", "extra_states", "similar_values")
WITH_DELTAS = ("other_data_type",)
"""In place of `GrowingSet`, a set that can shrink and whose updates return deltas."""
AT_EACH_STEP = ("right_values", "available", "few_messages")
OF_THE_CART = (*AT_EACH_STEP, "quorums", "node_rules", "get_rule")
HOME_FIRST = ("sloppy_rule",)
"""When a client turns to the stand-ins is only a rule: no put is lost if it does so at once."""
DELTA_RULE = "merging the delta that an update returns must have the same effect as that update"
OUTAGE = 72
"""Seconds after which a pause that doubles without a bound is far too long."""
MOMENT = 0.2
"""Seconds in which a message arrives."""


# -- stories


def values_of(devices):
    return [snapshot(device.value()) for device in devices]


def all_values(devices):
    return ", ".join(
        f"replica {device.index} shows {snapshot(device.value())}" for device in devices
    )


def begin(story):
    story.call("replica", story.devices)
    for device in story.devices:
        story.cue(device, "dismiss_user")


def about_value(story, device):
    """What a device has done with its last message, and what it shows."""
    return [*story.about_last(lambda sent: sent.destination == device), about.call(device, "value")]


def all_show(story, value, within=MOMENT, hint=""):
    def subjects(devices):
        wrong = min(devices, key=lambda device: values_of([device]) == [value]).index
        return [*about_value(story, wrong), about.missing(None, "State")]

    story.until(
        lambda devices: values_of(devices) == [value] * len(devices),
        within=within,
        expected=f"all replicas show {snapshot(value)}",
        otherwise=all_values,
        hint=hint,
        about=subjects,
    )


def steps(*moments):
    """Return a story. In each moment some replicas update at once; then all show a value."""

    def told(story, with_deltas=False):
        begin(story)
        if with_deltas:
            with story.told_as("the replicas send the deltas that their updates return"):
                for device in story.devices:
                    story.cue(device, "send_deltas")
        for *updates, value in moments:
            for update in updates:
                story.cue(update[0], "do_update", *update[1:])
            story.wait(MOMENT)
            all_show(story, value, hint=DELTA_RULE * with_deltas)

    return told


def tell(submission, story):
    """Run a story in which no message arrives between the updates of one moment.

    The second run has the program's deltas, if it returns any. Each comes after all that its
    replica had seen, which is the most that a delta can ask for.
    """
    options = {"devices": (2,), "seeds": 1, "network": {"latency": "0.1s", "fifo": True}, **ASYNC}
    submission.runs(story=story, **options).satisfy("right_values", "convergence")
    submission.runs(story=partial(story, with_deltas=True), **options).satisfy("available")


def has_operations(submission, devices):
    """Look briefly for an operation. Without one, a program would pass by sending few messages."""
    brief = {"max_time": BUSY_FOR + 1, "max_messages": 2_000}
    submission.runs(devices=(devices,), seeds=1, **brief, **ASYNC).satisfy("available")


def in_any_order(submission, seeds):
    """Run a data type with SendOnce: without losses all holds, with them each value is right."""
    submission.runs(devices=(2,), seeds=1, **ASYNC).satisfy(*VALUES)
    for mix in (AT_ONCE, ODD_VALUES):
        submission.runs(devices=(3,), seeds=1, mix=mix, **ASYNC).satisfy(*VALUES)
    submission.runs(devices=(2, 3), seeds=seeds, network=SLOW, **ASYNC).satisfy(*VALUES)
    lossy = {"network": SLOW | {"loss": 0.3}, "mix": ("busy_users", "extra_states"), **ASYNC}
    submission.runs(devices=(3,), seeds=seeds // 2, **lossy).satisfy("right_values")
    submission.runs(devices=(5,), seeds=1, **lossy).satisfy("right_values")
    submission.stress(runs=3).satisfy(*VALUES)


# -- task 1


@case(
    "CounterOnce",
    task="1",
    hint="what does the data have to contain so that merge can tell what is new?",
)
def test_the_counter_counts(submission):
    """The counter goes up and down, and all concurrent updates count."""
    story = steps(
        [(0, "increment", 3), 3],
        [(1, "increment", 2), 5],
        [(0, "decrement", 7), -2],
        [(0, "increment", 4), (1, "increment", 4), 6],
        [(0, "decrement", 1), (1, "decrement", 1), 4],
    )
    tell(submission, story)


@case("CounterOnce", task="1", after=[test_the_counter_counts])
def test_the_counter_in_any_order(submission):
    """The counter shows the correct sum even if states are delayed, lost or duplicated."""
    in_any_order(submission, seeds=2)


# -- task 2


def write_in_turns(story):
    """Some replicas write at once, a dozen times. Between these moments, all messages arrive."""
    begin(story)
    turns = story.random.sample([*range(len(story.devices))] * MOST_UPDATES, k=18)
    while turns:
        together = story.random.choice((1, 1, 2))
        for writer in turns[:together]:
            story.cue(writer, "do_update", "write", story.random.choice("abcdef"))
        turns = turns[together:]
        story.wait(MOMENT)


@case(
    "RegisterOnce",
    task="2",
    hint="is a new timestamp larger than every timestamp that its replica has seen?",
)
def test_the_last_writer_wins(submission):
    """A write replaces every write its replica has seen, and one concurrent write wins."""
    writers = zip((0, 0, 0, 1, 0, 1, 1, 0), "tsrwbzca", strict=True)
    tell(submission, steps(*([(writer, "write", text), text] for writer, text in writers)))
    chain = ([(number % 2, "write", text), text] for number, text in enumerate(["a", "", *"aab"]))
    tell(submission, steps(*chain))
    submission.runs(devices=(2, 3), seeds=1, mix=AT_ONCE, **ASYNC).satisfy(*VALUES)
    submission.runs(story=write_in_turns, devices=(4,), seeds=2, **ASYNC).satisfy(*VALUES)


@case("RegisterOnce", task="2", after=[test_the_last_writer_wins])
def test_the_register_in_any_order(submission):
    """No overwritten value comes back, even if states are delayed, lost or duplicated."""
    in_any_order(submission, seeds=3)


# -- task 3


@case("SetOnce", task="3", hint="what does a remove leave behind for merge to see?")
def test_the_set_adds_and_removes(submission):
    """An element can be added, removed at another replica, and added again."""
    story = steps(
        [(0, "add", "tea"), ["tea"]],
        [(1, "add", "jam"), ["jam", "tea"]],
        [(1, "remove", "tea"), ["jam"]],
        [(0, "add", "tea"), ["jam", "tea"]],
        [(0, "remove", "egg"), ["jam", "tea"]],
        [(1, "add", "tea"), ["jam", "tea"]],
        [(0, "remove", "tea"), ["jam"]],
        [(1, "add", "egg"), ["egg", "jam"]],
        [(0, "remove", "egg"), (1, "remove", "jam"), []],
    )
    tell(submission, story)


@case("SetOnce", task="3", after=[test_the_set_adds_and_removes])
def test_an_add_wins(submission):
    """An add wins over a remove that has not seen it."""
    for adder, remover in ((0, 1), (1, 0)):
        add, remove = (adder, "add", "tea"), (remover, "remove", "tea")
        story = steps(
            [(remover, "add", "tea"), ["tea"]],
            [add, remove, ["tea"]],
            [remove, add, ["tea"]],
            [(adder, "remove", "tea"), remove, []],
            [add, (remover, "add", "tea"), remove, ["tea"]],
        )
        tell(submission, story)


@case("SetOnce", task="3", after=[test_an_add_wins])
def test_the_set_in_any_order(submission):
    """The set is correct even if states are delayed, lost or duplicated."""
    in_any_order(submission, seeds=6)


# -- task 4


def cut_off(story, seconds, writers):
    """The last replica is cut off, once for each group of `writers`, which update meanwhile."""
    begin(story)
    last, letters, elements = story.devices[-1].index, iter("BCDE"), ["A"]
    story.cue(0, "do_update", "add", "A")
    all_show(story, elements, within=CATCH_UP)
    for group in writers:
        story.cut([last])
        for writer in group:
            elements.append(next(letters))
            story.cue(story.devices[writer], "do_update", "add", elements[-1])
        story.wait(seconds)
        story.heal()
        all_show(story, elements, within=CATCH_UP)


def has_seen_the_remove(data, element):
    """Only the given type can tell: what another one keeps is the program's choice."""
    return not isinstance(data, TwoPhaseSet) or element in data.removed


def add_and_remove(story):
    """The value shrinks, and comes back to what it was: only the data tells what is new."""
    begin(story)
    story.cue(0, "do_update", "add", "A")
    all_show(story, ["A"], within=CATCH_UP)
    story.cut([1])
    story.cue(0, "do_update", "remove", "A")
    story.wait(1)
    story.heal()
    all_show(story, [], within=CATCH_UP)
    story.cut([1])
    for method in ("add", "remove"):
        story.cue(0, "do_update", method, "B")
    story.wait(1)
    story.heal()
    story.until(
        lambda _: has_seen_the_remove(story.device(1).data, "B"),
        within=CATCH_UP,
        expected="replica 1 merges a state in which B is removed",
        otherwise="replica 1 has not merged the removal of B",
        hint="rule 5 applies to every data type: states with the same value can hold different "
        "updates",
        about=lambda _: [*about_value(story, 1), about.missing(0, "State")],
    )


def an_update_overtakes_the_answers(story):
    begin(story)
    late = story.hold(lambda sent: sent.destination == 0, "the messages to replica 0")
    story.cue(0, "do_update", "add", "A")
    story.reach(lambda _: late.events, 3, "a message to replica 0 is held back")
    story.wait(2)
    story.lose(lambda sent: sent.source == 0, "the messages from replica 0")
    story.cue(0, "do_update", "add", "B")
    story.wait(story.random.choice((MOMENT, 2)))
    late.end()
    story.wait(1)
    story.heal()
    all_show(story, ["A", "B"], within=CATCH_UP)


def spoil(story, links):
    """Lose the messages on some random links, and hold those on others back; return the rules."""
    fates = {link: story.random.choice((story.lose, story.hold, None)) for link in links}
    return [
        fate(
            lambda sent, spoiled=spoiled: (sent.source, sent.destination) in spoiled,
            f"the messages {', '.join(f'{one} -> {other}' for one, other in spoiled)}",
        )
        for fate in (story.lose, story.hold)
        if (spoiled := [link for link in links if fates[link] == fate])
    ]


def end_later(story, rules):
    """End some rules, so that old messages arrive after new ones, and let some time pass."""
    for rule in rules:
        rule.end()
    story.wait(story.random.choice((MOMENT, 1, 2)))


def update_on_bad_links(story):
    begin(story)
    replicas, elements, rules = range(len(story.devices)), [*"ABCD"], []
    for element in elements:
        before, rules = rules, spoil(story, [*permutations(replicas, 2)])
        story.cue(story.random.choice(replicas), "do_update", "add", element)
        end_later(story, before)
    story.heal()
    all_show(story, elements, within=CATCH_UP)


@case("AntiEntropy", task="4", hint="does each replica keep sending, and merge whatever arrives?")
def test_updates_spread(submission):
    """Every update reaches every replica, without a flood of messages."""
    has_operations(submission, devices=2)
    submission.runs(devices=(2, 5), seeds=1, **ASYNC).satisfy("all")
    for network in STEADY:
        submission.runs(devices=(2, 3), seeds=1, network=network, **ASYNC).satisfy("all")
    runs = submission.runs(story=add_and_remove, devices=(2,), seeds=1, mix=WITH_DELTAS, **ASYNC)
    runs.satisfy(*AT_EACH_STEP)


@case(
    "AntiEntropy",
    task="4",
    after=[test_updates_spread],
    hint="no replica knows when the network heals; who is still sending by then, and to whom?",
)
def test_replicas_catch_up(submission):
    """Replicas respond during a long partition and catch up afterward."""
    for story, devices, seeds, mix in (
        (partial(cut_off, seconds=OUTAGE, writers=[(0, -1)]), (2,), 1, ()),
        (partial(cut_off, seconds=3, writers=[(0, 0), (-1,), (1,)]), (4,), 1, WITH_DELTAS),
        (an_update_overtakes_the_answers, (2,), 1, ()),
        (an_update_overtakes_the_answers, (3,), 1, WITH_DELTAS),
        (update_on_bad_links, (3,), 3, ()),
        (update_on_bad_links, (2,), 4, WITH_DELTAS),
    ):
        runs = submission.runs(story=story, devices=devices, seeds=seeds, mix=mix, **ASYNC)
        runs.satisfy(*AT_EACH_STEP)


# The adversary's faults end early, so a replica that stops resending after a while would pass.
@case("AntiEntropy", task="4", needs=[test_replicas_catch_up])
def test_anti_entropy_against_an_adversary(submission):
    """All replicas eventually agree, despite lost, delayed and duplicated messages."""
    submission.stress(runs=6).satisfy("all")


# -- task 5


def together(submission):
    halves = {"partition": [{"groups": "halves", "start": "0.5s", "heal": "2s"}]}
    runs = submission.runs(devices=(4,), seeds=1, network=halves, mix=("busy_users",), **ASYNC)
    runs.satisfy("all")
    submission.stress(runs=2).satisfy("all")


@case("SharedCounter", task="5", after=[test_the_counter_in_any_order, test_replicas_catch_up])
def test_the_shared_counter(submission):
    """With anti-entropy, the counter loses no update in a hostile network."""
    together(submission)


@case("SharedRegister", task="5", after=[test_the_register_in_any_order, test_replicas_catch_up])
def test_the_shared_register(submission):
    """With anti-entropy, the register converges to a latest write in a hostile network."""
    together(submission)


@case("SharedSet", task="5", after=[test_the_set_in_any_order, test_replicas_catch_up])
def test_the_shared_set(submission):
    """With anti-entropy, the set loses no add or remove in a hostile network."""
    together(submission)


# -- task 6


def apart(devices, seed):
    """A scenario: for 6 s the last client reaches two nodes, in most runs both stand-ins."""
    near = [*STAND_INS] if seed % 3 else [HOME[seed % 2], STAND_INS[seed % 2]]
    side = [*near, devices - 1]
    others = [device for device in range(devices) if device not in side]
    return {"partition": [{"groups": [others, side], "heal": "6s"}]}


SLOW_ANSWERS = {"latency": "0.55s"}
"""Each answer comes after the client has asked again."""


def go_shopping(story):
    """Name the devices, and return the clients, which now do only what the story asks."""
    story.call("home node", HOME)
    story.call("stand-in", STAND_INS)
    clients = [device.index for device in story.devices if device.index not in HOME + STAND_INS]
    story.call("client", clients)
    for client in clients:
        story.cue(client, "dismiss_user")
    return clients


def finish(story, client, *call, within=ANSWER_WITHIN):
    """Let a client finish a call, or else the one that it has begun."""
    if call:
        story.cue(client, *call)
    story.until(
        lambda _: not story.device(client).user_waits,
        within=within,
        expected=f"client {client} finishes",
        otherwise=f"client {client} does not finish",
        hint="rule 12: a client retries, any two nodes will do, and late answers count",
        about=lambda _: [
            about.device(client),
            *story.about_last(lambda sent: sent.source == client),
        ],
    )


def held_by(story, nodes):
    return values_of(map(story.device, nodes))


def holdings(story):
    nodes = HOME + STAND_INS
    return ", ".join(f"{story.name(node)} holds {held_by(story, [node])[0]}" for node in nodes)


def only_at_home(story, values, *steps_before):
    """Expect that the home nodes alone hold some values, after some steps, given as subjects."""
    nodes = HOME + STAND_INS
    right = [values] * len(HOME) + [[]] * len(STAND_INS)

    def subjects(_):
        held = held_by(story, nodes)
        wrong = min(nodes, key=lambda node: held[node] == right[node])
        return [*steps_before, *about_value(story, wrong)]

    story.until(
        lambda _: held_by(story, nodes) == right,
        within=CATCH_UP,
        expected=f"the home nodes hold {snapshot(values)}, and the stand-ins hold nothing",
        otherwise=lambda _: holdings(story),
        about=subjects,
    )


def between(senders, destinations):
    return lambda message: message.source in senders and message.destination in destinations


def a_put_overtakes_a_confirmation(story):
    (client,) = go_shopping(story)
    story.cut([client], HOME)
    late = story.hold(between(HOME, STAND_INS), "the messages from home nodes to stand-ins")
    finish(story, client, "user_puts", "a1")
    story.reach(lambda _: late.events, 3, "a home node answers a stand-in")
    story.wait(1)
    story.lose(between(STAND_INS, HOME), "the messages from stand-ins to home nodes")
    finish(story, client, "user_puts", "a2")
    late.end()
    story.wait(1)
    story.heal()
    only_at_home(story, ["a2"], *map(about.ignored, late.events[:1]))


def one_home_node_gets_the_handoff(story):
    """The other home nodes can learn of the put only by anti-entropy."""
    (client,) = go_shopping(story)
    story.cut(story.random.sample(HOME, k=len(HOME) - 1))
    story.cut([client], HOME)
    finish(story, client, "user_puts", "a1")
    story.reach(
        lambda _: not any(held_by(story, STAND_INS)), CATCH_UP, "the stand-ins have handed off"
    )
    story.heal()
    only_at_home(story, ["a1"])


def a_get_finds_less_than_the_one_before(story):
    client, other = go_shopping(story)
    finish(story, client, "user_puts", "a1")
    finish(story, other, "user_puts", "b1")
    only_at_home(story, ["a1", "b1"], about.call(other, "put"))
    story.cut([client], STAND_INS)
    finish(story, client, "user_gets")
    story.heal()
    story.cut([client], HOME)
    finish(story, client, "user_gets")
    finish(story, client, "user_puts", "a2")
    story.heal()
    only_at_home(story, ["a2"], about.call(client, "put"), about.call(client, "get"))


def long_outages(story):
    """A put waits on the stand-ins, a get for any node, and then a home node for the others."""
    client, other = go_shopping(story)
    story.cut(HOME)
    finish(story, client, "user_puts", "a1")
    finish(story, other, "user_puts", "b1")
    story.wait(LOOK_EVERY)
    story.heal()
    only_at_home(story, ["a1", "b1"])
    story.cut(HOME, [*STAND_INS, client], [other])
    finish(story, client, "user_puts", "a2")
    story.cue(other, "user_gets")
    story.wait(OUTAGE / 2)
    story.heal()
    story.cut([other, HOME[-1], STAND_INS[-1]])
    finish(story, other)
    story.heal()
    only_at_home(story, ["a2", "b1"])
    story.cut([story.random.choice(HOME)])
    finish(story, client, "user_puts", "a3")
    story.wait(OUTAGE / 3)
    story.heal()
    only_at_home(story, ["a3", "b1"])


def one_node_is_not_enough(story):
    """A client that reaches a single node must wait, however quickly that node answers."""
    (client,) = go_shopping(story)
    for call in (("user_puts", "a1"), ("user_gets",)):
        story.cut([client, story.random.choice(HOME)])
        story.cue(client, *call)
        story.wait(ANSWER_WITHIN)
        story.heal()
        finish(story, client, within=CATCH_UP)


def slow_answers(story):
    (client,) = go_shopping(story)
    finish(story, client, "user_puts", "a1", within=CATCH_UP)
    finish(story, client, "user_gets", within=CATCH_UP)


def shop_at_any_two_nodes(story):
    """Each operation reaches two random nodes. These hear nothing of the others until the end."""
    clients, nodes = go_shopping(story), HOME + STAND_INS
    story.lose(between(nodes, nodes), "the messages between nodes")
    for number in range(1, 7):
        client = story.random.choice(clients)
        for call in (("user_puts", f"{'ab'[clients.index(client)]}{number}"), ("user_gets",)):
            far = story.random.sample(nodes, k=len(nodes) - 2)
            rule = story.lose(between(clients, far), f"the requests to {story.name(*far)}")
            finish(story, client, *call, within=CATCH_UP)
            rule.end()
    story.heal()
    story.until(
        lambda _: held_by(story, nodes) == held_by(story, HOME[:1]) * len(HOME) + [[], []],
        within=CATCH_UP,
        expected="the home nodes hold the same values, and the stand-ins hold nothing",
        otherwise=lambda _: holdings(story),
        hint="rule 13: the stand-ins hand off their versions, and the home nodes run anti-entropy",
    )


@case("Dynamo", bonus=True, task="6")
def test_concurrent_puts_are_siblings(submission):
    """A put replaces what its client has read or written, and nothing else."""
    has_operations(submission, devices=6)
    rules = (*HOME_FIRST, "fresh_reads")  # a get that stand-ins answer may miss a put
    submission.runs(devices=(6, 7), seeds=1, **ASYNC).satisfy("all", rules=rules)
    busy = {"seeds": 1, "max_time": BUSY_FOR + 1, **ASYNC}
    for devices, mix in ((7, ("long_backlog",)), (8, ("equal_times", "blind_puts")), (12, ())):
        submission.runs(devices=(devices,), mix=mix, **busy).satisfy(*OF_THE_CART, rules=rules)


@case("Dynamo", bonus=True, task="6", after=[test_concurrent_puts_are_siblings])
def test_stand_ins_hand_off(submission):
    """A client needs two nodes, any two will do, and the stand-ins hand off what they hold."""
    submission.runs(devices=(7,), seeds=2, network=apart, **ASYNC).satisfy("all", rules=HOME_FIRST)
    for story, devices in (
        (a_put_overtakes_a_confirmation, 6),
        (one_home_node_gets_the_handoff, 6),
        (a_get_finds_less_than_the_one_before, 7),
        (long_outages, 7),
        (one_node_is_not_enough, 6),
    ):
        runs = submission.runs(story=story, devices=(devices,), seeds=1, **ASYNC)
        runs.satisfy(*OF_THE_CART, rules=HOME_FIRST)
    slow = submission.runs(story=slow_answers, devices=(6,), seeds=1, network=SLOW_ANSWERS, **ASYNC)
    slow.satisfy(*OF_THE_CART, rules=HOME_FIRST)


@case("Dynamo", bonus=True, task="6", after=[test_stand_ins_hand_off])
def test_dynamo_against_an_adversary(submission):
    """No put is lost, even if messages are lost, delayed or duplicated."""
    repeated = {"duplicate": 0.5}
    runs = submission.runs(
        story=shop_at_any_two_nodes, devices=(7,), seeds=3, network=repeated, **ASYNC
    )
    runs.satisfy(*OF_THE_CART, rules=HOME_FIRST)
    submission.stress(runs=3, devices=(7,)).satisfy("all", rules=HOME_FIRST)
