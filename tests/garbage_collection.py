"""A plugin that keeps the garbage collector from going through what earlier tests have left."""

import gc


def pytest_runtest_setup():
    """Collect the garbage of the test before, and exempt what remains from later collections."""
    gc.collect()
    gc.freeze()
