"""Sources of decisions: drawn from a seed, recorded, and read back."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from emulators.engine.kernel.decisions import Recording, Replayed, Seeded, draw_seed

QUESTIONS = st.lists(
    st.one_of(
        st.tuples(st.just("below"), st.integers(1, 1000)),
        st.tuples(st.just("bits"), st.integers(1, 80)),
        st.tuples(st.just("between"), st.integers(0, 50), st.integers(51, 100)),
        st.just(("random",)),
    )
)


def answers(choices, questions):
    return [
        choices.between(*bounds)() if name == "between" else getattr(choices, name)(*bounds)
        for name, *bounds in questions
    ]


@pytest.mark.slow
@given(st.integers(0, 2**32), QUESTIONS)
def test_a_seed_decides_within_the_bounds_and_what_was_recorded_is_read_back(seed, questions):
    recording = Recording(Seeded(seed))
    given_ = answers(recording, questions)
    assert given_ == recording.taken == answers(Seeded(seed), questions)
    assert answers(Replayed(iter(given_).__next__), questions) == given_
    for answer, (name, *bounds) in zip(given_, questions, strict=True):
        low, high = {"below": (0, *bounds), "bits": (0, 2 ** sum(bounds)), "random": (0, 1)}.get(
            name, bounds
        )
        assert low <= answer < high


def test_every_alternative_is_reached_and_another_seed_decides_otherwise():
    assert set(answers(Seeded(1), [("below", 5)] * 200)) == set(range(5))
    assert set(answers(Seeded(1), [("between", 3, 5)] * 99)) == {3, 4}
    assert answers(Seeded(1), [("between", 3, 3)]) == [3]
    assert answers(Seeded(1), [("bits", 64)]) != answers(Seeded(2), [("bits", 64)])


def test_drawn_seeds_differ_unless_a_variable_fixes_them(monkeypatch):
    monkeypatch.setenv("TEACHING_FRAMEWORK_SEEDS", "any text")
    assert draw_seed() == draw_seed()
    monkeypatch.delenv("TEACHING_FRAMEWORK_SEEDS")
    assert len({draw_seed() for _ in range(4)}) > 1
