"""The start window beside an editor: saving, checks, points, and programs that misbehave."""

import os
import re
import sys
from pathlib import Path

import psutil
import pytest
from PyQt6.QtCore import Qt, QUrl
from PyQt6.QtTest import QTest
from PyQt6.QtWidgets import QLabel, QToolBar

from benchmarks.start_window import time_first_verdict
from emulators.execution.course.catalog import using_course
from emulators.execution.runs.config import RunConfig
from emulators.ui.checklists.job import Concluded, Explanation
from emulators.ui.checklists.program_version import ProgramVersion
from emulators.ui.checklists.results import CaseResult, ProgressUpdate, Verdict
from emulators.ui.window.app import run_stepping
from emulators.ui.window.file_watcher import FileWatcher
from emulators.ui.window.main_window import MainWindow
from emulators.ui.window.start.markdown_html import parse_command, render_markdown
from emulators.ui.window.start.output_view import OutputView
from emulators.ui.window.start.result_card import CardContent
from emulators.ui.window.start.run_view import RunView
from emulators.ui.window.start.start_window import StartWindow
from emulators.ui.window.start.student_work import LectureScore, ResultOrigin
from emulators.ui.window.widgets.user_settings import open_settings
from emulators.views.explanation.answer import Why, WhyLine, WhyStep
from tests.framework.command_line import command
from tests.framework.ui.checklists.small_course import RIGHT, WRONG, write_course
from tests.framework.ui.window.test_start_window import when_shown
from tests.framework.ui.window.window_helpers import Heard, names_line, wait
from tests.framework.views.visualization.sentence_facts import list_numbers


@pytest.fixture
def file(tmp_path):
    made = write_course(tmp_path / "course")
    with using_course(tmp_path / "course"):
        yield made


@pytest.fixture
def earlier_processes():
    """What other tests have left running, such as the resource tracker of `multiprocessing`."""
    return descendants()


@pytest.fixture
def desk(app, file):
    made = StartWindow()
    made.show()
    yield made
    made.close()


@pytest.fixture
def no_process(monkeypatch):
    monkeypatch.setattr(RunView, "start", lambda view: None)


def save(desk, source):
    """Save the program, and wait until it is checked."""
    work = desk.work
    work.file.write_bytes(source.encode())
    wait(lambda: work.version.source == source.encode() and not desk.checker.is_running)


def enter(desk, **states):
    """Give cases their results without a check."""
    work = desk.work
    for name, state in states.items():
        points = work.outline.cases[name].points if state == "passed" else 0
        result = CaseResult(state, points)
        work.record_result(
            name, result, ResultOrigin(work.program, work.version), state == "failed"
        )


def doing(line):
    return "import faulthandler, os, subprocess, sys\n" + RIGHT.replace("self.heard = 0", line)


def descendants():
    return {*psutil.Process().children(recursive=True)}


def have_ended(processes):
    wait(lambda: not any(map(lives, processes)))
    return True


def lives(process):
    try:
        return process.status() != psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return False


# -- saving


def by_rename(file, content):
    file.with_suffix(".new").write_bytes(content)
    os.replace(file.with_suffix(".new"), file)


def by_removal(file, content):
    file.unlink()
    QTest.qWait(40)
    file.write_bytes(content)


def by_emptying(file, content):
    file.write_bytes(b"")
    QTest.qWait(40)
    file.write_bytes(content)


@pytest.mark.parametrize("write", [Path.write_bytes, by_rename, by_removal, by_emptying])
def test_each_way_of_saving_is_noticed_again_and_again(app, file, write):
    watcher = FileWatcher()
    seen = []
    watcher.saved.connect(lambda: seen.append(file.read_bytes()))
    watcher.watch(ProgramVersion.read(file))
    for content in (b"x = 1", b"x = 2"):
        write(file, content)
        wait(lambda content=content: content in seen)
    watcher.watch(None)
    assert seen == [b"x = 1", b"x = 2"]


def test_saving_a_helper_counts_and_saving_another_file_does_not(app, file):
    helper = file.with_name("helper.py")
    watcher = FileWatcher()
    seen = []
    helper.write_bytes(b"x = 1")
    file.write_bytes(b"import helper")
    watcher.saved.connect(lambda: seen.append(helper.read_bytes()))
    watcher.watch(ProgramVersion.read(file))
    file.with_name("notes.py").write_bytes(b"x = 1")
    QTest.qWait(60)
    helper.write_bytes(b"x = 2")
    wait(lambda: seen)
    watcher.watch(None)
    assert seen == [b"x = 2"]


@pytest.mark.slow
def test_a_saved_mistake_shows_why_and_its_repair_earns_all_points(desk, snapshot):
    save(desk, WRONG)
    card = desk.page.cards["three"]
    assert "self.heard += 1 // (3" in card.body.toPlainText().replace("\u200b", "")
    assert card.open_button.isVisible()
    checked_run = desk.work.get_result("three").looked_at
    assert checked_run in card.body.toPlainText()
    assert {"Teller", "async", "3"} <= set(re.findall(r"\w+", checked_run))
    assert desk.work.score == LectureScore(1, 4, bonus=0, is_stale=False)
    save(desk, RIGHT)
    assert desk.work.score == LectureScore(4, 4, bonus=1, is_stale=False)
    assert str(desk.work.score) == snapshot
    desk.page.next_button.click()
    assert desk.algorithm.currentText() == "Listener"


@pytest.mark.slow
def test_saving_during_a_check_begins_it_anew(earlier_processes, desk, file):
    file.write_text(doing("for _ in iter(int, 1): pass"), encoding="utf-8")
    wait(lambda: desk.checker.current_case)
    processes = descendants() - earlier_processes
    assert processes
    save(desk, "x = (")
    assert names_line(desk.page.summary.body.toPlainText(), file.name, 1)
    desk.close()
    assert have_ended(processes)


@pytest.mark.slow
def test_a_failed_run_opens_with_its_own_program_after_an_edit(desk, no_process):
    desk.choose_task(1)
    save(desk, WRONG)
    save(desk, "x = (")
    desk.page.cards["three"].pressed.emit()
    desk.page.cards["three"].open_button.click()
    view = desk.tabs.currentWidget()
    status, printed, complaints = command(*(word for word in view.arguments if word != "--gui"))
    assert (status, "ZeroDivisionError" in printed + complaints) == (1, True)
    assert view.is_outdated


@pytest.mark.slow
def test_a_failed_run_opens_at_the_step_that_is_asked_for(app, file, tmp_path):
    file.write_text(WRONG, encoding="utf-8")
    recording = tmp_path / "run.jsonl"
    reached = []
    command("--lecture", "42", "--algorithm", "Teller", "--record", str(recording))

    def look(shown):
        wait(lambda: shown.session.snapshot.position == 2)
        reached.append(2)

    when_shown(app, MainWindow, look)
    run_stepping(RunConfig(42, "Teller"), recording, 2)
    assert reached == [2]


@pytest.mark.slow
def test_the_window_of_an_earlier_version_says_so(app, file, snapshot):
    said = []

    def look(shown):
        labels = shown.findChild(QToolBar).findChildren(QLabel)
        said.extend(label.text() for label in labels if label.isVisible())

    when_shown(app, MainWindow, look)
    run_stepping(RunConfig(42, "Teller"), is_outdated=True)
    assert said
    assert said == snapshot


@pytest.mark.slow
def test_a_tab_from_before_an_edit_says_so(desk, file, no_process):
    view = desk.start()
    assert view.outdated_notice.isHidden()
    file.write_text(WRONG, encoding="utf-8")
    desk.tabs.update_titles()
    assert (view.outdated_notice.isHidden(), desk.tabs.tabText(0)[-3:]) == (False, "(…)")


@pytest.mark.slow
def test_few_tabs_are_kept(desk, no_process):
    for _ in range(7):
        desk.start().status = 0
    assert desk.tabs.count() == 3


@pytest.mark.slow
@pytest.mark.parametrize("recording", ["", "run.jsonl"])
def test_a_step_is_a_link_only_if_there_is_a_run_to_open(desk, recording):
    why = Why(steps=(WhyStep("It starts.", step=7),))
    card = desk.page.summary
    card.show_content(CardContent("", explanation=Explanation(why, recording)), desk.theme)
    assert 7 in list_numbers(card.body.toPlainText())
    assert ("href" in card.body.toHtml()) == bool(recording)


@pytest.mark.slow
def test_a_lecture_with_all_points_says_so_and_offers_the_next(app, snapshot):
    desk = StartWindow()
    desk.lectures.setCurrentRow(1)
    assert desk.page.lecture_button.isHidden()
    enter(desk, **dict.fromkeys(desk.work.outline.cases, "passed"))
    desk.choose_task(0)
    assert desk.page.summary.content.tone == "good"
    assert desk.page.summary.title.text() == snapshot
    desk.page.lecture_button.click()
    desk.close()
    assert desk.lecture.number == 2


@pytest.mark.slow
def test_devices_can_be_typed_and_deleted(desk):
    QTest.keyClicks(desk.devices, "12")
    assert desk.build_config().devices == 12
    for _ in range(2):
        QTest.keyClick(desk.devices, Qt.Key.Key_Backspace)
    assert "--devices" not in desk.build_arguments()


@pytest.mark.very_slow
def test_the_time_from_saving_to_a_verdict_is_measured(desk):
    assert time_first_verdict(desk) > 0
    assert desk.work.get_result("two").state == "passed"


# -- points


@pytest.mark.slow
def test_points_are_kept_and_are_stale_until_the_file_is_as_it_was(desk, file, snapshot):
    enter(desk, two="passed", three="failed")
    desk.close()
    file.write_text(WRONG, encoding="utf-8")
    stale = StartWindow().work.score
    assert stale == LectureScore(1, 4, bonus=0, is_stale=True)
    assert (str(stale), stale.describe()) == snapshot
    file.write_text(RIGHT, encoding="utf-8")
    assert StartWindow().work.score == LectureScore(1, 4, bonus=0, is_stale=False)


@pytest.mark.slow
def test_points_belong_to_their_folder(desk, tmp_path, snapshot):
    enter(desk, two="passed")
    desk.set_folder(tmp_path)
    assert desk.work.score is None
    assert desk.status.text().replace(str(desk.work.file), "FILE") == snapshot


@pytest.mark.slow
def test_damaged_points_in_the_settings_are_forgotten(desk):
    enter(desk, two="passed")
    for key in (key for key in open_settings().allKeys() if key.startswith("work/")):
        open_settings().setValue(key, '{"cases": 3')
    assert StartWindow().work.score is None


@pytest.mark.slow
def test_the_last_failure_is_checked_first(desk):
    enter(desk, more="failed", listens="failed", three="passed")
    assert desk.work.sort_failures_first(["two", "three", "more", "listens"])[:3] == [
        "listens",
        "more",
        "two",
    ]


# -- programs that misbehave


@pytest.mark.slow
@pytest.mark.parametrize("line", ["os._exit(0)", "faulthandler._sigsegv()"])
def test_a_program_that_ends_python_is_told_so_by_check_and_run(desk, line):
    save(desk, doing(line))
    assert desk.work.get_task_state(desk.work.task) == "failed"
    shown = (card.body.toPlainText() for card in (desk.page.summary, desk.page.cards["two"]))
    assert line in "".join(shown).replace("\u200b", "")
    view = desk.start()
    wait(lambda: view.status is not None)
    assert view.tone == "bad"


@pytest.mark.slow
def test_a_program_that_reads_its_input_finds_the_end_of_it(desk):
    save(desk, doing("self.heard = len(sys.stdin.read())"))
    assert desk.work.score.is_full


def test_the_window_never_runs_the_program(app, file):
    source = "open(__file__ + '.ran', 'w').close()\nclass All(System):\n    roles = {Teller: 2}\n"
    file.write_text(f"from emulators.System import System\n{RIGHT}{source}", encoding="utf-8")
    desk = StartWindow()
    assert "All" in desk.build_arguments()
    assert not list(file.parent.glob("*.ran"))


@pytest.mark.slow
def test_stop_ends_a_flood_and_the_processes_that_it_has_started(desk, file, snapshot):
    child = "subprocess.Popen([sys.executable, '-c', 'import time; time.sleep(99)'])"
    flood = "[os.write(1, b'flood' * 999) for _ in iter(int, 1)]"
    file.write_text(doing(f"{child}; {flood}"), encoding="utf-8")
    desk.set_file(file)
    view = desk.start()
    wait(lambda: "floodflood" in view.output.toPlainText())
    first = psutil.Process(view.process.pid)
    processes = [first, *first.children(recursive=True)]
    view.stop_button.click()
    wait(lambda: view.status is not None)
    assert view.status == 130
    assert view.card.title.text() == snapshot
    assert len(processes) > 1
    assert have_ended(processes)


def test_a_flood_is_cut_and_its_lines_are_broken(app, snapshot):
    view = OutputView()
    for _ in range(1_000):
        view.add("x" * 5_000)
    view.flush()
    lines = view.toPlainText().splitlines()
    assert lines[1] == snapshot
    assert max(map(len, lines)) <= 2_000
    assert len(lines) < 1_000


# -- commands and texts


@pytest.mark.slow
@pytest.mark.parametrize("name", ["start", "stress", "explore"])
def test_a_command_shows_its_verdict_with_why_and_offers_its_run(desk, file, name):
    desk.devices.setValue(3)
    file.write_text(WRONG, encoding="utf-8")
    view = getattr(desk, name)()
    wait(lambda: view.status is not None)
    assert view.tone == "bad"
    assert "self.heard += 1 // (3" in view.card.body.toPlainText().replace("\u200b", "")
    assert not view.card.open_button.isHidden()


def wait_for_progress(view):
    """Wait until the title of a run's card says how much its search has tried."""
    updates = Heard(view.process.update_received)

    def shows_progress():
        texts = [update.text for update in updates.values if isinstance(update, ProgressUpdate)]
        return any(list_numbers(text) and text in view.card.title.text() for text in texts)

    wait(shows_progress)


@pytest.mark.slow
def test_a_search_shows_its_progress_and_can_be_stopped(desk):
    desk.options.setText("--budget 600 --jobs 1")
    view = desk.stress()
    wait_for_progress(view)
    view.stop_button.click()
    wait(lambda: view.status == 130)


@pytest.mark.slow
def test_an_exploration_that_is_stopped_says_how_far_it_came(desk):
    desk.devices.setValue(30)  # The search must still be going on when it is stopped.
    desk.options.setText("--budget 600")
    view = desk.explore()
    wait_for_progress(view)
    view.stop_button.click()
    wait(lambda: view.status is not None)
    assert list_numbers(view.card.body.toPlainText())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("chosen", "is_live", "words"),
    [
        (None, False, "stepping --gui"),
        (1, False, "async --gui"),
        (1, True, "stepping --gui --live"),
    ],
)
def test_step_keeps_a_chosen_network_unless_it_is_live(desk, no_process, chosen, is_live, words):
    if chosen:
        desk.type.setCurrentIndex(chosen)
    assert " ".join(desk.step(is_live).arguments).endswith(f"--type {words}")


@pytest.mark.slow
def test_options_may_be_quoted(desk, snapshot):
    desk.options.setText(r'--record "my runs\a.jsonl"')
    assert desk.build_arguments()[-1] == r"my runs\a.jsonl"
    desk.options.setText('--record "my')
    assert desk.start() is None
    assert desk.banner.text == snapshot


def test_a_hint_is_shown_only_when_it_is_asked_for(desk):
    text = desk.page.text
    assert "Use a loop" not in text.toPlainText()
    text.anchorClicked.emit(QUrl("fold:0"))
    assert "Use a loop" in text.toPlainText()


def test_a_command_in_a_task_is_a_link_that_does_it(desk, no_process):
    text = desk.page.text
    assert "grade" not in text.toPlainText()
    text.anchorClicked.emit(QUrl(re.search(r'href="(command:[^"]*)', text.toHtml())[1]))
    assert " ".join(desk.tabs.currentWidget().arguments) == (
        "run --lecture 42 --algorithm Teller --devices 2"
    )


def test_a_command_is_shown_without_its_prompt():
    assert "<pre>pytest</pre>" in render_markdown("```console\n$ pytest\n```")


@pytest.mark.parametrize("rest", ["new folder", "--lecture 1 | head", "--lecture '1", "--no-gui"])
def test_other_commands_stay_text(rest):
    assert parse_command(f"python3 exercise_runner.py {rest}") == []
    assert "href" not in render_markdown(f"`python3 exercise_runner.py {rest}`")


def test_the_file_opens_in_the_chosen_editor(desk, file, monkeypatch, snapshot):
    started = []
    monkeypatch.setattr(
        "emulators.ui.window.start.editor._start_detached", lambda *words: started.append(words)
    )
    open_settings().setValue("editor", "my editor")
    desk.edit_button.click()
    assert started == [("my editor", str(file))]
    assert desk.banner.text.replace(str(file), "FILE") == snapshot


@pytest.mark.slow
def test_an_editor_that_gives_up_is_told_with_the_whole_path(desk, file):
    file.write_text("raise SystemExit(3)", encoding="utf-8")
    open_settings().setValue("editor", sys.executable)
    desk.edit_button.click()
    wait(lambda: desk.banner.text and desk.banner._is_error)
    assert str(file) in desk.banner.text


def test_half_of_a_small_screen_has_room_for_every_button(app, desk):
    desk.resize(640, 660)
    desk.options_button.click()
    app.processEvents()
    assert desk.lecture_box.isVisible()
    for button in (desk.menu_button, desk.edit_button, desk.explore_button, desk.output_button):
        assert button.width() >= button.sizeHint().width()
        assert desk.rect().contains(button.geometry())


@pytest.mark.slow
def test_a_long_chain_takes_the_room_of_the_output_until_it_is_folded(desk, no_process):
    view = desk.start()
    lines = tuple(WhyLine("a.py", line, "", "pass") for line in range(1, 60))
    view.process.update_received.emit(Concluded(Verdict("Failed", "bad")))
    view.process.update_received.emit(Explanation(Why(lines=lines)))
    wait(view.output.isHidden)
    view.card.pressed.emit()
    wait(view.output.isVisible)


@pytest.mark.slow
def test_a_failure_keeps_its_border_when_it_has_the_keyboard(desk):
    enter(desk, two="failed")
    desk.choose_task(0)
    card = desk.page.cards["two"]
    wait(card.isVisible)
    before = card.grab().toImage()
    desk.activateWindow()
    card.setFocus()
    wait(card.hasFocus)
    after = card.grab().toImage()
    assert after != before
    assert after.pixel(1, 20) == before.pixel(1, 20)
