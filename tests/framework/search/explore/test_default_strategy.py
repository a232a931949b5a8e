"""The usual way to search: a breadth-first search and random runs take turns."""

from unittest.mock import Mock

import pytest

from emulators.search.explore import system_builder
from emulators.search.explore.answer import BOUNDED, HOLDS, VIOLATED
from emulators.search.explore.monitors.property_caller import Doubt
from emulators.search.explore.monitors.property_monitors import PropertyMonitors
from emulators.search.explore.search import default_search as turns
from tests.framework.search.explore.programs import mutant
from tests.framework.search.explore.search_helpers import ONCE, ask


@pytest.fixture
def early(monkeypatch):
    """Let walks begin soon."""
    monkeypatch.setattr(turns, "FIRST_SEARCH_STATES", 20)
    monkeypatch.setattr(turns, "SHORTENING_STATES", 20)


@pytest.mark.slow
def test_a_walk_finds_what_is_deep_and_the_same_seed_the_same_short_run(early, tmp_path):
    folder = mutant(tmp_path, 4, "answers_while_inside")
    first, again = (ask("RicartAgrawala", 2, exercises=folder) for _ in range(2))
    assert (first.verdict, first.strategy) == (VIOLATED, "bfs and walks")
    assert first.counterexample.message_event_count <= 20
    assert first.counterexample.schedule == again.counterexample.schedule


@pytest.mark.slow
def test_after_the_walks_the_search_goes_on_to_the_end_or_the_bound(early, monkeypatch):
    monkeypatch.setattr(turns, "RANDOM_MOVES", 500)
    answer = ask("SuzukiKasami", bounds=ONCE)
    assert answer.verdict == HOLDS
    assert answer.walks > 0
    answer = ask("SuzukiKasami", bounds=ONCE, states=150)
    assert answer.verdict == BOUNDED
    assert answer.states < 300


@pytest.fixture
def short_turns(early, monkeypatch):
    """Let the search continue after a single random run."""
    monkeypatch.setattr(turns, "FIRST_RANDOM_MOVES", 1)


@pytest.mark.slow
@pytest.mark.parametrize("states", [None, 150])
def test_a_search_in_turns_visits_each_state_once_like_a_single_search(short_turns, states):
    in_turns = ask("SuzukiKasami", bounds=ONCE, states=states, moves=500)
    at_once = ask("SuzukiKasami", bounds=ONCE, states=states, strategy="bfs")
    assert in_turns.walks > 0
    assert (in_turns.verdict, in_turns.because) == (at_once.verdict, at_once.because)
    assert (in_turns.states, in_turns.moves) == (at_once.states, at_once.moves)


@pytest.mark.slow
def test_a_later_turn_continues_without_loading_the_program_again(short_turns, monkeypatch):
    load_program = Mock(wraps=system_builder._load_program)
    monkeypatch.setattr(system_builder, "_load_program", load_program)
    assert ask("SuzukiKasami", bounds=ONCE, states=100, moves=1).states >= 100
    assert load_program.call_count == 1


@pytest.mark.slow
def test_a_proof_ends_the_random_runs_unless_a_property_is_in_doubt(short_turns, monkeypatch):
    proof = ask("SuzukiKasami", bounds=ONCE, moves=4_000)
    doubt = Doubt("mutual_exclusion", "reads the time", sentence="it reads the time")
    monkeypatch.setattr(PropertyMonitors, "doubts", lambda self: [doubt])
    in_doubt = ask("SuzukiKasami", bounds=ONCE, moves=4_000)
    assert proof.verdict == HOLDS
    assert 0 < proof.walks < in_doubt.walks


@pytest.mark.slow
def test_an_incomplete_search_gets_the_same_random_runs_with_turns_or_without(short_turns):
    in_turns = ask("SuzukiKasami", states=150, moves=2_000)
    at_once = ask("SuzukiKasami", states=turns.FIRST_SEARCH_STATES, moves=2_000)
    assert in_turns.walks == at_once.walks


def test_the_first_interrupt_ends_the_walks_and_gives_what_is_known(early, monkeypatch):
    def interrupt(*_):
        raise KeyboardInterrupt

    monkeypatch.setattr(turns.RandomPolicy, "choose_action", interrupt)
    answer = ask("SuzukiKasami", bounds=ONCE)
    assert (answer.verdict, answer.interrupted) == (BOUNDED, True)
    assert answer.states < 100
