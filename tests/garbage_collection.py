"""A plugin that saves time by keeping the garbage collector from rescanning long-lived objects."""

import gc
import sys

import pytest

MAX_GROWTH = 2
"""The factor by which the heap may grow before the frozen objects are scanned again."""
_live_blocks = 0


@pytest.hookimpl(wrapper=True)
def pytest_collection():
    """Pause the garbage collector while tests are collected, as nearly all new objects survive."""
    global _live_blocks
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.enable()
        _live_blocks = sys.getallocatedblocks()


def pytest_runtest_setup():
    """Collect the previous test's garbage, and exempt what remains from later collections."""
    global _live_blocks
    gc.collect()
    # Caches of students' classes keep whole runs alive for a while. Once frozen, those runs would
    # never be freed, and a full check would take many gigabytes.
    if sys.getallocatedblocks() > MAX_GROWTH * _live_blocks:
        gc.unfreeze()
        gc.collect()
        _live_blocks = sys.getallocatedblocks()
    gc.freeze()
