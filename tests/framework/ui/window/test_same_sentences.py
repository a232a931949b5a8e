"""One failing run reads the same in pytest, the terminal, the window, the site and a class page.

The program is the solution of two-phase commit, but its coordinator counts a duplicated vote twice.
"""

import html
import json
import re
import shutil

import pytest

from emulators.execution.course.catalog import using_course
from emulators.execution.runs.run import RunConfig
from emulators.ui.website import answer
from emulators.ui.window.main_window import MainWindow
from emulators.ui.window.model.session import Session
from emulators.views.explanation.answer import Why
from emulators.views.visualization.sentences import (
    collect_device_names,
    format_event_row,
    to_plain_text,
)
from tests.framework.command_line import ROOT, command, process, words_of
from tests.framework.ui.website.page import data_of, story
from tests.framework.ui.window.window_helpers import SOLUTIONS, Heard, wait

pytestmark = pytest.mark.slow

CASE = "a_late_message"


@pytest.fixture
def exercises(tmp_path, monkeypatch):
    """The folder with the student's file, in a current folder of its own."""
    monkeypatch.chdir(tmp_path)
    solution = (SOLUTIONS / "exercise19.py").read_text("utf-8")
    program = solution.replace(
        "yes_votes.add(message.source)", "yes_votes.add(len(self.yes_votes))"
    )
    assert program != solution
    # A student hands in a single file, so it cannot import the given algorithm from the template.
    program = re.sub(r"(?m)^from exercises.*", "", program)
    folder = tmp_path / "exercises"
    folder.mkdir()
    (folder / "exercise19.py").write_text(program, "utf-8")
    with using_course(tmp_path):
        yield folder


def in_pytest(exercises):
    suite = ROOT / "tests/lectures/test_lecture19.py"
    options = (f"--exercises={exercises}", f"--grading-out={exercises.parent}", "-k", CASE)
    plugins = {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    arguments = ("-m", "pytest", "-p", "emulators.pytest_entry", suite, *options)
    return process(*arguments, environment=plugins).stdout


def in_window(exercises, recording):
    """Return the headline at the failure with the why pane, and the sentences of the events.

    The last value has the sentences for the duplication of the vote, and for its receipt.
    """
    config = RunConfig(19, "TwoPhaseCommit", "stepping", 3, exercises=exercises)
    session = Session(config, recording)
    problems = Heard(session.failed)
    window = MainWindow(session)
    window.show()
    session.start()
    wait(lambda: problems.values or window.why.steps.toPlainText())
    assert not problems.values
    headline = to_plain_text(session.snapshot.step.failure.sentence)
    explanation = f"{headline} {window.why.steps.toPlainText()}"
    events = " ".join(window.spacetime.describe_event(row.row) for row in session.events)
    votes = [row for row in session.events if (row.source, row.destination) == (1, 0)]
    duplication = next(row for row in votes if row.kind == "duplicate")
    receipt = next(row for row in votes if row.kind == "receive")
    names = collect_device_names(session.snapshot.devices)
    causes = [format_event_row(row, names) for row in (duplication, receipt)]
    window.close()
    assert session.close()
    return explanation, events, causes


def on_site():
    """Return the failure of the case, its explanation, and the sentences of the events."""
    news = []
    answer(json.dumps({"kind": "check", "lecture": 19, "cases": [CASE]}), news.append)
    results = [item["result"] for item in map(json.loads, news) if item.get("name") == CASE]
    result = results[-1]
    why = Why.from_dict(data_of(result)["why"])
    return result["happened"], " ".join(why.text()), " ".join(story(result).words)


def on_class_page(exercises):
    shutil.copytree(exercises, "class/ada")
    command("grade", "--lecture", 19, "--submissions", "class", "--seeds", 1)
    page = exercises.parent / "grades.html"
    without_runs = re.sub(r"<script.*?</script>", "", page.read_text("utf-8"), flags=re.DOTALL)
    return html.unescape(re.sub("<.*?>", "", without_runs))


def test_a_failing_run_has_the_same_sentences_everywhere(exercises, app, snapshot):
    report = in_pytest(exercises)
    (hint,) = re.findall(r"(--replay .*) --gui", report)
    replay = words_of(hint)
    recording = ROOT / replay[replay.index("--replay") + 1]

    window, events_in_window, causes = in_window(exercises, recording)
    happened, site, events_on_site = on_site()
    assert [happened, *causes] == snapshot
    failure = happened[1:].removesuffix(".")  # Some places begin it with a capital.
    reports = {
        "pytest": report,
        "terminal": command("--replay", recording, *replay[2:]).out,
        "window": window,
        "site": f"{happened} {site}",
        "class page": on_class_page(exercises),
    }
    for place, text in reports.items():
        one_line = " ".join(text.split())
        for sentence in (failure, *causes):
            assert sentence in one_line, place
    for sentence in causes:
        assert sentence in events_in_window
        assert sentence in events_on_site
