"""A plugin that keeps the garbage collector from going through what earlier tests have left."""

import gc

import pytest


@pytest.hookimpl(wrapper=True)
def pytest_collection():
    """Look for no garbage while the tests are imported and listed, since nearly all of it stays."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.enable()


def pytest_runtest_setup():
    """Collect the garbage of the test before, and exempt what remains from later collections."""
    gc.collect()
    gc.freeze()
