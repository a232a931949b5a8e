"""An instructor who improvises meets no error, no refusal of an enabled item, and no hang."""

import sys
import traceback
from contextlib import suppress

import pytest

from docs.tools.scene_page import read_scenes
from docs.tools.scene_player import SceneError, use_window
from tests.framework.command_line import ROOT
from tests.framework.fresh_seed import IS_FRESH, SEED
from tests.framework.ui.window.monkey import Monkey

LIVE_COMMANDS = {str(scene.lecture): scene.arguments for scene in read_scenes()}
# The scene of lecture 20 has no clients, which may return before their last answer arrives.
LIVE_COMMANDS["Dynamo"] = [*LIVE_COMMANDS["20"], "--algorithm", "Dynamo", "--devices", "7"]
if IS_FRESH:
    MOVES = {"live": 520, "automatic": 360, "watch": 80}
    RUNS = [(lecture, mode) for lecture in LIVE_COMMANDS for mode in MOVES]
    RUNS.remove(("Dynamo", "watch"))
else:
    MOVES = {"live": 120, "automatic": 120, "watch": 60}
    RUNS = [("0", "automatic"), ("4", "automatic"), ("13", "live"), ("18", "watch")]
    RUNS.append(pytest.param("Dynamo", "live", marks=pytest.mark.very_slow))


@pytest.mark.slow
@pytest.mark.random
@pytest.mark.timeout(1800)  # Each move has a limit of its own.
@pytest.mark.parametrize(("lecture", "mode"), RUNS)
def test_random_moves_find_nothing(lecture, mode, monkeypatch, tmp_path):
    monkeypatch.chdir(ROOT)
    arguments = list(LIVE_COMMANDS[lecture])
    if lecture == "9":  # its reducers write files, and so do those of tests that run meanwhile
        arguments += ["--set", f"RESULTS_FOLDER={tmp_path}"]
    if mode == "automatic":
        arguments.remove("--live")
    elif mode == "watch":
        arguments = ["watch", "--lecture", lecture]

    reports = []

    def play(window):
        monkey = Monkey(window, f"{SEED} {lecture} {mode}", is_timed=IS_FRESH)

        def report_exception(kind, error, trace):
            monkey.report(repr(error), "".join(traceback.format_exception(error)))

        monkeypatch.setattr(sys, "excepthook", report_exception)
        try:
            monkey.play(MOVES[mode])
        finally:
            print(*monkey.moves, sep="\n", file=sys.stderr)
        reports.append("\n".join(f"{kind}: {text}" for kind, text in monkey.findings.items()))

    with suppress(SceneError):  # The monkey's faults may well make the run fail.
        use_window([*arguments, "--gui"], play)
    (report,) = reports
    assert not report, report
