"""Makes the suites of the lectures tests of pytest."""

from emulators.grading.pytest_plugin import *  # noqa: F403
