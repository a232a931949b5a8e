"""The command `setup`, with a stand-in for the installer so that it needs no network."""

import sys

from emulators.bootstrap import dependencies
from tests.framework.command_line import command


def test_setup_installs_the_packages_of_all_commands_and_says_for_which_python(monkeypatch):
    installed = []
    monkeypatch.setattr(dependencies, "install_group", lambda group, _: installed.append(group))
    monkeypatch.setattr(sys, "meta_path", list(sys.meta_path))  # the command adds an import hook
    answer = command("setup")
    assert (answer.status, installed) == (0, ["all"])
    assert f"installed for {sys.executable}" in answer.out
