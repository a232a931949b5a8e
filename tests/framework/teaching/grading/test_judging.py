"""Verdicts: each outcome for its cause, each cause once, and nobody blamed for what is ours."""

import re
from functools import partial

import pytest

from emulators.api.suites import case
from emulators.execution.properties.property import Property
from emulators.execution.runs.run import EXERCISES
from emulators.support.base.errors import Unresponsive
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.outcome import Outcome
from tests.framework.teaching.grading.small_submissions import handed_in, verdicts
from tests.framework.teaching.grading.suites import judging


def test_a_wrong_one_fails_in_the_words_of_the_judgement_and_what_needs_it_is_not_judged(tmp_path):
    first, second = verdicts(handed_in(tmp_path, says="self.index"))
    assert first.outcome is Outcome.FAILED
    assert first.expected == "All devices say the same."
    assert first.happened == "the devices say 0 and 1"
    assert not first.hint  # that of the case is a guess, and the run has a chain
    assert second.outcome is Outcome.COULD_NOT_RUN
    assert second.happened == "“All devices say the same thing.” has to pass first"
    assert (first.points, second.points) == (0, 0)


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("then", "outcome", "words"),
    [
        ("self.medium.receive_all(); self.medium.wait_for_message()", "passed", ""),
        ("todo('say it')", "passed", ""),
        ("todo('say it'); 1 / 0", "not yet implemented", "say it (demo.py, line 11)"),
        ("raise NotImplementedError", "not yet implemented", "NotImplementedError ("),
        ("{}[self.index]", "failed", "KeyError: 1, at "),
        ("while True: pass", "failed", "endless loop: it"),
    ],
)
def test_what_devices_do_has_its_outcome_and_names_the_cause_once(then, outcome, words, tmp_path):
    first, second = verdicts(handed_in(tmp_path, then, seeds=50 if "while" in then else None))
    assert str(first.outcome) == outcome
    assert first.happened.count(words) == 1 or not words
    assert outcome == "failed" or (second.outcome, second.happened) == (
        first.outcome,
        first.happened,
    )


PINGPONG = "class PingPong(Device):\n    "
PRINTS = "    def print_result(self): print(self.index)\n"


@pytest.mark.parametrize("parts", [(), ("PingPong.print_result",)])
def test_an_exception_comes_before_the_silence_that_it_causes(parts, tmp_path):
    def answered(run):
        """Somebody answers."""
        return run.wrong("nobody has answered", next(iter(run.trace)))

    @case("PingPong", parts=parts)
    def test_it(submission):
        """Somebody answers."""
        submission.runs(seeds=1).satisfy(*([] if parts else [answered]))

    fails = f"{PINGPONG}def run(self): open('no/such/folder')\n{PRINTS}"
    (verdict,) = verdicts(handed_in(tmp_path, source=fails), get_cases(test_it))
    assert "FileNotFoundError" in verdict.happened


def test_who_waits_before_anybody_has_sent_is_told_so(tmp_path):
    waits = f"{PINGPONG}def run(self): self.medium.wait_for_message()\n{PRINTS}"
    (verdict, _) = verdicts(handed_in(tmp_path, source=waits))
    assert verdict.happened == "no device sends a message"
    assert verdict.hint.endswith("one of them has to send first")


@pytest.mark.parametrize(
    ("source", "outcome", "words"),
    [
        (
            "class Pong(Device):\n    pass\n\n\nclass Pang(Device):\n    pass\n",
            "not yet implemented",
            "demo.py has no class PingPong; there are Pong, Pang. If yours",
        ),
        (
            "from exercises.exercise1 import *\n",
            "not yet implemented",
            "demo.py has no class PingPong",
        ),
        ("class PingPong(Device:\n", "could not run", "line 6"),
        (f"import nothing_like_it\n{PINGPONG}pass\n", "could not run", "there is no package"),
        (f"raise SystemExit\n{PINGPONG}pass\n", "could not run", "SystemExit"),
        (None, "could not run", "there is no file"),
    ],
    ids=["others", "star import", "syntax", "import", "exit", "no file"],
)
def test_a_file_without_a_class_that_can_be_judged(source, outcome, words, tmp_path):
    submission = handed_in(tmp_path, source=source)
    if source is None:
        (tmp_path / "demo.py").unlink()
    for verdict in verdicts(submission):
        assert str(verdict.outcome) == outcome
        assert words in verdict.happened


def test_empty_run_fails_like_any_silent_program(tmp_path):
    verdict = verdicts(handed_in(tmp_path, source=f"{PINGPONG}def run(self): pass\n{PRINTS}"))[0]
    assert str(verdict.outcome) == "failed"
    assert verdict.evidence is not None


@pytest.mark.parametrize("encoding", ["cp1252", "utf-16"])
def test_a_file_in_another_encoding_is_one_cause_for_all_cases(tmp_path, encoding):
    submission = handed_in(tmp_path, says="'ü'")
    file = tmp_path / "demo.py"
    file.write_bytes(file.read_text("utf-8").encode(encoding))
    (cause,) = {verdict.happened for verdict in verdicts(submission)}
    assert "save the file as UTF-8" in cause


def test_a_part_that_is_done_counts_while_others_are_open(tmp_path):
    text = (EXERCISES / "exercise2.py").read_text(encoding="utf-8")
    begin = text.index("        self.neighbors = [i for i in (index - 1, index + 1)")
    end = text.index("\n", text.index('todo("RipCommunication.__init__', begin))
    ring = (
        "        n = number_of_devices\n        self.neighbors = [(index - 1) % n, (index + 1) % n]"
    )
    (tmp_path / "exercise2.py").write_text(text[:begin] + ring + text[end:], encoding="utf-8")
    made = judging(2, tmp_path, seeds=1)
    assert made.grade(made.cases["the_devices_form_a_ring"]).outcome is Outcome.PASSED
    tables = made.grade(made.cases["the_tables_are_right"])
    assert tables.outcome is Outcome.NOT_YET_IMPLEMENTED
    assert "merge_tables" in tables.happened
    assert "routing_table_complete" not in tables.happened


# -- what costs too much

GROWS = """
class PingPong(Device):
    def run(self):
        message = MessageStub(self.index, 1 - self.index)
        message.text = "x"
        while True:
            {grow}
            self.medium.send(message)
            self.medium.wait_for_next_round()
            self.medium.receive_all()

    def print_result(self):
        print(7)
"""


@pytest.mark.slow
def test_messages_that_double_are_stopped(tmp_path):
    source = GROWS.format(grow="message.text += message.text")
    first, _ = verdicts(handed_in(tmp_path, source=source))
    assert first.outcome is Outcome.FAILED
    assert first.happened.endswith("10,000,000 are enough for a whole run")
    assert first.hint == "the time, memory and traffic of a graded program are limited"
    assert "fails in the first run" in first.evidence.run


@pytest.mark.slow
@pytest.mark.parametrize(
    ("limits", "words"),
    [
        ((), ""),
        (("MAX_CPU_PER_RUN",), "a run takes more than 0 s of CPU time"),
        (
            ("MIN_CPU_BUDGET", "CPU_BUDGET_PER_RUN"),
            "the runs of this case take more than 0 s of CPU",
        ),
    ],
)
def test_many_small_messages_pass_unless_they_take_too_long(limits, words, tmp_path, monkeypatch):
    for name in limits:
        monkeypatch.setattr(f"emulators.teaching.grading.execution.resource_limits.{name}", 0.0)
    first, _ = verdicts(handed_in(tmp_path, source=GROWS.format(grow="pass")))
    assert first.outcome is (Outcome.FAILED if limits else Outcome.PASSED)
    assert first.happened.startswith(words)


# -- what is wrong with a case


class Broken(Property):
    """A property with a fault."""

    def on_send(self, event):
        return event.nothing


@pytest.mark.parametrize("judgement", [Broken, lambda run: run.nothing], ids=["property", "rule"])
def test_a_mistake_of_a_suite_is_never_the_submissions(judgement, tmp_path):
    @case("PingPong")
    def test_it(submission):
        """Nothing is ever known."""
        submission.runs(seeds=1).satisfy(judgement)

    (verdict,) = verdicts(handed_in(tmp_path), get_cases(test_it))
    assert verdict.outcome is Outcome.SUITE_ERROR
    assert re.search(r"test_judging\.py.*nothing", verdict.happened)


def test_a_fault_of_ours_is_neither_the_submissions_nor_the_suites(tmp_path, monkeypatch):
    @case("PingPong")
    def test_it(submission):
        """Nothing is ever known."""
        submission.runs(seeds=1).satisfy("none")

    fault = staticmethod(partial({}.pop, "nothing"))
    monkeypatch.setattr("emulators.execution.runs.config.RunConfig.emulator_options", fault)
    (verdict,) = verdicts(handed_in(tmp_path), get_cases(test_it))
    assert verdict.outcome is Outcome.FRAMEWORK_ERROR
    assert "please report it" in verdict.hint
    assert "nothing" in "".join(verdict.details)


def test_a_loop_that_is_interrupted_outside_a_run_fails_its_case(tmp_path):
    @case("PingPong", hint="does it grow?")
    def test_it_comes_back(submission):
        """It comes back."""
        raise Unresponsive

    (verdict,) = verdicts(handed_in(tmp_path), get_cases(test_it_comes_back))
    assert verdict.outcome is Outcome.FAILED
    assert verdict.happened.startswith("it ran too long without sending, receiving or waiting")
    assert verdict.hint == ""
