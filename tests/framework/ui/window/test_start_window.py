"""The application: the start window, and what a command gets back from a window."""

import gc
import re
from pathlib import Path

import pytest
from PyQt6 import sip
from PyQt6.QtCore import QObject, QSettings, Qt, QTimer
from PyQt6.QtGui import QKeyEvent
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QApplication, QTabBar

from emulators.execution.course.catalog import current_course, using_course
from emulators.execution.runs.config import RunConfig
from emulators.support.base.errors import UsageError
from emulators.support.base.outcomes import FINISHED
from emulators.ui.checklists.job import Explanation
from emulators.ui.window.app import play_story, run_start_window, run_stepping
from emulators.ui.window.main_window import MainWindow
from emulators.ui.window.start.markdown_html import strip_markdown
from emulators.ui.window.start.result_card import CardContent, ResultCard
from emulators.ui.window.start.start_window import StartWindow
from emulators.ui.window.widgets.user_settings import open_settings
from emulators.views.explanation.answer import Why, WhyStep
from emulators.views.export.captioned_run import load_captioned_run
from tests.framework.command_line import ROOT, command, course_on_paper
from tests.framework.ui.window.window_helpers import (
    TALK,
    config,
    counts_messages,
    settled,
    wait,
)
from tests.framework.views.visualization.sentence_facts import list_numbers


@pytest.fixture
def start(app):
    made = StartWindow()
    made.show()
    yield made
    made.close()


@pytest.fixture
def own(start, tmp_path):
    """A start window whose lecture 1 is a file of our own."""
    (tmp_path / "exercise1.py").write_text(TALK, encoding="utf-8")
    start.set_folder(str(tmp_path))
    start.lectures.setCurrentRow(1)
    return start


@pytest.mark.slow
def test_lectures_have_titles_and_their_algorithms(start):
    titles = [start.lectures.item(row).text() for row in range(start.lectures.count())]
    assert current_course()[4].title in titles[4]
    start.lectures.setCurrentRow(4)
    names = [start.algorithm.itemText(row) for row in range(start.algorithm.count())]
    assert {"TokenRing", "SuzukiKasami", "Maekawa"} <= set(names)


@pytest.mark.slow
def test_a_lecture_on_paper_can_be_neither_started_nor_watched(app, tmp_path, snapshot):
    with using_course(course_on_paper(tmp_path)):
        start = StartWindow()
        start.show()
        start.lectures.setCurrentRow(start.lectures.count() - 1)
        assert 42 in list_numbers(start.banner.text)
        assert start.banner.text == snapshot
        assert not start.start_button.isEnabled()
        assert not start.watch_button.isVisible()
        start.close()


@pytest.mark.slow
def test_a_lecture_with_a_captioned_run_offers_to_watch_it(start, monkeypatch):
    monkeypatch.setattr("emulators.ui.window.start.run_view.RunView.start", lambda view: None)
    start.lectures.setCurrentRow(1)
    start.watch_button.click()
    assert start.tabs.currentWidget().arguments == ["watch", "--lecture", "1"]


@pytest.mark.slow
def test_the_choice_becomes_a_command_line_and_is_remembered(own, tmp_path):
    own.type.setCurrentIndex(1)
    own.devices.setValue(7)
    own.seed.setText("42")
    own.options.setText("--fifo --latency 0:0.5")
    own.quiet.setChecked(True)
    assert own.build_arguments() == [
        *("--lecture", "1", "--algorithm", "Talker", "--type", "async", "--devices", "7"),
        *("--seed", "42", "--exercises", str(tmp_path), "--quiet"),
        *("--fifo", "--latency", "0:0.5"),
    ]
    own.close()
    again = StartWindow()
    assert again.build_arguments() == own.build_arguments()
    again.close()


@pytest.mark.slow
def test_a_wrong_seed_or_algorithm_is_said(own, snapshot):
    own.seed.setText("often")
    assert own.start() is None
    assert "often" in own.banner.text
    assert own.banner.text == snapshot
    own.form.seed_button.click()
    assert own.build_config().seed is not None
    own.algorithm.addItem("Nothing")
    own.algorithm.setCurrentText("Nothing")
    with pytest.raises(UsageError):
        own.build_config()
    assert own.start() is None
    assert "Nothing" in own.banner.text


@pytest.mark.slow
def test_runs_show_what_they_print_and_how_they_end(own):
    views = [own.start(), own.start()]
    for view in views:
        wait(lambda view=view: view.status is not None, view.ended)
        assert "device 0 is done" in view.output.toPlainText()
        assert counts_messages(view.output.toPlainText(), sent=15)
        assert (view.status, view.tone) == (0, "open")
        assert view.verdict.text.startswith(FINISHED)
    assert all(re.fullmatch(r"Talker async [\d:]{8} ○", own.tabs.tabText(row)) for row in range(2))
    own.tabs.tabBar().tabButton(0, QTabBar.ButtonPosition.RightSide).click()
    assert own.tabs.count() == 1


def test_a_card_has_the_slip_and_the_hint_above_its_steps(start, snapshot):
    explanation = Explanation(why=Why("A slip.", steps=(WhyStep("It begins."),)))
    card = ResultCard(start.theme)
    card.show_content(CardContent("Case", hint="count", explanation=explanation), start.theme)
    slip, hint, step = card.body.toPlainText().splitlines()
    assert (slip, "Count." in hint, step[:3]) == ("A slip.", True, "1. ")
    assert hint == snapshot


@pytest.mark.slow
def test_themes_can_be_changed(app, start):
    start.set_theme("dark")
    app.processEvents()
    assert start.palette().window().color().name() == start.theme.window


# -- what a command gets back


def when_shown(app, kind, act):
    """Do something with the window of a kind as soon as the application runs."""

    def look():
        for shown in app.topLevelWidgets():
            if isinstance(shown, kind) and shown.isVisible():
                if kind is MainWindow:
                    settled(shown.session)
                act(shown)
                if kind is MainWindow:
                    settled(shown.session)
                shown.close()

    QTimer.singleShot(0, look)


def finish(shown):
    shown.session.request("finish")


@pytest.mark.slow
@pytest.mark.parametrize(("edit", "status"), [("self.heard += 1", 0), ("1 / 0", 1)])
def test_stepping_prints_results_and_returns_the_status(app, tmp_path, capsys, edit, status):
    when_shown(app, MainWindow, finish)
    assert run_stepping(config(tmp_path, TALK.replace("self.heard += 1", edit))) == status
    printed = capsys.readouterr()
    if status == 0:
        assert counts_messages(printed.out, sent=15)
    else:
        assert "ZeroDivisionError" in printed.err


@pytest.mark.slow
def test_a_story_plays_until_its_window_is_closed(app, capsys):
    when_shown(app, MainWindow, finish)
    assert play_story(load_captioned_run(current_course()[0])) == 0
    assert capsys.readouterr() == ("", "")


@pytest.mark.slow
def test_a_recorded_run_is_shown_where_it_was(app, tmp_path):
    path = tmp_path / "run.jsonl"
    positions = []

    def save(shown):
        shown.session.request("go_to", 5)
        shown.session.request("save", str(path))

    when_shown(app, MainWindow, save)
    run_stepping(config(tmp_path))
    when_shown(app, MainWindow, lambda shown: positions.append(shown.session.snapshot.position))
    run_stepping(config(tmp_path), path)
    assert positions == [5]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lecture", "algorithm", "status"), [(3, "WallClocks", 1), (1, "Gossip", 0)]
)
def test_stepping_has_status_1_after_a_violation_but_not_for_a_template(
    app, lecture, algorithm, status
):
    when_shown(app, MainWindow, finish)
    assert run_stepping(RunConfig(lecture, algorithm, "stepping", seed=1)) == status


@pytest.mark.slow
def test_a_fault_of_the_window_is_told_in_it_and_the_run_goes_on(
    app, tmp_path, capfd, monkeypatch, snapshot
):
    said = []

    def trouble(shown):
        shown.session.failed.connect(said.append)
        monkeypatch.setattr(shown.footer.timeline, "_show_step_number", lambda value: 1 / 0)
        finish(shown)

    when_shown(app, MainWindow, trouble)
    assert run_stepping(config(tmp_path)) == 0
    assert "ZeroDivisionError" in said[0]
    assert said[0] == snapshot
    assert counts_messages(capfd.readouterr().out, sent=15)


@pytest.mark.slow
def test_nothing_of_a_window_is_left_for_the_end_of_python(app, tmp_path):
    def here():
        made = [qobject for qobject in gc.get_objects() if isinstance(qobject, QObject)]
        return [qobject for qobject in made if not sip.isdeleted(qobject)]

    before = {id(qobject) for qobject in here()}
    when_shown(app, MainWindow, finish)
    run_stepping(config(tmp_path))
    when_shown(app, StartWindow, lambda shown: None)
    assert run_start_window() == 0
    assert [type(qobject) for qobject in here() if id(qobject) not in before] == []


@pytest.mark.slow
@pytest.mark.parametrize("has_solution", [False, True])
@pytest.mark.parametrize("number", list(current_course()))
def test_a_run_works_with_the_defaults_of_every_task(start, number, has_solution):
    course = current_course()
    if has_solution and (solution := course.solution_path(number)).is_file():
        start.set_folder(solution.parent)
    start.lectures.setCurrentRow(list(course).index(number))
    start.seed.setText("1")
    checks = "--check none" if has_solution else ""  # A solution needs more than these limits.
    start.options.setText(f"--quiet --max-messages 100 --max-rounds 20 {checks}")
    defaults = set()
    for index in range(start.tasks.count()):
        start.choose_task(index)
        defaults.add(tuple(start.build_arguments()))
    for arguments in defaults:
        status, _, complaints = command(*arguments)
        assert (status, complaints) == (0, ""), arguments


@pytest.mark.slow
def test_the_algorithm_follows_the_task_as_soon_as_the_file_has_it(start, tmp_path):
    file = tmp_path / "exercise1.py"
    file.write_text(TALK, encoding="utf-8")
    start.set_file(file)
    start.choose_task(1)
    assert start.algorithm.currentText() == "Talker"
    file.write_text(f"{TALK}\nclass RingGossip(Talker): ...\n", encoding="utf-8")
    start.form.refresh_algorithms()
    assert start.algorithm.currentText() == "RingGossip"


@pytest.mark.slow
def test_a_number_of_devices_is_not_taken_along_to_another_lecture(own):
    own.devices.setValue(2)
    own.set_folder(current_course().exercises_folder)
    own.lectures.setCurrentRow(8)
    assert "--devices" not in own.build_arguments()
    assert own.build_config().devices == 6


def test_the_settings_of_the_first_release_are_taken_over_and_newer_ones_stay(
    tmp_path, monkeypatch
):
    monkeypatch.delenv("EMULATORS_SETTINGS")
    QSettings.setPath(QSettings.Format.IniFormat, QSettings.Scope.UserScope, str(tmp_path))
    for file, text in (
        ("distributed-systems/emulators.ini", "theme=dark\nlecture=4\n"),
        ("teaching-distributed-systems/window.ini", "lecture=6\n"),
    ):
        (tmp_path / file).parent.mkdir()
        (tmp_path / file).write_text(f"[General]\n{text}")
    assert (open_settings().value("theme"), open_settings().value("lecture")) == ("dark", "6")


@pytest.mark.slow
def test_an_own_course_has_its_lectures_and_starts_them(app):
    with using_course(Path(__file__).parents[2] / "data" / "own_course"):
        start = StartWindow()
        assert start.lectures.count() == 4
        start.lectures.setCurrentRow(2)
        assert (start.algorithm.currentText(), start.build_config().devices) == ("Greeter", 4)
        view = start.start()
        wait(lambda: view.status is not None, view.ended)
        start.close()
    assert "north has heard" in view.output.toPlainText()


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("field", ["lectures", "algorithm", "devices", "seed"])
def test_enter_in_the_form_starts_one_run(start, field, monkeypatch):
    monkeypatch.setattr("emulators.ui.window.start.run_view.RunView.start", lambda view: None)
    QTest.keyClick(getattr(start, field), Qt.Key.Key_Return)
    assert start.tabs.count() == 1


def test_an_enter_that_is_held_down_starts_no_more_runs(start, app):
    modifiers = Qt.KeyboardModifier.NoModifier
    app.sendEvent(start, QKeyEvent(QKeyEvent.Type.KeyPress, Qt.Key.Key_Return, modifiers, "", True))
    assert start.tabs.count() == 0


@pytest.mark.slow
def test_the_timing_follows_the_algorithm_until_the_user_chooses_one(start):
    def timing_of(lecture):
        start.lectures.setCurrentRow(lecture)
        return start.type.currentData()

    assert [timing_of(18), timing_of(6)] == ["async", "sync"]
    start.type.activated.emit(0)
    assert timing_of(18) == "sync"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lecture", "task", "timing"), [(1, 0, "async"), (1, 1, "async"), (2, 0, "sync")]
)
def test_run_and_step_have_the_timing_of_the_text(start, monkeypatch, lecture, task, timing):
    monkeypatch.setattr("emulators.ui.window.start.run_view.RunView.start", lambda view: None)
    start.set_folder(current_course().solution_path(lecture).parent)
    start.lectures.setCurrentRow(lecture)
    start.choose_task(task)
    assert start.build_config().type == timing
    assert ("async" in start.step().arguments) == (timing == "async")


@pytest.mark.slow
def test_no_task_moves_when_one_is_chosen(start):
    start.lectures.setCurrentRow(1)
    start.resize(800, 600)
    places = set()
    for index in range(start.tasks.count()):
        start.choose_task(index)
        places.add(tuple(start.tasks.tabRect(tab).x() for tab in range(start.tasks.count())))
    assert len(places) == 1


@pytest.mark.very_slow
@pytest.mark.parametrize("size", [(1280, 720), (960, 540)])
def test_every_task_tab_shows_its_whole_title_inside_the_window(start, size):
    start.resize(*size)
    tabs = start.tasks
    for row in range(start.lectures.count()):
        start.lectures.setCurrentRow(row)
        QApplication.processEvents()
        for index, task in enumerate(start.work.outline.tasks):
            title = strip_markdown(task.title).partition(":")[0]
            assert " ".join(tabs.tabText(index).split()).endswith(f"{task.label} {title}")
            assert tabs.rect().contains(tabs.tabRect(index))


@pytest.mark.slow
def test_the_task_tabs_are_in_the_order_of_their_numbers(start):
    start.lectures.setCurrentRow(1)
    assert [task.label for task in start.work.outline.tasks] == ["1", "1b", "2", "2b", "3"]


def test_names_in_a_hint_are_set_as_code_and_other_markup_stays_text(start):
    card = ResultCard(start.theme)
    card.show_content(CardContent("Title", hint="Call `run` if <b> is set."), start.theme)
    assert card.body.toPlainText().endswith("Call run if <b> is set.")


@pytest.mark.slow
def test_a_role_that_an_earlier_release_has_remembered_is_not_chosen_again(app):
    for name, value in {"lecture": 18, "algorithm": "Server", "type": "sync", "devices": 4}.items():
        open_settings().setValue(name, value)
    start = StartWindow()
    assert start.algorithm.currentText() != "Server"
    assert start.build_arguments()[4:] == ["--type", "async"]


@pytest.mark.very_slow
def test_a_counterexample_is_only_graded_and_its_run_is_offered(start):
    start.set_folder(ROOT / "tests" / "solutions")
    start.lectures.setCurrentRow(4)
    start.choose_task(6)
    assert not start.start_button.isEnabled()
    start.check()
    card = start.page.cards["your_steps_break_hasty"]
    wait(lambda: card.content.has_recording)
    assert card.is_unfolded
    assert len(card.content.why.steps) == 8
    start.choose_task(0)
    assert start.start_button.isEnabled()
