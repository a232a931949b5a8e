"""These tests need the same tools as the framework's other tests."""

from tests.required_tools import require_tools


def pytest_configure():
    require_tools()
