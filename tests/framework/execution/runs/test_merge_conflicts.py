"""A file with an unresolved merge conflict is said to have one."""

import pytest

from tests.framework.command_line import command, refusal

CONFLICT = "<<<<<<< HEAD\nLIMIT = 1\n=======\nLIMIT = 2\n>>>>>>> 3f2a9c1\n"
DEVICE = """\
from emulators.api.students import Device


class Gossip(Device):
    def run(self):
        pass
"""


def write(folder, source):
    (folder / "exercise1.py").write_text(source)
    return ("--lecture", 1, "--algorithm", "Gossip", "--exercises", folder)


@pytest.mark.parametrize("name", ["run", "explore", "stress", "sweep", "grade"])
def test_conflict_is_named_by_each_command(tmp_path, name):
    _, out, err = command(name, *write(tmp_path, DEVICE + CONFLICT))
    assert "unresolved merge conflict" in " ".join((out + err).split())


def test_conflict_in_an_imported_file_names_that_file(tmp_path):
    (tmp_path / "limits.py").write_text(CONFLICT)
    _, _, err = command(*write(tmp_path, f"import limits\n{DEVICE}"))
    assert "limits.py, line 1: syntax error: unresolved merge conflict" in err


@pytest.mark.parametrize("marker", ["=======", ">>>>>>> theirs"])
def test_leftover_marker_is_a_conflict(tmp_path, marker):
    assert "line 7: syntax error: unresolved merge" in refusal(
        *write(tmp_path, f"{DEVICE}{marker}\n")
    )


def test_underlined_heading_is_no_conflict(tmp_path):
    source = f'"""\nHeading\n=======\n"""\n{DEVICE}if True\n'
    assert "merge" not in refusal(*write(tmp_path, source)).replace(str(tmp_path), "")
