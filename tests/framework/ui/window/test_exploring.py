"""The window asks whether anything can go wrong from a step, and opens the answer as a branch."""

import pytest
from PyQt6.QtCore import Qt
from PyQt6.QtTest import QTest

from emulators.views.visualization.sentences import to_plain_text
from tests.framework.search.explore.race import A_COMES_FIRST, FAILS, HANGS, HARMLESS
from tests.framework.ui.window.window_helpers import Heard, go_to, settled, wait
from tests.framework.views.visualization.sentence_facts import list_numbers

TWO_DEVICES = {"devices": 2, "synchronous": False}
ENDLESS = HARMLESS.replace("range(2)", "range(10**9)").replace(
    "self.heard += self.medium.wait_for_message().text",
    "self.medium.send(Word(1, 1, _)); self.medium.wait_for_message()",
)


def do(session, name, *arguments):
    session.request(name, *arguments)
    settled(session)


@pytest.fixture
def explored(begin):
    """Return a function that searches from step 2 of a program."""

    def explored(source, check=""):
        session = begin(source, **TWO_DEVICES)
        do(session, "go_to", 2)
        do(session, "explore", check)
        return session

    return explored


@pytest.mark.slow
@pytest.mark.parametrize(
    ("source", "check", "title"),
    [(FAILS, "", "error"), (HANGS, "", "deadlock"), (HARMLESS, A_COMES_FIRST, A_COMES_FIRST)],
    ids=["exception", "deadlock", "condition"],
)
def test_a_counterexample_opens_as_a_branch_and_is_explained(opened, source, check, title):
    window = opened(source, **TWO_DEVICES)
    go_to(window, 2)
    window.session.explore(check)
    settled(window.session)
    assert window.session.snapshot.branches[-1].fork_step == 2
    assert window.session.snapshot.step.failure.title == title
    assert window.questions.answer.why.lines
    assert list_numbers(window.banner.text)[0] == 2  # the step from which it has searched


@pytest.mark.slow
def test_a_search_that_finds_nothing_says_so_and_leaves_the_run_alone(opened, snapshot):
    window = opened(FAILS, **TWO_DEVICES)
    go_to(window, 3)
    window.actions_table["explore"].trigger()
    settled(window.session)
    assert window.banner.text.splitlines()[0] == snapshot
    assert (window.session.snapshot.position, len(window.session.snapshot.branches)) == (3, 1)


@pytest.mark.slow
def test_escape_cancels_a_search(opened, snapshot):
    window = opened(ENDLESS, **TWO_DEVICES)
    window.session.explore()
    wait(lambda: window.session.searched_states is not None)
    QTest.keyClick(window, Qt.Key.Key_Escape)
    noted = Heard(window.session.noted)
    settled(window.session)
    assert len(window.session.snapshot.branches) == 1
    assert noted.values == snapshot


def test_the_first_step_of_the_search_is_marked(begin, snapshot):
    session = begin(FAILS, **TWO_DEVICES)
    noted = Heard(session.noted)
    do(session, "go_to", 2)
    do(session, "explore", "")
    assert noted.values[-1].splitlines()[0] == snapshot(name="answer")
    do(session, "go_to", 3)
    assert to_plain_text(session.snapshot.step.above) == snapshot(name="note")
    assert session.snapshot.branches[-1].title == snapshot(name="branch")


@pytest.mark.slow
def test_a_search_is_undone_and_redone(explored):
    session = explored(HANGS)
    do(session, "undo")
    assert (session.snapshot.branch, session.snapshot.position) == (1, 2)
    do(session, "redo")
    assert session.snapshot.step.failure.title == "deadlock"


@pytest.mark.slow
def test_acting_in_the_branch_leaves_its_violation_behind(explored):
    session = explored(HARMLESS, A_COMES_FIRST)
    assert session.snapshot.step.failure is not None
    do(session, "go_to", 3)
    do(session, "act", "crash", 1)
    do(session, "finish")
    assert session.snapshot.step.failure is None


@pytest.mark.slow
def test_the_branch_is_saved_with_its_violation_and_bookmarks(explored, tmp_path):
    session = explored(HARMLESS, A_COMES_FIRST)
    do(session, "put_bookmark", session.snapshot.bookmarks.current, "Too early", "")
    do(session, "save", str(tmp_path / "run.jsonl"))
    other = explored(HARMLESS)
    do(other, "open", str(tmp_path / "run.jsonl"))
    do(other, "turn_page", True)
    assert other.snapshot.caption.text == "Too early"
    assert other.snapshot.step.failure.title == A_COMES_FIRST


@pytest.mark.slow
def test_a_counterexample_is_compared_with_another_order(explored, snapshot):
    session = explored(HANGS)
    noted = Heard(session.noted)
    compared = Heard(session.compared)
    do(session, "avoid_violation")
    assert len(compared.values) == 1
    assert noted.values[-1] == snapshot
