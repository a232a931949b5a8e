"""Makes the suites of the lectures tests of pytest."""

from emulators.api.suites import register


def pytest_addoption(pluginmanager):
    register(pluginmanager)
