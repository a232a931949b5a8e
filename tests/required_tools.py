"""Says what to install if pytest is started on the framework's tests without their tools."""

import pytest

from emulators.bootstrap.virtualenv import missing_for_tests


def require_tools() -> None:
    """Stop pytest with one sentence if a tool is missing. Call it in `pytest_configure`."""
    if missing := missing_for_tests():
        raise pytest.UsageError(
            f"the framework's tests lack packages, such as {missing[0]}: type `python3 tests`, "
            "which installs them, or install requirements.txt and tests/requirements.txt yourself"
        )
