"""Says what to install if pytest is started on the framework's tests without their tools."""

from importlib.util import find_spec

import pytest

from emulators.support.bootstrap.virtualenv import missing_for_tests

BASIC_TOOLS = ("hypothesis", "pytest_timeout")
"""Tests in almost every folder use these. Any other tool concerns only some of the tests."""


def require_tools(config: pytest.Config) -> None:
    """Stop pytest with one sentence if a basic tool is missing. Call it in `pytest_configure`."""
    for module in BASIC_TOOLS:
        if find_spec(module) is None:
            raise pytest.UsageError(_advise(module))
    if not config.pluginmanager.has_plugin(__name__):
        config.pluginmanager.register(_AdviceAfterFailure(), __name__)


class _AdviceAfterFailure:
    """Names a missing tool below the failures, which it may have caused."""

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_terminal_summary(self, terminalreporter):
        yield
        has_failures = "failed" in terminalreporter.stats or "error" in terminalreporter.stats
        if has_failures and (missing := missing_for_tests()):
            terminalreporter.line(f"Note: {_advise(missing[0])}")


def _advise(package: str) -> str:
    return (
        f"the framework's tests lack packages, such as {package}: type `python3 tests`, "
        "which installs them, or install requirements.txt and tests/requirements.txt yourself"
    )
