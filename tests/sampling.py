"""Markers that leave a test, or most of its cases, to a later stage of the check.

The samples are fixed, so a stage runs the same cases every time. `.ci/run` selects the tests of
each stage by the markers that are added here.
"""

from collections import Counter

import pytest


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    """Mark what the quick tests leave out as slow, and what CI leaves out as exhaustive."""
    quick_items = [item for item in items if not item.get_closest_marker("slow")]
    for item in quick_items:
        if item.get_closest_marker("content") and not item.get_closest_marker("sampled"):
            item.add_marker(pytest.mark.slow)
    for item in find_unsampled_cases(quick_items, "sampled"):
        item.add_marker(pytest.mark.slow)
    for item in find_unsampled_cases(items, "sampled_in_ci"):
        item.add_marker(pytest.mark.exhaustive)


def find_unsampled_cases(items, marker_name):
    """Yield all but every n-th case of each test that is marked with `marker_name(every=n)`."""
    case_counts = Counter()
    for item in items:
        marker = item.get_closest_marker(marker_name)
        if marker:
            if case_counts[item.function] % marker.kwargs["every"] != 0:
                yield item
            case_counts[item.function] += 1
