"""In lectures 1 to 6, a slip in an edge case keeps most of a task, and a shortcut at most half."""

import re

import pytest

from emulators.execution.runs.run import EXERCISES
from tests.framework.teaching.grading.suites import judging
from tests.framework.teaching.grading.test_points_of_lectures_8_to_11 import edited, mutant

pytestmark = pytest.mark.slow


def points_of(algorithm, lecture, folder):
    """The points of each case about an algorithm."""
    grading = judging(lecture, folder, evidence=False, until_failure=True)
    cases = [case for case in grading.cases.values() if case.algorithm == algorithm]
    return [grading.grade(case).points for case in cases]


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("lecture", "name", "algorithm", "expected"),
    [
        (3, "receipt_adds_nothing", "LamportClocks", [1.5]),
        (3, "receipt_is_not_counted", "VectorClocks", [1.5, 1]),
        (3, "before_itself", "VectorClocks", [2, 0.75]),
        (3, "best_by_the_whole_wait", "Ntp", [2, 0, 1, 1]),
        (4, "everybody_makes_a_token", "HeartbeatTokenRing", [1, 2, 0, 2]),
        (5, "agreed_numbers_are_forgotten", "ISISMulticast", [0, 2]),
        (6, "numbers_are_not_unique", "PAXOS", [0, 2, 0, 2, 1, 1]),
        (6, "one_phase_too_few", "King", [1, 2, 1, 0, 0]),
        (6, "sure_with_n_half_plus_f", "King", [1, 2, 1, 0, 0]),
    ],
)
def test_a_slip_keeps_more_than_half(lecture, name, algorithm, expected, tmp_path):
    assert points_of(algorithm, lecture, mutant(lecture, name, tmp_path)) == expected


LISTENS = "        while not self.knows_everything():\n            self.listen()\n"
GIVES_UP = """\
        while not self.knows_everything() and (message := self.medium.wait_for_message({})):
            self._secrets.update(message.secrets)
"""
SLEEPS = """\
        while self.medium.now < 1.2:
            self.medium.wait_for_next_round()
        for message in self.medium.receive_all():
            self._secrets.update(message.secrets)
"""


@pytest.mark.parametrize("timeout", [2, 10, 60])
def test_gossip_that_gives_up_waiting_loses_one_case(timeout, tmp_path):
    edits = {f"{LISTENS}\n": GIVES_UP.format(timeout)}
    assert points_of("Gossip", 1, edited(1, tmp_path, edits)) == [2, 1, 0, 1]


STARTS_LATE = """
import time

class Gossip(Gossip):
    def run(self):
        time.sleep(30)
        super().run()
"""


def test_gossip_that_starts_late_earns_all_points(tmp_path):
    file = edited(1, tmp_path, {}) / "exercise1.py"
    file.write_text(file.read_text(encoding="utf-8") + STARTS_LATE, encoding="utf-8")
    assert points_of("Gossip", 1, file.parent) == [2, 1, 1, 1]


def test_a_collector_that_gives_up_waiting_loses_one_case(tmp_path):
    edits = {f"{LISTENS}        for": f"{GIVES_UP.format(2)}        for"}
    assert points_of("ImprovedGossip", 1, edited(1, tmp_path, edits)) == [0, 1, 2]


def test_gossip_that_waits_a_fixed_time_earns_at_most_half(tmp_path):
    assert sum(points_of("Gossip", 1, edited(1, tmp_path, {f"{LISTENS}\n": SLEEPS}))) <= 2.5


@pytest.mark.parametrize(
    ("name", "expected"), [("new_rows_only", 2.25), ("forgets_the_own_link", 0)]
)
def test_a_wrong_merge_earns_points_only_if_it_works_in_rounds(name, expected, tmp_path):
    grading = judging(2, mutant(2, name, tmp_path), evidence=False, until_failure=True)
    assert grading.grade(grading.cases["the_tables_are_right"]).points == expected


FAILS = "                self.first_link_fails()\n"
STARTS_OVER = "                self.routing_table = {n: (n, 1) for n in self.neighbors}\n"


def test_routers_that_all_start_over_by_the_clock_earn_nothing(tmp_path):
    edits = {FAILS: f"{FAILS}{STARTS_OVER}                self.send_table()\n"}
    assert points_of("LinkFailureRip", 2, edited(2, tmp_path, edits)) == [0]


@pytest.mark.parametrize("lifetime", ["119", "359"])
def test_routers_may_start_over_at_long_intervals(lifetime, tmp_path):
    flush = f"            if now % 60 == 0:\n{STARTS_OVER}                self.send_table()\n"
    edits = {FAILS: FAILS + flush, "self.failure + 4 * number_of_devices + 20": lifetime}
    assert points_of("LinkFailureRip", 2, edited(2, tmp_path, edits)) == [3]


def test_routers_may_start_over_on_news_of_the_failure(tmp_path):
    handles = "                    self.handle_ingoing(message)\n"
    hears = f"""\
            distances = [distance for _, distance in self.routing_table.values()]
            if self.infinity in distances and now >= self.failure and not hasattr(self, "knows"):
                self.knows = True
{STARTS_OVER}                self.send_table()
"""
    assert points_of("LinkFailureRip", 2, edited(2, tmp_path, {handles: handles + hears})) == [3]


LOOKS_FOR_A_FAR_DEVICE = """\
    def handle_ingoing(self, message):
        super().handle_ingoing(message)
        min(set(self.medium.ids) - {self.index, *self.neighbors})

"""


@pytest.mark.parametrize(
    ("algorithm", "expected"),
    [("RipCommunication", [1, 3, 1, 1, 1, 2]), ("TerminatingRip", [2]), ("LinkFailureRip", [3])],
)
def test_a_router_may_count_on_a_device_that_is_no_neighbor(algorithm, expected, tmp_path):
    next_method = "    def use_network(self) -> None:\n        self.medium.log("
    edits = {next_method: LOOKS_FOR_A_FAR_DEVICE + next_method}
    assert points_of(algorithm, 2, edited(2, tmp_path, edits)) == expected


def test_a_lamport_clock_that_ignores_received_stamps_earns_nothing(tmp_path):
    edits = {"max(self.time, stamp)": "self.time"}
    assert points_of("LamportClocks", 3, edited(3, tmp_path, edits)) == [0]


@pytest.mark.parametrize("pause", [2, 5])
def test_ntp_with_a_single_sample_earns_at_most_half(pause, tmp_path):
    pauses = ".offset\n            self.pause({})"
    edits = {"< SAMPLES": "< 1", pauses.format("INTERVAL"): pauses.format(pause)}
    assert sum(points_of("Ntp", 3, edited(3, tmp_path, edits))) <= 2.5


BREAKS_TIES_BY_SENDER = """\
class ISISMulticast(ISISWithTies):
    def agree(self, message_id, order):
        self._a_seq = max(self._a_seq, order)
        self._order[message_id] = order
        self._agreed.add(message_id)
        self._hb_q = dict(sorted(self._hb_q.items(), key=lambda item: item[0][0]))
        self.try_deliver()

class Unused("""


@pytest.mark.very_slow
def test_isis_that_forgets_ties_within_one_sender_loses_one_case(tmp_path):
    folder = edited(5, tmp_path, {"class ISISMulticast(": BREAKS_TIES_BY_SENDER})
    assert points_of("ISISMulticast", 5, folder) == [0, 2]


def test_an_original_isis_is_not_said_to_have_one_order_just_for_delivering(tmp_path):
    grading = judging(5, edited(5, tmp_path, {}), seeds=1, evidence=False, rests_on="original")
    verdict = grading.grade(grading.cases["isis_delivers_everything_once"])
    assert "order" not in verdict.case.sentence


@pytest.mark.parametrize("algorithm", ["FifoOverlapMulticast", "ISISMulticast"])
def test_a_provided_multicast_earns_nothing(algorithm, tmp_path):
    template = (EXERCISES / "exercise5.py").read_text(encoding="utf-8")
    (tmp_path / "exercise5.py").write_text(re.sub(r" +todo\(.*\n", "", template), encoding="utf-8")
    assert points_of(algorithm, 5, tmp_path) == [0, 0]


@pytest.mark.very_slow
def test_a_sequencer_whose_long_queue_gets_stuck_loses_one_case(tmp_path):
    loop = "while (sender, self._next[sender]) in self._early"
    edits = {loop: f"{loop} and self._next[sender] - message_id[1] in (0, 1)"}
    assert points_of("FifoTOSEQMulticast", 5, edited(5, tmp_path, edits)) == [0, 3, 2]


OVERLAP = "    def stamp(self, group: str)"
RELEASES_TWO = """\
    def try_deliver(self):
        self.tries = 0
        super().try_deliver()

    def next_message(self):
        self.tries += 1
        return super().next_message() if self.tries <= 2 else None

"""
DROPS_LATE_PAYLOADS = """\
    def try_deliver(self):
        sender, _, stamp, content = self._hb_q.pop()
        if sum(stamp.values()) > self._delivered[sender]:
            self._delivered[sender] = sum(stamp.values())
            self._application.deliver(content)

"""


@pytest.mark.parametrize(
    ("methods", "expected"),
    [(RELEASES_TWO, [0, 2]), (DROPS_LATE_PAYLOADS, [0, 0])],
    ids=["held back", "dropped"],
)
def test_order_between_groups_counts_unless_payloads_are_dropped(methods, expected, tmp_path):
    folder = edited(5, tmp_path, {OVERLAP: methods + OVERLAP})
    assert points_of("FifoOverlapMulticast", 5, folder) == expected


@pytest.mark.very_slow
def test_paxos_whose_proposers_start_in_turn_earns_all_points(tmp_path):
    edits = {"self._rounds_left = 0\n": "self._rounds_left = 20 * network.index\n"}
    assert points_of("PAXOS", 6, edited(6, tmp_path, edits)) == [1, 2, 2, 2, 1, 1]


def test_a_single_king_earns_at_most_half(tmp_path):
    assert sum(points_of("King", 6, mutant(6, "always_the_same_king", tmp_path))) <= 3.5
