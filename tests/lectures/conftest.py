"""Makes the suites of the lectures tests of pytest. What they judge is in emulators/grading."""

from emulators.grading.pytest_plugin import *  # noqa: F403
