"""Entry point for pytest: loads the plugin for suites once pytest meets one without a conftest.py.

It is loaded in every project that has the framework installed, so it adds nothing by itself.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import pytest


def pytest_collectstart(collector: pytest.Collector) -> None:
    """Register the plugin before the suite of a lecture is collected, if nobody has done so."""
    path, plugins = collector.path, collector.config.pluginmanager
    if path.match("tests/lectures/test_lecture*.py"):
        from emulators.grading import pytest_plugin

        hooks = plugins.hook.pytest_pyfunc_call.get_hookimpls()
        if all(hook.function is not pytest_plugin.pytest_pyfunc_call for hook in hooks):
            plugins.register(pytest_plugin)
