"""A plain slip is named in a report, and code that is meant as it is, never."""

import pytest

from emulators.api.scripts import run
from emulators.api.suites import case
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.outcome import Outcome
from emulators.views.explanation import slips
from tests.framework.command_line import command
from tests.framework.teaching.grading.small_submissions import CASES, handed_in, report, verdicts

PROGRAM = """
from dataclasses import dataclass

@dataclass
class Offer(MessageStub):
    price: int

    def amount(self):
        return self.price

class PingPong(Device):
    stable = {stable}

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._best = 0
        self.rounds = 0
        self.round = 0

    def is_ready(self):
        return self._best >= 0

    def rest(self):
        pass

    def run(self):
        self.medium.send(Offer(self.index, (self.index + 1) % self.number_of_devices, 5))
        offer = self.medium.wait_for_message()
        {code}

    def print_result(self):
        print("says", {says})
"""


def submit(folder, code, says="self.index", stable="()"):
    """Hand in a program that fails, unless all of its devices say the same."""
    return handed_in(folder, source=PROGRAM.format(code=code, says=says, stable=stable))


def grade_failing(folder, code):
    [verdict] = verdicts(submit(folder, code), CASES[:1])
    assert verdict.outcome is Outcome.FAILED
    assert not verdict.why.problem
    return verdict


def run_plainly(folder, **options):
    return run(lecture=0, algorithm="PingPong", exercises=folder, devices=2, seed=1, **options)


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize(
    ("code", "slip"),
    [
        ("if offer.amount: pass", "write offer.amount()"),
        ("if self.index() >= 0 and not self.is_ready: pass", "write self.is_ready()"),
        ("if offer.amount == 5: offer.amount()", "write offer.amount()"),
        ("self._best = offer.amount", "write offer.amount()"),
        ("prices = [offer.amount]", "write offer.amount()"),
        ("ready = self.is_ready; assert ready", "write self.is_ready()"),
        ("self.medium.send(Offer(self.index, 0, offer.amount))", "write offer.amount()"),
        ("self.medium.send(Offer(self.index, 0, self.is_ready))", "write self.is_ready()"),
        ("seen = set(); self.medium.send(Offer(self.index, 0, seen.copy))", "write seen.copy()"),
        ("mail = self.medium.receive; repr(mail)", "write self.medium.receive()"),
        ("mail = self.medium().receive_all; repr(mail)", "write self.medium().receive_all()"),
        ("def get(): return self.is_ready\n        assert get()", "write self.is_ready()"),
        ("self.rest", "write self.rest()"),
        ("self.best = 5", "best is assigned but never read: did you mean _best?"),
        ("self._bets = 5", "did you mean _best?"),
        ("offer.prices = 5", "did you mean price?"),
        ("offer.cost = 5", "Offer has no such field"),
    ],
)
def test_a_slip_is_named_before_the_steps(tmp_path, code, slip):
    first_row = grade_failing(tmp_path, code).evidence.lines[0]
    assert first_row.startswith("In line 34 of demo.py, ")
    assert slip in first_row


@pytest.mark.parametrize("name", [[], ["stress"], ["explore"]], ids=["run", "stress", "explore"])
def test_a_slip_follows_the_turns_in_the_terminal(tmp_path, monkeypatch, name):
    monkeypatch.setenv("COLUMNS", "50")
    submit(tmp_path, "assert not self.is_ready")
    options = ("--lecture", 0, "--algorithm", "PingPong", "--devices", 2, "--exercises", tmp_path)
    _, out, err = command(*name, *options)
    before, _, after = (out + err).partition("Turn by turn")
    turns, slip, *_ = after.split("\n\n")
    assert "is a method" not in before + turns
    assert slip.endswith("write self.is_ready().")
    assert max(map(len, f"{turns}\n{slip}".splitlines())) <= 50


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize(
    "code",
    [
        "self.callback = self.is_ready; self.callback and self.callback()",
        "self.state = self.is_ready; assert self.state == self.is_ready; self.state()",
        "self.state = self.rest; assert self.state == self.rest",
        "handlers = {Offer: self.is_ready}; handlers[type(offer)]()",
        "self.medium.set_timer(1, self.is_ready)",
        "self.read = offer.amount; self.read()",
        "readers = [offer.amount]; readers[0]()",
        "(lambda read: read())(offer.amount)",
        "prices = {1: 2}; max(prices, key=prices.get)",
        "receive = self.medium.receive; receive()",
        "self.ready = self.is_ready; ready = 1; assert ready",
        "self.offers_seen = 1",
        "self.round = 1",
        "self._best = 5; self.best = 5",
        "self.best = 5; getattr(self, 'best')",
        "offer.cost = 5; print(offer.cost)",
        "if self.index < 0: self.best = offer.amount",
    ],
)
def test_an_innocent_line_of_a_failing_program_is_not_blamed(tmp_path, code):
    assert grade_failing(tmp_path, code).why.sentence == ""


def test_a_stored_method_is_noted_although_all_cases_pass(tmp_path):
    result = report(submit(tmp_path, "self._best = offer.amount", says="7"))
    assert result.points == 3
    [note] = result.notes
    assert note.startswith("in line 34 of demo.py, amount is a method")


def test_a_plain_run_warns_of_a_stored_method(tmp_path):
    submit(tmp_path, "self._best = offer.amount")
    assert "Warning: amount is a method" in "\n".join(run_plainly(tmp_path).report)


@pytest.mark.parametrize(
    "code",
    [
        "self.test = self.is_ready; self.test()",
        "self.read = offer.amount; self.read()",
        "self.state = self.is_ready; assert self.state == self.is_ready",
        "self.hook = self.is_ready; assert self.hook is not None",
    ],
)
def test_a_stored_callback_is_not_noted(tmp_path, code):
    assert report(submit(tmp_path, code, says="7")).notes == []


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("code", "text"),
    [
        ("Offer(0, 1, 2, 3)", "takes (sender, destination, price), but the call has 4 arguments"),
        ("Offer(0, 1, 2, cost=3)", "Offer has no field cost"),
        ("print(offer.cost)", "Offer has amount, destination, price and source"),
    ],
)
def test_an_unknown_field_is_reported_with_the_known_ones(tmp_path, code, text):
    verdict = grade_failing(tmp_path, code)
    assert text in verdict.happened + verdict.hint


@pytest.mark.parametrize(
    ("text", "correction"),
    [("_best", '("_best",).'), ("_best, round", '("_best", "round").'), ("yes", "")],
)
def test_a_string_of_stable_names_is_named_after_a_restart(tmp_path, text, correction):
    submit(tmp_path, "self.medium.wait_for_message(); assert False", stable=repr(text))
    result = run_plainly(tmp_path, type="async", crash="0@1s:1s")
    assert result.why.sentence.split("write stable = ")[-1] == correction


def test_a_string_of_stable_names_is_not_blamed_without_a_restart(tmp_path):
    submit(tmp_path, "assert False", stable="'_best'")
    assert run_plainly(tmp_path).why.sentence == ""


def test_a_string_of_stable_names_stores_nothing_as_in_old_recordings(tmp_path):
    submit(tmp_path, "self._best = 5; self.medium.wait_for_message()", stable="'_best'")
    assert run_plainly(tmp_path, type="async", crash="0@1s:1s").devices[0]._best == 0


def test_an_error_in_the_search_for_slips_leaves_the_steps(tmp_path, monkeypatch):
    monkeypatch.setattr(slips, "parse_file", lambda file: 1 / 0)
    submit(tmp_path, "assert False")
    assert run_plainly(tmp_path).why.steps


@pytest.mark.parametrize("stable", ["('best',)", "('_bets')"])
def test_a_misspelled_stable_name_is_named_after_a_restart(tmp_path, stable):
    submit(tmp_path, "self.medium.wait_for_message(); assert False", stable=stable)
    result = run_plainly(tmp_path, type="async", crash="0@1s:1s")
    assert result.why.sentence.endswith('did you mean "_best"?')


def test_a_todo_in_finished_work_is_a_leftover(tmp_path):
    verdict, _ = verdicts(submit(tmp_path, "todo('agree')", says="7"))
    assert (verdict.outcome, verdict.leftover_todos) == (Outcome.PASSED, ("agree",))


def test_a_pilot_run_without_its_todo_earns_no_points(tmp_path):
    def pilot(submission):
        assert submission.runs(devices=(2,), max_rounds=5).pilot()

    @case("PingPong")
    def test_first(submission):
        """A sentence."""
        pilot(submission)

    @case("PingPong")
    def test_second(submission):
        """A sentence."""
        pilot(submission)

    submission = submit(tmp_path, "todo('end')\n        while True: self.medium.receive()")
    _, verdict = verdicts(submission, [*get_cases(test_first), *get_cases(test_second)])
    assert verdict.outcome is Outcome.NOT_YET_IMPLEMENTED


def test_a_todo_in_unfinished_work_keeps_its_text(tmp_path):
    verdict, _ = verdicts(submit(tmp_path, "todo('agree')"))
    assert verdict.happened == "agree (demo.py, line 34)"


def test_reading_a_field_of_a_method_gets_a_hint(tmp_path):
    verdict = grade_failing(tmp_path, "self.medium.wait_for_message.price")
    assert "call the method wait_for_message with ()" in verdict.hint
