"""Markers that leave a test, or most of its cases, to a later stage of the check.

The samples are fixed, so a stage runs the same cases every time. `.ci/run` selects the tests of
each stage by the markers that are added here.
"""

from collections import Counter

import pytest


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    """Mark what the quick tests leave out as slow, and what CI leaves out as exhaustive."""
    not_slow = [item for item in items if not item.get_closest_marker("slow")]
    for item in not_slow:
        if item.get_closest_marker("content") and not item.get_closest_marker("sampled"):
            item.add_marker(pytest.mark.slow)
    for item in outside_the_sample(not_slow, "sampled"):
        item.add_marker(pytest.mark.slow)
    for item in outside_the_sample(items, "sampled_in_ci"):
        item.add_marker(pytest.mark.exhaustive)


def outside_the_sample(items, marker_name):
    """Of each test with the marker `marker_name(every=n)`, yield all but every n-th case."""
    seen = Counter()
    for item in items:
        marker = item.get_closest_marker(marker_name)
        if marker:
            if seen[item.function] % marker.kwargs["every"]:
                yield item
            seen[item.function] += 1
