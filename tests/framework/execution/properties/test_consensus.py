"""What a run says of a King with a slip, of its liars, and of a file on the original template."""

from pathlib import Path

import pytest

from emulators.engine.scenarios.byzantine import DoubleVoter
from emulators.engine.scenarios.network import Network
from emulators.execution.runs.run import RunConfig, prepared

KING = """
from exercises.exercise6 import King as Given, Propose, most_common

class King(Given):
    def run(self):
        value = self._application.initial_value
        self.b_multicast({vote})
        self.medium.wait_for_next_round()
        votes = [{read} for message in self.medium.receive_all()]
        self._application.consensus_reached(most_common(votes)[0])
"""


def run(folder, check, **options):
    config = RunConfig(6, "King", "sync", 5, 1, folder, checks=(check,), **options)
    with prepared(config, quiet=True) as made:
        return made.go()


def result_of(folder, check, vote="Propose(value)", read="message.value()", **options):
    (folder / "exercise6.py").write_text(KING.format(vote=vote, read=read), encoding="utf-8")
    return run(folder, check, **options)


def test_a_vote_that_is_not_the_proposal_is_named(tmp_path):
    (violation,) = result_of(tmp_path, "own_vote", vote="Propose(self.index + 20)").violations
    assert "its first vote carries 2" in violation.reason


@pytest.mark.parametrize(
    ("read", "hint"), [("message.value", "write value()"), ("message", "a whole message")]
)
def test_a_decision_that_is_no_value_is_explained(read, hint, tmp_path):
    (violation,) = result_of(tmp_path, "validity", read=read).violations
    assert hint in violation.hint


def test_a_disagreement_shows_the_lies_and_names_the_liar(tmp_path):
    network = Network.parse({"byzantine": [{"device": 4, "class": DoubleVoter}]}, "a test")
    result = result_of(tmp_path, "agreement", network=network, decisions=(0, 1, 0, 1, 0))
    (violation,) = result.violations
    assert {device for kind, _, device, _ in violation.events if kind == "send"} == {4}
    assert result.properties[0].exempt() == {4: "byzantine"}


def test_decisions_that_are_only_printed_are_not_missed_in_a_run():
    folder = Path(__file__).parents[2] / "teaching" / "grading" / "originals"
    result = run(folder, "termination")
    assert result.properties[0].not_judged() == "nobody calls consensus_reached"
