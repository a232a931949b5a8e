"""A plugin that saves time by keeping the garbage collector from rescanning long-lived objects."""

import gc

import pytest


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
    gc.collect()
    gc.freeze()
