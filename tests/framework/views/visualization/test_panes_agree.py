"""The headline, the table, the state and the diagram of a step show one and the same instant."""

import re
from contextlib import closing
from itertools import takewhile

import pytest

from emulators.execution.runs.run import RunConfig, in_steps
from emulators.views.visualization.lookahead import Lookahead
from emulators.views.visualization.narration.reasons import NO_ANSWER
from emulators.views.visualization.narration.scene import Scene
from emulators.views.visualization.sentences import to_plain_text
from tests.exercise_runs import SOLUTIONS
from tests.framework.views.visualization.sentence_facts import has_template

MAX_STEPS = 120
PAYLOAD = r"\d+#\d+"
RUNS = [
    (2, "RipCommunication", 5),
    (4, "Centralised", 4),
    (4, "RicartAgrawala", 3),
    (4, "SuzukiKasami", 4),
    (4, "TokenRing", 4),
    (4, "Maekawa", 4),
    (5, "ReliableMulticast", 3),
    (5, "COMulticast", 3),
    (6, "PAXOS", 5),
    (7, "Bully", 5),
    (8, "GfsNetwork", 7),
    (10, "BlockchainNetwork", 4),
    (14, "BoundedBuffer", 3),
    (16, "Sanders", 4),
    (18, "Replication", 6),
]
# What a headline claims, and what the row of its device must then match. A snapshot lists the
# claims that each run makes, so that its diff shows if a rewording has put one out of use.
CLAIMS = {
    r"delivers (\d+#\d+)": r"delivered=[^;]*\b{}\b",
    r"holds back (\d+#\d+)": r"held back=[^;]*\b{}\b",
    r"(?:gets|has) the token": r"token=",
    r"it has no token": r"^(?!.*token=)",
    r"(?:has promised|promises) (#\d+)": r"promised={};",
    r"it has only (\d+) of \d+ (?:votes|grants)": r"(?:votes|grants)={} ",
    r"defers the request": r"^(?!.*granted=;)",
    r"becomes the leader|wins term": r"role=leader",
    r"adds block (\w+)": r"chain=[^;]*{};",
    r"enters(?! term)": r"inside",
}


def format_row(marks):
    def format_value(mark):
        cells = " ".join(cell.text for cell in mark.cells)
        return mark.text or cells or " ".join(map(str, mark.numbers))

    return " ".join(f"{mark.name or mark.kind}={format_value(mark)};" for mark in marks)


def list_attributes(state_lines):
    return tuple(takewhile(lambda line: not line.is_function, state_lines))


def has_token(marks):
    return any(mark.kind == "holds" and mark.name == "token" for mark in marks)


def describe_run(config, actions=()):
    """Return the first steps of a run, and its events. `actions` are pairs of step and text."""
    config, stepper = in_steps(config, operations=True)
    with closing(stepper), closing(Lookahead()) as lookahead:
        for position, action in actions:
            stepper.go_to(position)
            stepper.do(action, as_shown=True)
        steps = (lookahead.describe_step(config, stepper, number) for number in range(1, MAX_STEPS))
        return list(takewhile(lambda step: not step.is_end, steps)), lookahead.rows


@pytest.fixture
def real_states(monkeypatch):
    """Each device's row and attributes, in all the combinations that it has really had."""
    real_states = set()
    take_snapshot = Scene.take_snapshot

    def take_and_record(scene, index, *arguments, **options):
        snapshot = take_snapshot(scene, index, *arguments, **options)
        real_states.add((index, format_row(snapshot.marks), list_attributes(snapshot.state.lines)))
        return snapshot

    monkeypatch.setattr(Scene, "take_snapshot", take_and_record)
    return real_states


def check_table_against_state(step, real_states):
    for view in step.devices:
        shown = (view.index, format_row(view.marks), list_attributes(view.state))
        assert shown in real_states, f"step {step.number} shows a state that no device had"


def check_headline_against_table(step):
    """Return the claims that the headline makes, after checking them."""
    headline = to_plain_text(step.sentence)
    view = step.devices[step.actor]
    row = " ".join([format_row(view.marks), *view.flags])
    claims = set()
    for claim, evidence in CLAIMS.items():
        if match := re.search(claim, headline):
            assert re.search(evidence.format(*match.groups()), row), (step.number, headline, row)
            claims.add(claim)
    return claims


def check_headline_against_arrows(step, rows):
    headline = to_plain_text(step.sentence)
    if payloads := re.findall(PAYLOAD, headline):
        assert any(payload in rows[step.event].text for payload in payloads), headline
    if step.broadcast:
        assert len({rows[row].text for row in step.broadcast.rows}) == 1, headline


def check_token_is_somewhere(step, rows):
    """A token may be missing only while its receiver has yet to finish the turn in which it came.

    A program may store the token late in that turn, or pass it on without ever storing it.
    """
    moves = [row for row in rows[: step.rows] if has_token(row.marks)]
    if moves and moves[-1].kind == "receive":
        is_same_turn = (step.actor, step.time) == (moves[-1].device, moves[-1].time)
        assert is_same_turn or any(has_token(view.marks) for view in step.devices), step.number


@pytest.mark.slow
@pytest.mark.parametrize(("timing", "seed"), [("sync", 1), ("async", 7)])
@pytest.mark.parametrize(("lecture", "algorithm", "devices"), RUNS)
def test_the_panes_of_each_step_agree(
    lecture, algorithm, devices, timing, seed, real_states, snapshot
):
    steps, rows = describe_run(RunConfig(lecture, algorithm, timing, devices, seed, SOLUTIONS))
    claims = set()
    for step in steps:
        check_table_against_state(step, real_states)
        claims |= check_headline_against_table(step)
        check_headline_against_arrows(step, rows)
        check_token_is_somewhere(step, rows)
    assert sorted(claims) == snapshot


@pytest.mark.slow
def test_a_relayed_payload_is_in_the_table_when_the_headline_delivers_it():
    config = RunConfig(5, "ReliableMulticast", "sync", 3, 1, SOLUTIONS)
    steps, _ = describe_run(config, actions=[(2, "crash 0")])
    step = next(step for step in steps if step.key_moment and step.key_moment.lecture_sentence)
    payload = re.search(PAYLOAD, to_plain_text(step.key_moment.lecture_sentence))[0]
    assert re.search(rf"delivered=[^;]*\b{payload}\b", format_row(step.devices[step.actor].marks))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("algorithm", "devices", "number"),
    [
        pytest.param("RicartAgrawala", 3, 9, id="RicartAgrawala"),
        pytest.param("SuzukiKasami", 4, 10, id="SuzukiKasami"),
    ],
)
def test_a_headline_gives_the_reason_that_is_the_lesson(algorithm, devices, number, snapshot):
    steps, _ = describe_run(RunConfig(4, algorithm, "sync", devices, 1, SOLUTIONS))
    (step,) = (step for step in steps if step.number == number)
    assert to_plain_text(step.sentence) == snapshot


def test_maekawa_counts_each_grant_at_its_own_step():
    steps, _ = describe_run(RunConfig(4, "Maekawa", "sync", 4, 1, SOLUTIONS))
    rows = [format_row(step.devices[1].marks) for step in steps if step.number in (20, 21)]
    assert rows == ["votes=1 3;", "votes=2 3;"]


VOTE = """
from emulators.api.students import Device, MessageStub

class Ask(MessageStub): ...
class Yes(MessageStub): ...

class Vote(Device):
    def run(self):
        self.voted_for = None
        if self.index > 0:
            self.medium.send(Ask(self.index, 0))
        self.medium.wait_for_next_round()
        for message in self.medium.receive_all():
            if isinstance(message, Ask):
                if self.voted_for is None:
                    self.voted_for = message.source
                    self.medium.send(Yes(self.index, message.source))
"""


def test_a_students_own_algorithm_gets_its_condition_as_the_reason(tmp_path):
    (tmp_path / "exercise1.py").write_text(VOTE, encoding="utf-8")
    steps, _ = describe_run(RunConfig(1, "Vote", "sync", 3, 1, tmp_path))
    headlines = [to_plain_text(step.sentence) for step in steps]
    refusal = next(headline for headline in headlines if has_template(headline, NO_ANSWER))
    assert refusal.endswith("voted_for is 1")
