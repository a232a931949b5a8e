"""A minimizer tells its passes what has become of their variants."""

from typing import NamedTuple

from emulators.search.explore.counterexample.delta_debugging import Minimizer, drop_items, minimize


class Item(NamedTuple):
    device: int


ITEMS = [Item(device) for device in range(8)]
FIRST = ((len(ITEMS),), ITEMS)


def replay(variant):
    """Fail as long as the item of device 5 is there."""
    return ((len(variant),), variant) if Item(5) in variant else None


def test_shrinks_to_is_true_only_for_a_shorter_failing_run():
    minimizer = Minimizer(FIRST, replay, max_trials=9, may_continue=lambda: True)
    assert not minimizer.shrinks_to(ITEMS[:5])
    assert not minimizer.shrinks_to(ITEMS[::-1])
    assert minimizer.shrinks_to(ITEMS[:6])


def test_minimize_keeps_the_first_item_and_what_fails():
    assert minimize(FIRST, replay, [drop_items], max_trials=99) == [Item(0), Item(5)]


def test_minimize_stops_after_its_trials():
    assert minimize(FIRST, replay, [drop_items], max_trials=2) == [Item(0), *ITEMS[3:]]
