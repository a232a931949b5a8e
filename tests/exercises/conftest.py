"""Leaves out what a student has solved. The suites in tests/lectures judge just that."""

from tests.required_tools import require_tools
from tests.untouched import skip_changed

skip_changed()


def pytest_configure(config):
    require_tools(config)
