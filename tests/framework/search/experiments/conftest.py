import pytest

from tests.framework.search.experiments.programs import SOURCE


@pytest.fixture
def program(tmp_path):
    """A function that returns the options for a class of the known programs."""
    file = tmp_path / "known.py"
    file.write_text(SOURCE, encoding="utf-8")
    return lambda name: ("--file", file, "--algorithm", name)
