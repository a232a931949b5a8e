"""These tests need the same tools as the framework's other tests."""

from tests.required_tools import require_tools


def pytest_configure(config):
    require_tools(config)
