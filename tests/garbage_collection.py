"""A plugin that saves time by keeping the garbage collector from rescanning long-lived objects."""

import gc
import time

import pytest

THAW_INTERVAL_SECONDS = 180
_last_thaw = time.monotonic()


@pytest.hookimpl(wrapper=True)
def pytest_collection():
    """Pause the garbage collector while tests are collected, as nearly all new objects survive."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.enable()


def pytest_runtest_setup():
    """Collect the previous test's garbage, and exempt what remains from later collections."""
    global _last_thaw
    # Caches of students' classes keep whole runs alive for a while. Once frozen, those runs would
    # never be freed, and a full check would take many gigabytes.
    if time.monotonic() - _last_thaw > THAW_INTERVAL_SECONDS:
        _last_thaw = time.monotonic()
        gc.unfreeze()
    gc.collect()
    gc.freeze()
