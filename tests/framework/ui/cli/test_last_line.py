"""The last line of a run and of a search is its verdict, whether or not somebody has asked."""

from __future__ import annotations

import io
import json

import pytest

from emulators.api import scripts
from emulators.views.explanation.answer import Why
from tests.framework.command_line import PING, ROOT, command, process
from tests.framework.views.export.window_and_page_texts import story_in

SOLVED = ("--exercises", ROOT / "tests/solutions")
GOSSIP = ("--lecture", 1, "--algorithm", "Gossip", "--seed", 1)
ONE_RUN = "This was one run; `grade` tries many per task."


@pytest.fixture
def mute(tmp_path):
    """Options of a gossip in which nobody tells anything."""
    source = (ROOT / "exercises/exercise1.py").read_text(encoding="utf-8")
    source += "\n\nclass Mute(Gossip):\n    def run(self):\n        self.medium.receive_all()\n"
    (tmp_path / "exercise1.py").write_text(source, encoding="utf-8")
    return ("--exercises", tmp_path, "--lecture", 1, "--algorithm", "Mute", "--seed", 1)


def last(*arguments):
    done = command(*arguments)
    return done.status, done.out.splitlines()[-1]


def as_json(*arguments):
    return json.loads(command(*arguments, "--json").out)


@pytest.mark.parametrize(
    "way",
    [
        ("--type", "sync"),
        ("--type", "async"),
        pytest.param(("--type", "process"), marks=pytest.mark.slow),
        pytest.param(("--type", "stepping", "--no-gui"), marks=pytest.mark.slow),
    ],
)
def test_a_broken_promise_is_the_last_line_and_has_status_1(mute, way, monkeypatch):
    monkeypatch.setattr("sys.stdin", io.StringIO("exit\n"))
    status, line = last(*mute, *way)
    assert (status, line[:23]) == (1, "Finished, but device 0 ")


def test_check_selects_the_properties_that_decide_the_status(mute):
    assert last(*mute, "--check", "all")[0] == 1
    assert last(*mute, "--check", "none") == (0, "Finished: nothing was checked (--check none)")
    assert command(*mute, "--check", "none,fifo").status == 2


def test_green_needs_a_property_that_holds_and_none_that_is_open(mute):
    runs = [
        PING,
        mute,
        GOSSIP,
        (*PING, "--check", "none"),
        (*PING, "--check", "fairness"),
        (*PING, "--check", "termination,fairness"),
    ]
    tones = [as_json(*run)["verdict"]["tone"] for run in runs]
    assert tones == ["good", "bad", "open", "open", "open", "good"]


def test_a_run_with_nothing_to_check_is_not_green():
    result = scripts.run("PingPong", lecture=0, seed=1, checks=["fairness", "mutual_exclusion"])
    assert (result.summary, result.tone) == ("Finished: 2 properties had nothing to check.", "open")
    assert (result.passed, result.failed, result.status) == (False, False, 0)


@pytest.mark.slow
def test_a_correct_run_counts_its_properties_and_lists_them_on_request():
    bank = (*SOLVED, "--lecture", 13, "--algorithm", "Bank", "--seed", 1, "--quiet")
    assert last(*bank) == last(*bank, "--show-all")
    assert last(*bank) == (0, f"Finished: all 8 properties hold. {ONE_RUN}")
    assert "conservation holds (" not in command(*bank).out
    assert "conservation holds (" in command(*bank, "--show-all").out


def test_a_run_that_is_meant_to_reach_its_limit_ends_green_and_says_how_to_go_on():
    run = (*SOLVED, "--lecture", 4, "--algorithm", "SuzukiKasami", "--seed", 1, "--quiet")
    assert command(*run).out.splitlines()[-2:] == [
        "The run has reached its limit (--max-rounds sets another limit).",
        f"Stopped after 200 rounds: all 4 properties hold. {ONE_RUN}",
    ]
    assert as_json(*run)["verdict"]["tone"] == "good"


def test_only_a_passing_run_of_a_graded_exercise_says_that_it_was_one_run(mute):
    runs = [(*GOSSIP, *SOLVED), PING, mute, GOSSIP]
    assert [last(*run)[1].endswith(ONE_RUN) for run in runs] == [True, False, False, False]


@pytest.mark.parametrize(
    ("lecture", "algorithm", "send", "clients"),
    [
        (8, "GfsNetwork", "self.medium.send(StoredMessage(", "client 5"),
        (11, "ChordNetwork", "self.medium.send(JoinDoneMessage(", "client 0"),
    ],
)
def test_a_run_in_which_a_client_gives_up_is_not_green(tmp_path, lecture, algorithm, send, clients):
    name = f"exercise{lecture}.py"
    solution = (ROOT / "tests/solutions" / name).read_text(encoding="utf-8")
    (tmp_path / name).write_text(solution.replace(send, f"pass  # {send}"), encoding="utf-8")
    result = scripts.run(algorithm, lecture=lecture, exercises=tmp_path, seed=1)
    assert result.summary.startswith(f"Not finished: {clients} gave up waiting; ")
    assert (result.tone, result.status) == ("bad", 1)


def test_a_game_in_which_nothing_is_answered_is_not_green(tmp_path):
    solution = (ROOT / "tests/solutions/exercise15.py").read_text(encoding="utf-8")
    program = solution.replace("return Client", "return None  # Client")
    (tmp_path / "exercise15.py").write_text(program, encoding="utf-8")
    result = scripts.run("ReplicationNetwork", lecture=15, exercises=tmp_path, seed=1)
    assert result.summary.startswith("Not finished: clients 1, 2 and 3 gave up waiting; ")


@pytest.mark.parametrize("search", [(), ("explore",), ("stress",)])
def test_the_steps_come_before_the_rule_that_is_broken(mute, search):
    rows = command(*search, *mute).out.splitlines()
    assert "Turn by turn" in "\n".join(rows[:-4])
    assert "knows every secret" in "\n".join(rows[-7:])


def test_a_template_is_neither_right_nor_wrong():
    told = as_json(*GOSSIP)
    assert told["verdict"]["text"].startswith("Not implemented yet: Gossip.run")
    assert {found["holds"] for found in told["properties"]} == {None}


def test_the_verdict_follows_the_name_of_the_page(mute, tmp_path):
    assert last(*mute, "--html", tmp_path / "run.html")[1].startswith("Finished, but")
    assert story_in((tmp_path / "run.html").read_text(encoding="utf-8")).steps[-1].tone == "bad"


def test_judging_changes_no_recording(tmp_path):
    run = ("--lecture", 5, "--algorithm", "BasicMulticast", "--seed", 1, "--max-rounds", 20)
    command(*run, "--record", tmp_path / "judged")
    command(*run, "--record", tmp_path / "plain", "--check", "none")
    assert (tmp_path / "judged").read_bytes() == (tmp_path / "plain").read_bytes()


def test_a_fault_that_need_not_be_survived_is_named_beside_the_violation():
    line = last(*SOLVED, *GOSSIP, "--loss", 0.5)[1]
    assert line.endswith("; the checks of this exercise assume no lost messages")


def test_a_stop_after_a_failure_says_nothing_about_a_crashed_device(tmp_path):
    source = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Gossip(Device):
    def run(self):
        while 1 / self.index:
            self.medium.send(MessageStub(self.index, self.index))
            self.medium.wait_for_next_round()
"""
    (tmp_path / "exercise1.py").write_text(source, encoding="utf-8")
    _, line = last("--exercises", tmp_path, *GOSSIP, "--crash", "1@1r", "--check", "none")
    assert line.split(";")[0] == "Stopped: device 0 has failed"


def test_a_promise_that_takes_too_long_cannot_tell(monkeypatch):
    monkeypatch.setattr("emulators.execution.runs.loaded_run.DEFAULT_CHECK_TIMEOUT", 0.0)
    status, line = last(*SOLVED, *GOSSIP)
    assert (status, "cannot tell: the run is too large" in line) == (0, True)


def test_a_late_event_of_an_untraced_run_has_no_line_of_code_unless_somebody_asks(monkeypatch):
    untraced = Why(problem="The run could not be traced.")
    monkeypatch.setattr(
        "emulators.views.explanation.queries.explain", lambda *given, **named: untraced
    )
    monkeypatch.setattr("emulators.execution.runs.default_checks._MAX_LOCATED_EVENTS", 1)
    run = ("--lecture", 5, "--algorithm", "BasicMulticast", "--seed", 1, "--duplicate", 1)
    advice = "--check integrity shows the lines of code"
    assert advice in command(*run, "--max-rounds", 20).out
    assert advice not in command(*run, "--max-rounds", 20, "--check", "integrity").out


UNTOLD = """
from emulators.execution.properties.property import Property

class Crashes(Property):
    def on_crash(self, event):
        self.violated("a crash", event)
"""


def test_a_property_that_was_never_called_does_not_hold(tmp_path):
    (tmp_path / "own.py").write_text(UNTOLD, encoding="utf-8")
    asked = (*PING, "--check", f"{tmp_path / 'own.py'}:Crashes")
    assert last(*asked)[1].endswith("Crashes had nothing to check (there was no crash event).")
    assert as_json("explore", *asked)["properties"][0]["holds"] is None


@pytest.mark.slow
def test_a_search_checks_the_promises_unasked(mute):
    status, line = last("explore", *mute)
    assert (status, line[:31]) == (1, "all_secrets_known is violated: ")
    status, line = last("explore", *mute, "--check", "none")
    assert (status, "Not checked: all_secrets_known" in line) == (0, True)
    assert last("explore", *GOSSIP)[1].startswith("Cannot tell: not implemented yet")


def test_a_search_of_any_file_names_what_it_left_out():
    file = ("--file", ROOT / "exercises/demo.py", "--algorithm", "PingPong", "--devices", 2)
    line = last("explore", *file)[1]
    assert "Nothing else was checked: PingPong promises nothing." in line
    assert line.endswith(
        "Byzantine devices, losses, duplicates, crashes and restarts were not tried."
    )


def test_a_liar_is_marked_in_the_log_and_the_results(tmp_path):
    scenario = tmp_path / "liar.toml"
    scenario.write_text('[[byzantine]]\ndevice = 1\nbehaviour = "corrupt"\n', encoding="utf-8")
    log, _, results = command(*PING, "--network", scenario).out.partition("Results\n")
    marked = [
        line.endswith("(device 1 is byzantine)") for line in log.splitlines() if " 1 -> " in line
    ]
    assert set(marked) == {True}
    assert [line.endswith("(byzantine)") for line in results.splitlines()[:3]] == [
        False,
        True,
        False,
    ]


CLUMSY = """
from emulators.execution.properties.property import Property
from emulators.execution.course.declaration import Lecture

class Unmade(Property):
    def __init__(self):
        1 / 0

class Clumsy(Property):
    def on_send(self, event):
        1 / 0

LECTURE = Lecture("Own", promises=("unmade", "clumsy"), properties=(Unmade, Clumsy))
"""


@pytest.mark.slow
@pytest.mark.parametrize("way", [(), ("explore",)])
def test_a_promise_with_a_mistake_keeps_nothing_from_running(tmp_path, way):
    for name, text in (
        ("lectures/lecture42_own/__init__.py", CLUMSY),
        ("exercises/exercise42.py", (ROOT / "exercises/demo.py").read_text(encoding="utf-8")),
    ):
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_text(text, encoding="utf-8")
    own = ("--course", str(tmp_path), "--lecture", "42", "--algorithm", "PingPong")
    done = process("exercise_runner.py", *way, *own)
    line = done.stdout.splitlines()[-1]
    assert (done.returncode, line.count("ZeroDivisionError")) == (0, 2), done
