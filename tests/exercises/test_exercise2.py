"""Lecture 2: what the template prints, and what the text says of rules, failures and costs."""

from collections import deque

import pytest

from emulators.execution.runs.run import EXERCISES
from tests.exercise_runs import SOLUTIONS, run

KINDS = ("sync", "async")
# Long enough for all tables to converge.
LIMITS = {"sync": {"max_rounds": 60}, "async": {"max_time": 10}}


def solved(algorithm, kind, devices=10, seed=1, **options):
    limits = LIMITS[kind] | options
    return run(2, algorithm, kind, devices=devices, seed=seed, solution=True, **limits)


def sent(result):
    return [event.message for event in result.trace if event.kind == "send"]


def ring(size):
    return {i: {(i - 1) % size, (i + 1) % size} for i in range(size)}


def distances(network, start):
    """Breadth-first search: the number of links from `start` to every other device."""
    found = {start: 0}
    waiting = deque([start])
    while waiting:
        device = waiting.popleft()
        for neighbor in network[device] - found.keys():
            found[neighbor] = found[device] + 1
            waiting.append(neighbor)
    del found[start]
    return found


def found_distances(device):
    return {to: distance for to, (_, distance) in device.routing_table.items()}


# -- the template


@pytest.mark.slow
def test_messages_say_what_is_in_them():
    result = run(2, "RipCommunication", "sync", devices=3, seed=1, max_rounds=2)
    texts = [str(message) for message in sent(result)]
    assert "RipMessage 1 -> 0: 0 via 0 (1), 2 via 2 (1)" in texts
    message = result.module.RoutableMessage(1, 2, 0, 3, "hello")
    assert str(message) == "RoutableMessage 1 -> 2: from 0 to 3: hello"


@pytest.mark.slow
def test_a_message_to_an_unknown_destination_is_dropped_with_a_word():
    result = run(2, "RipCommunication", "sync", devices=4, seed=1, max_rounds=2)
    device = result.devices[0]
    dropped = []
    device.medium.log = dropped.append
    device.route(result.module.RoutableMessage(0, 0, 0, 3, "hello"))
    assert dropped == ["knows no way to 3, drops: hello"]


PASTED = """

class Pasted(RipCommunication):
    def __init__(self, index, number_of_devices, medium):
        Device.__init__(self, index, number_of_devices, medium)
        self.neighbors = [(index + 1) % number_of_devices, (index - 1) % number_of_devices]
        self.routing_table = {index: (index, 0)}
        for neighbor in self.neighbors:
            self.routing_table[neighbor] = (neighbor, 1)

    def merge_tables(self, src, table):
        changed = False
        for node in table:
            distance = table[node][1] + 1
            if node not in self.routing_table or distance < self.routing_table[node][1]:
                self.routing_table[node] = (src, distance)
                changed = True
        if changed:
            print(f"new table of {self.index()} of {self.number_of_devices()}")
            return self.routing_table
"""


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_a_pasted_init_and_merge_may_be_written_with_calls_and_change_the_table_in_place(
    kind, tmp_path
):
    template = (EXERCISES / "exercise2.py").read_text(encoding="utf-8")
    (tmp_path / "exercise2.py").write_text(template + PASTED, encoding="utf-8")
    result = run(2, "Pasted", kind, devices=10, seed=1, exercises=tmp_path, **LIMITS[kind])
    assert result.failures == []
    assert "new table of 3 of 10" in result.output
    for device in result.devices:
        found = found_distances(device)
        assert found.pop(device.index) == 0
        assert found == distances(ring(10), device.index)


# -- the merge

MERGES = """

class FirstOfferOnly(TableRip):
    def merge_tables(self, src, table):
        for destination, row in table.items():
            if merged := super().merge_tables(src, {destination: row}):
                return merged


class SendsAfterEachRow(TableRip):
    def merge_tables(self, src, table):
        for destination, row in table.items():
            if merged := super().merge_tables(src, {destination: row}):
                self.routing_table = merged
                self.table_changed()


class OneTablePerRound(TableRip):
    def run(self):
        self.table_changed()
        waiting = []
        while True:
            waiting += self.medium.receive_all()
            if waiting:
                self.handle_ingoing(waiting.pop(0))
            self.medium.wait_for_next_round()


class SkipsDetours(TableRip):
    def merge_tables(self, src, table):
        half = self.number_of_devices // 2
        return super().merge_tables(src, {to: row for to, row in table.items() if row[1] < half})
"""


def merge_violations(algorithm, folder, seed):
    """Return what `whole_merge` reports in a run in which tables overtake each other."""
    solution = (SOLUTIONS / "exercise2.py").read_text(encoding="utf-8")
    (folder / "exercise2.py").write_text(solution + MERGES, encoding="utf-8")
    options = {"exercises": folder, "latency": (0, 0.5), "checks": ("whole_merge",)}
    result = run(2, algorithm, "async", devices=10, seed=seed, max_time=10, **options)
    assert result.failures == []
    return result.violations


@pytest.mark.slow
def test_a_merge_that_stops_after_the_first_offer_is_reported(tmp_path):
    (violation,) = merge_violations("FirstOfferOnly", tmp_path, seed=1)
    assert "but skips the new route to device" in violation.reason


@pytest.mark.slow
@pytest.mark.parametrize("algorithm", ["SendsAfterEachRow", "OneTablePerRound", "SkipsDetours"])
def test_a_merge_may_send_early_postpone_tables_and_skip_detours(algorithm, tmp_path):
    for seed in range(3):
        assert merge_violations(algorithm, tmp_path, seed) == []


# -- the two completion rules


@pytest.mark.slow
def test_in_async_rule_a_holds_too_early_and_rule_b_exactly_once():
    too_early = 0
    for seed in range(4):
        devices = solved("TableRip", "async", seed=seed, latency=(0, 0.5)).devices
        too_early += sum(d.complete_by_rule_a > 1 for d in devices)
        assert [d.complete_by_rule_b for d in devices] == [1] * 10
    assert too_early > 0


@pytest.mark.slow
def test_who_stops_right_after_its_own_message_leaves_others_waiting():
    ends = {solved("HastyRip", "async", seed=seed).ended[:5] for seed in range(10)}
    assert "limit" in ends


# -- failing links and negative costs


@pytest.mark.slow
def test_a_row_that_leads_back_to_the_receiver_makes_its_own_row_infinite():
    device = solved("LinkFailureRip", "sync", devices=10, max_rounds=2).devices[1]
    device.routing_table = {0: (0, 1), 7: (0, 4)}
    assert device.merge_tables(0, {7: (1, 7)}) == {0: (0, 1), 7: (0, 10)}


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("kind", KINDS)
def test_with_a_negative_cost_the_tables_never_converge(kind):
    results = [
        solved("NegativeCostRip", kind, max_rounds=rounds, max_time=rounds / 20)
        for rounds in (50, 100)
    ]
    lowest = [min(min(found_distances(d).values()) for d in r.devices) for r in results]
    assert lowest[1] < lowest[0] < -10
    assert len(sent(results[1])) > 1.5 * len(sent(results[0]))


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("size", [3, 10])
def test_without_echoes_a_negative_cost_does_converge(kind, size):
    for device in solved("NegativeCostNoEchoRip", kind, size).devices:
        i = device.index
        for to, found in found_distances(device).items():
            clockwise = [(i + k) % size for k in range((to - i) % size)]
            counter = [(to + k) % size for k in range((i - to) % size)]
            # A way is named by the lower ends of its links; link 0-1 is the one that costs -1.
            costs = [len(way) - 2 if 0 in way else len(way) for way in (clockwise, counter)]
            assert found == min(costs)
