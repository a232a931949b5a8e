"""What the programs of the course hold, and what they need for it. Mistakes: test_planted.py."""

import pytest

from emulators.engine.scenarios.schedule_options import Bounds
from emulators.search.explore.answer import HOLDS, VIOLATED
from tests.framework.search.explore.programs import SOLUTIONS, extended, paxos, talkers, template
from tests.framework.search.explore.search_helpers import CRASH, ask

ENDS = ("termination",)
TWO_VALUES = {"NUMBER_OF_VALUES": 2}


@pytest.mark.sampled(every=7)
@pytest.mark.parametrize(
    ("algorithm", "devices", "asked"),
    [
        ("RicartAgrawala", 2, {"bounds": Bounds(2)}),
        ("Centralised", 3, {"bounds": Bounds(2)}),
        ("TokenRing", 3, {"bounds": Bounds(2)}),
        ("ChangRoberts", 5, {"checks": ENDS}),
        ("Bully", 3, {"checks": ENDS}),
        # a search knows no time: to wait for longer is no different
        ("Bully", 4, {"checks": ENDS, "settings": {"ANSWER_ROUNDS": 1}}),
        ("Bully", 5, {"checks": (*ENDS, "one_leader", "largest_leads"), "kind": "sync"}),
        pytest.param(
            *("Maekawa", 4, {"bounds": Bounds(1), "checks": ("mutual_exclusion",)}),
            marks=pytest.mark.slow,
        ),
    ],
    ids=str,
)
def test_what_is_right_holds_in_every_schedule(algorithm, devices, asked):
    answer = ask(algorithm, devices, strategy="bfs", **asked)
    assert (answer.verdict, answer.because) == (HOLDS, [])


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("algorithm", "devices", "lecture", "write", "asked"),
    [
        ("OneShot", 5, 6, paxos, {"checks": ("agreement",), "faults": CRASH}),
        ("TalkingTOSEQ", 3, 5, talkers, {"checks": ("total_order", "fifo"), "fifo": True}),
        (
            *("OnceSanders", 3, 16, lambda folder: extended(folder, 16, "sanders_once.py")),
            {"checks": ("mutual_exclusion", "deadlock"), "settings": {"STAMPS": 2}},
        ),
    ],
    ids=["Paxos with a crash", "one order of three contents", "a coterie grants every request"],
)
def test_what_is_right_and_large_holds(tmp_path, algorithm, devices, lecture, write, asked):
    answer = ask(algorithm, devices, lecture, write(tmp_path), strategy="bfs", **asked)
    assert answer.verdict == HOLDS


@pytest.mark.very_slow
def test_requests_out_of_order_are_found_where_grants_carry_no_number(tmp_path):
    sent = "StampedMessage(self.index, destination, Type.GRANT, self._time)"
    folder = template(tmp_path, 4, (sent, sent.replace("self._time", "0")))
    asked = {"checks": ("entry_order",), "strategy": "random", "seconds": 60}
    answer = ask("RicartAgrawala", exercises=folder, **asked)
    assert answer.counterexample.violation.property == "entry_order"


@pytest.mark.very_slow
@pytest.mark.parametrize(("fifo", "verdict"), [(True, HOLDS), (False, VIOLATED)])
def test_a_snapshot_of_three_nodes_needs_fifo_channels(tmp_path, fifo, verdict):
    folder = extended(tmp_path, 13, "three_nodes.py", home=SOLUTIONS)
    asked = {"checks": ("consistent_cut",), "strategy": "bfs"}
    assert ask("Handing", 3, 13, folder, {"FIFO": fifo}, **asked).verdict == verdict


@pytest.mark.very_slow
def test_four_devices_of_which_one_lies_are_too_few_for_a_king():
    asked = {"kind": "sync", "byzantine": (3,), "checks": ("agreement", "byzantine_integrity")}
    violation = ask("King", 4, 6, SOLUTIONS, TWO_VALUES, **asked).counterexample.violation
    assert violation.property == "agreement"
    assert "device 3" not in violation.reason
