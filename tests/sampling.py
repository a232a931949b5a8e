"""A plugin for the marker `sampled`, which keeps some cases of a table among the quick tests."""

from collections import Counter

import pytest


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    case_counts = Counter()
    for item in items:
        if sampled := item.get_closest_marker("sampled"):
            if case_counts[item.function] % sampled.kwargs["every"] != 0:
                item.add_marker(sampled.kwargs.get("rest", "slow"))
            case_counts[item.function] += 1
