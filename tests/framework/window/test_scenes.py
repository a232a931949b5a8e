"""Four scenes of a lecture, played with mouse and keys. Each replays from its file."""

import pytest
from PyQt6.QtCore import Qt

from emulators.runs.run import RunConfig
from tests.framework.window.acting import choose, draw, heal, loop_around, splits
from tests.framework.window.walking import SOLUTIONS, press, settled, started, window

pytestmark = pytest.mark.slow


@pytest.fixture
def live(tmp_path):
    """Open a live run. After the test it is ended, saved, and opened again."""
    made = []

    def live(lecture, algorithm, devices, **options):
        options |= {"seed": 1, "exercises": SOLUTIONS}
        made.append(window(RunConfig(lecture, algorithm, "stepping", devices, **options)))
        press(made[0], Qt.Key.Key_V)
        return made[0]

    yield live
    shown, path = made[0], tmp_path / "scene.jsonl"
    press(shown, Qt.Key.Key_Return)
    shown.session.request("save", str(path))
    settled(shown.session)
    again = started(shown.session.config, path)
    runs = [
        [(event.kind, event.time, event.text) for event in session.events]
        for session in (shown.session, again)
    ]
    assert (shown.session.close(), again.close()) == (True, True)
    assert shown.headline.text == "Finished"
    assert runs[0] == runs[1]


def let_pass(shown, seconds):
    """Let time pass, as Play does, but at once."""
    session = shown.session
    session.request("run_until", f"time {session.snapshot.step.time / 1e6 + seconds:.3f}")
    settled(session)


def marks(shown, name):
    found = (mark for view in shown.session.snapshot.devices for mark in view.marks)
    return [
        mark.text or " ".join(cell.text for cell in mark.cells)
        for mark in found
        if mark.name == name
    ]


def test_a_stale_leader_takes_a_request_and_loses_it_after_healing(live):
    shown = live(18, "Replication", 6, synchronous=False)
    let_pass(shown, 0.7)
    assert marks(shown, "role").index("leader") == 0
    (x, above), (_, below) = shown.network.picture.centers[1:3]
    draw(shown, (x - 4, (above + below) / 2), (x + 10, (above + below) / 2))
    assert splits(shown) == (((0, 1), (2, 3, 4, 5)),)
    choose(shown, 0, "Submit X")
    let_pass(shown, 2)
    choose(shown, marks(shown, "role").index("leader", 2), "Submit Y")
    let_pass(shown, 0.3)
    assert marks(shown, "log") == [*"XXYYY"]
    heal(shown)
    let_pass(shown, 1)
    assert marks(shown, "log") == [*"YYYYY"]


def test_two_phase_commit_blocks_and_recovers(live):
    shown = live(19, "TwoPhaseCommit", 4)
    choose(shown, 0, "Begin the transaction")
    for _ in range(9):
        press(shown, Qt.Key.Key_Space)
    choose(shown, 0, "Crash")
    press(shown, Qt.Key.Key_Return)
    assert shown.headline.text.startswith("Blocked")
    assert marks(shown, "role") == ["uncertain"] * 3
    choose(shown, 0, "Restart")
    assert shown.session.snapshot.is_live
    let_pass(shown, 3)
    assert marks(shown, "role") == ["aborted"] * 3


def test_suzuki_kasami_serves_requests_in_the_order_that_is_called_out(live):
    shown = live(4, "SuzukiKasami", 5)
    for index in (3, 1, 4, 2):
        choose(shown, index, "Enter the critical section")
        let_pass(shown, 2)
    assert [event.device for event in shown.session.events if event.kind == "enter"] == [3, 1, 4, 2]


def test_an_add_wins_over_a_remove_on_the_other_side_of_a_partition(live):
    shown = live(20, "SharedSet", 3)
    choose(shown, 0, "Add tea")
    let_pass(shown, 3)
    draw(shown, *loop_around(shown, 0))
    choose(shown, 1, "Remove tea")
    choose(shown, 0, "Add tea")
    let_pass(shown, 3)
    assert ["tea" in value for value in marks(shown, "value")] == [True, False, False]
    heal(shown)
    let_pass(shown, 3)
    assert all("tea" in value for value in marks(shown, "value"))
