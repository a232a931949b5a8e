"""The usual way to search: breadth first, walks, breadth first."""

import pytest

from emulators.explore.answer import BOUNDED, HOLDS, VIOLATED
from emulators.explore.search import default_search as turns
from tests.framework.explore.asking import ONCE, ask
from tests.framework.explore.programs import mutant


@pytest.fixture
def early(monkeypatch):
    """Let walks begin soon."""
    monkeypatch.setattr(turns, "FIRST_SEARCH_STATES", 20)
    monkeypatch.setattr(turns, "SHORTENING_STATES", 20)


@pytest.mark.slow
def test_a_walk_finds_what_is_deep_and_the_same_seed_the_same_short_run(early, tmp_path):
    folder = mutant(tmp_path, 4, "answers_while_inside")
    one, again = (ask("RicartAgrawala", 2, exercises=folder) for _ in range(2))
    assert (one.verdict, one.strategy) == (VIOLATED, "bfs and walks")
    assert one.counterexample.message_event_count <= 20
    assert one.counterexample.schedule == again.counterexample.schedule


@pytest.mark.slow
def test_after_the_walks_the_search_goes_on_to_the_end_or_the_bound(early, monkeypatch):
    monkeypatch.setattr(turns, "RANDOM_MOVES", 500)
    answer = ask("SuzukiKasami", bounds=ONCE)
    assert answer.verdict == HOLDS
    assert answer.walks > 0
    answer = ask("SuzukiKasami", bounds=ONCE, states=150)
    assert answer.verdict == BOUNDED
    assert answer.states < 300


def test_the_first_interrupt_ends_the_walks_and_gives_what_is_known(early, monkeypatch):
    def interrupt(*_):
        raise KeyboardInterrupt

    monkeypatch.setattr(turns.RandomPolicy, "choose_action", interrupt)
    answer = ask("SuzukiKasami", bounds=ONCE)
    assert (answer.verdict, answer.interrupted) == (BOUNDED, True)
    assert answer.states < 100
