"""The command `setup`, with a stand-in for the installer so that it needs no network."""

import sys

import pytest

from emulators.support.bootstrap import dependencies
from tests.framework.command_line import command


@pytest.mark.parametrize(("line", "group"), [("setup", "all"), ("setup grading", "grading")])
def test_setup_installs_a_group_of_packages_and_says_for_which_python(line, group, monkeypatch):
    installed = []
    monkeypatch.setattr(dependencies, "install_group", lambda group, _: installed.append(group))
    monkeypatch.setattr(sys, "meta_path", list(sys.meta_path))  # the command adds an import hook
    answer = command(*line.split())
    assert (answer.status, installed) == (0, [group])
    assert f"installed for {sys.executable}" in answer.out
