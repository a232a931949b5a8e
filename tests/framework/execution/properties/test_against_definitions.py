"""Properties agree with small definitions of the textbooks, on random histories and runs.

A definition is written anew here, as a sentence over everything that happened: it knows nothing of
how a property finds out.
"""

from itertools import combinations, permutations
from random import Random
from typing import Any

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device
from emulators.engine.scenarios.network import Network
from emulators.execution.properties.guard import PropertyGuard
from emulators.MessageStub import MessageStub
from tests.framework.execution.properties.histories import Step, asked, device, verdict

SEEDS = range(300)
DEVICES = range(3)


def holds(one, steps, devices=None):
    """Tell a property a history as a run does, to the end."""
    return not verdict(PropertyGuard(one), steps, devices or ())


def agree(verdicts):
    """Compare what a property and its definition say; there have to be both kinds of verdicts."""
    seen: dict[str, set[bool]] = {}
    for number, by_name in enumerate(verdicts):
        for name, (found, defined) in by_name.items():
            assert found == defined, f"{name}, history {number}"
            seen.setdefault(name, set()).add(found)
    assert all(values == {True, False} for values in seen.values())


# -- lecture 6: who proposes, who decides, who crashes


def consensus_history(random):
    steps: list[Step] = [
        ("call", index, ("initial_value", random.randint(0, 1))) for index in DEVICES
    ]
    wrong = random.random() < 0.5
    agreed = random.randint(0, 1)
    for index in DEVICES:
        value = random.randint(0, 2) if wrong else agreed
        steps.append(("call", index, ("consensus_reached", value)))
    if random.random() < 0.5:
        steps.append(("crash", random.choice(DEVICES)))
    random.shuffle(steps)
    crashed = {step[1]: place for place, step in enumerate(steps) if step[0] == "crash"}
    return [step for at, step in enumerate(steps) if at <= crashed.get(step[1], len(steps))]


@pytest.mark.slow
def test_consensus_is_about_devices_that_never_crash():
    def compared(seed):
        steps = consensus_history(Random(seed))
        correct = {*DEVICES} - {step[1] for step in steps if step[0] == "crash"}
        calls = [(step[1], *step[2]) for step in steps if step[0] == "call"]
        decided = {value for index, name, value in calls if name[0] == "c" and index in correct}
        proposed = {index: value for index, name, value in calls if name[0] == "i"}
        theirs = {proposed[index] for index in correct}
        return {
            "agreement": (holds(asked("agreement", 6), steps), len(decided) <= 1),
            "validity": (holds(asked("validity", 6), steps), decided <= {*proposed.values()}),
            "integrity": (
                holds(asked("byzantine_integrity", 6), steps),
                len(theirs) > 1 or decided <= theirs,
            ),
        }

    agree(map(compared, SEEDS))


# -- lecture 5: what is sent, and what each device delivers


def orders_of(random, contents):
    """Return what each device delivers: mostly all and in one order, sometimes not."""
    orders = []
    for _ in DEVICES:
        order = list(contents)
        if random.random() < 0.4:
            at = random.randrange(len(order) - 1)
            order[at : at + 2] = reversed(order[at : at + 2])
        if random.random() < 0.2:
            order.pop()
        orders.append(order)
    return orders


def multicast(contents, orders):
    return [
        *[("call", 0, ("send", content)) for content in contents],
        *[
            ("call", index, ("deliver", each))
            for index, order in enumerate(orders)
            for each in order
        ],
    ]


@pytest.mark.slow
@pytest.mark.parametrize("contents", ["abcd", "abab", "aabc"])
def test_total_order_is_one_order_for_every_two_devices(contents):
    def compared(seed):
        orders = orders_of(Random(seed), contents)
        if any(len(order) < len(contents) for order in orders) and len({*contents}) < 4:
            return {}  # which of two equal ones is missing?
        one_order = all(
            [content for content in first if content in second]
            == [content for content in second if content in first]
            for first, second in combinations(orders, 2)
        )
        return {"order": (holds(asked("total_order", 5), multicast(contents, orders)), one_order)}

    agree(map(compared, SEEDS))


@pytest.mark.slow
def test_agreement_is_that_all_deliver_or_none():
    def compared(seed):
        orders = orders_of(Random(seed), "abc")
        sent_to = {index for index, order in enumerate(orders) if len(order) == 3}
        steps = multicast("abc", orders)
        steps[3:3] = [("send", 0, to, to + 1, {"_content": "c"}) for to in sent_to]
        found = holds(asked("agreement", 5), steps)
        return {"agreement": (found, len({frozenset(order) for order in orders}) == 1)}

    agree(map(compared, SEEDS))


# -- messages that overtake each other, and arrive twice


class Letter(MessageStub):
    def __init__(self, sender, destination, knows):
        super().__init__(sender, destination)
        self.knows = knows


class Chatty(Device):
    """Sends letters that say which letters could have caused them, and notes the first arrivals."""

    def run(self):
        self.arrived: list[Any] = []
        known: frozenset[Any] = frozenset()
        for number in range(4):
            others = [one for one in self.medium.ids if one != self.index]
            to = others[(self.index + number) % len(others)]
            letter = (self.index, number, to)
            self.medium.send(Letter(self.index, to, known | {letter}))
            known |= {letter}
            while message := self.medium.receive():
                known |= message.knows
                self.arrived.append((message.source, message.knows))
            self.medium.wait_for_next_round()


@pytest.mark.slow
@pytest.mark.parametrize("doubled", [0.0, 0.5])
def test_the_first_arrival_of_a_message_counts_in_fifo_and_causal_order(doubled):
    network = Network.parse({"duplicate": doubled, "latency": "0s:0.3s", "loss": 0.1})

    def compared(seed):
        fifo, causal = properties = [asked("fifo"), asked("causal")]
        made = AsyncEmulator(
            3, Chatty, seed=seed, quiet=True, properties=properties, network=network
        )
        made.run()
        overtaken = [
            earlier[0] == later[0]
            for receiver in made.devices
            for earlier, later in combinations(dict.fromkeys(receiver.arrived), 2)
            if later[1] < earlier[1]
        ]
        return {
            "fifo": (fifo.violation is None, not any(overtaken)),
            "causal": (causal.violation is None, not overtaken),
        }

    agree(map(compared, range(60)))


# -- mutual exclusion


def test_one_device_at_a_time_is_inside_and_enters_in_the_order_of_asking():
    def compared(seed):
        random = Random(seed)
        steps: list[Step] = []
        told: list[int] = []  # devices that know of all requests before their own
        stages = {index: iter(("ask", "enter", "leave")) for index in DEVICES}
        for index in random.sample([index for index in DEVICES for _ in range(3)], 9):
            kind = next(stages[index])
            if kind == "ask" and told and random.random() < 0.7:
                serial = 1 + len(steps)
                steps += [("send", told[-1], index, serial), ("receive", told[-1], index, serial)]
                told.append(index)
            elif kind == "ask" and not told:
                told.append(index)
            steps.append((kind, index))
        place = {step[:2]: at for at, step in enumerate(steps) if len(step) == 2}
        alone = not any(
            place["enter", index] < place["enter", other] < place["leave", index]
            for index, other in permutations(DEVICES, 2)
        )
        in_order = all(
            place["enter", index] < place["enter", other] for index, other in combinations(told, 2)
        )
        return {
            "exclusion": (holds(asked("mutual_exclusion"), steps), alone),
            "order": (holds(asked("entry_order"), steps), in_order),
        }

    agree(map(compared, SEEDS))


# -- routes


@pytest.mark.slow
def test_routes_are_right_if_each_hop_brings_a_message_one_link_closer():
    def compared(seed):
        random = Random(seed)
        near = {node: {other for other in range(4) if other != node} for node in range(4)}
        for node, other in random.sample(list(combinations(range(4), 2)), 3):
            near[node] -= {other}
            near[other] -= {node}
        far = {(node, node): 0 for node in near}
        for distance in range(1, 4):
            for node, other in permutations(near, 2):
                if any(far.get((hop, other)) == distance - 1 for hop in near[node]):
                    far.setdefault((node, other), distance)
        rows = {
            (node, other): (min(hop for hop in near[node] if far[hop, other] == links - 1), links)
            for (node, other), links in far.items()
            if links
        }
        right = {*rows}
        if random.random() < 0.5:
            changed = random.choice(list(permutations(near, 2)))
            rows[changed] = (min(near[changed[0]], default=0), random.randint(1, 2))
        tables = {node: {to: row for (at, to), row in rows.items() if at == node} for node in near}
        devices = [device(node, neighbors=near[node], routing_table=tables[node]) for node in near]
        closer = {*rows} == right and all(
            links == far[node, to] and far[hop, to] == links - 1
            for (node, to), (hop, links) in rows.items()
        )
        return {"routes": (holds(asked("shortest_routes", 2), [], devices), closer)}

    agree(map(compared, SEEDS))
