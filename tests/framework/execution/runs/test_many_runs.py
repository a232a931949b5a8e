"""What is known of a program's files is kept for many runs, and no longer."""

import pytest

from emulators.execution.runs.config import RunConfig, exercise_file
from emulators.execution.runs.many_runs import optimized_for_many_runs
from emulators.support.base.usage_error import UsageError


def test_a_file_is_looked_for_once_in_many_runs_and_anew_after_them(tmp_path):
    config = RunConfig(1, "Gossip", exercises=tmp_path)
    file = tmp_path / "exercise1.py"
    file.touch()
    with optimized_for_many_runs():
        assert exercise_file(config) == file
        file.unlink()
        assert exercise_file(config) == file
    with pytest.raises(UsageError, match="there is no file"):
        exercise_file(config)
