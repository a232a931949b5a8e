"""Undo takes back the last thing done, whatever it was, and Redo restores it."""

import pytest

from tests.framework.ui.window.window_helpers import Heard, settled, without_durations
from tests.framework.views.visualization.sentence_facts import list_numbers


def do(session, name, *arguments):
    session.request(name, *arguments)
    settled(session)


def bookmark(session, text):
    do(session, "put_bookmark", session.snapshot.bookmarks.current, text, "")


def state_of(session):
    """Return all that Undo and Redo have to restore."""
    snapshot = session.snapshot
    events = [(row.kind, row.device, row.message) for row in session.events]
    output = without_durations(snapshot.output)
    return snapshot.position, snapshot.seed, events, snapshot.captions, output


EDITS = (
    lambda session: do(session, "act_as_typed", "isolate 1"),
    lambda session: bookmark(session, "Who hears it?"),
    lambda session: do(session, "act_as_typed", "heal"),
    lambda session: bookmark(session, "Everybody"),
    lambda session: bookmark(session, "Nobody"),
    lambda session: do(session, "remove_bookmark", session.snapshot.bookmarks.current),
    lambda session: do(session, "act", "crash", 2),
    lambda session: do(session, "restart", True),
)


@pytest.mark.slow
def test_everything_is_undone_in_order_and_redone_exactly(begin):
    session = begin()
    before = []
    after = []
    do(session, "go_to", 4)
    for edit in EDITS:
        before.append(state_of(session))
        edit(session)
        after.append(state_of(session))
    for expected in reversed(before):
        do(session, "undo")
        assert state_of(session) == expected
    assert session.undo_text == ""
    for expected in after:
        do(session, "redo")
        assert state_of(session) == expected
    assert session.redo_text == ""


def test_undo_after_a_bookmark_leaves_the_action_before_it(begin, snapshot):
    session = begin()
    for line in ("isolate 1", "heal"):
        do(session, "act_as_typed", line)
    undo_heal = session.undo_text
    do(session, "go_to", 5)
    bookmark(session, "Healed")
    do(session, "undo")
    assert (session.snapshot.position, session.snapshot.captions) == (5, ())
    assert session.undo_text == undo_heal
    assert (session.undo_text, session.redo_text) == snapshot


@pytest.mark.slow
def test_redo_returns_to_the_end_with_its_output(begin):
    session = begin()
    do(session, "go_to", 2)
    do(session, "act", "drop", 1)
    do(session, "finish")
    end = state_of(session)
    do(session, "undo")
    assert session.snapshot.position == 2
    do(session, "redo")
    assert state_of(session) == end


@pytest.mark.parametrize("edit", EDITS[:2], ids=["action", "bookmark"])
def test_a_new_edit_clears_redo(begin, edit):
    session = begin()
    do(session, "act", "crash", 2)
    do(session, "undo")
    edit(session)
    problems = Heard(session.failed)
    do(session, "redo")
    assert (session.redo_text, len(problems.values)) == ("", 1)


def test_a_refused_action_keeps_redo(begin):
    session = begin()
    do(session, "act", "crash", 2)
    do(session, "undo")
    redo_crash = session.redo_text
    do(session, "act_as_typed", "heal")
    assert (session.undo_text, session.redo_text) == ("", redo_crash)
    assert list_numbers(redo_crash) == [2]


@pytest.mark.slow
def test_a_run_that_is_saved_after_undo_and_redo_opens_as_it_was(begin, tmp_path):
    session = begin()
    path = str(tmp_path / "run.jsonl")
    do(session, "go_to", 4)
    undo_texts = []
    for edit in (*EDITS[:2], EDITS[6]):
        edit(session)
        undo_texts.append(session.undo_text)
    for name in ("undo", "undo", "undo", "redo", "redo"):
        do(session, name)
    saved = state_of(session)
    do(session, "save", path)
    do(session, "open", path)
    do(session, "go_to", 4)
    assert state_of(session) == saved
    assert (session.undo_text, session.redo_text) == (undo_texts[0], "")
