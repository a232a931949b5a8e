"""The marker `sampled`: the quick suite runs a test with some of its parameters, not with all."""

from collections import Counter

import pytest


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    """Of a test marked `sampled(every=n)`, leave all but every n-th case to the slow tests."""
    seen = Counter()
    for item in items:
        marker = item.get_closest_marker("sampled")
        if marker and not item.get_closest_marker("slow"):
            if seen[item.function] % marker.kwargs["every"]:
                item.add_marker(pytest.mark.slow)
            seen[item.function] += 1
