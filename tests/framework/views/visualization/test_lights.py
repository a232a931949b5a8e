"""One indicator sums up all properties of a run, by the worst of their outcomes."""

from contextlib import closing

import pytest

from emulators.execution.runs.default_checks import with_default_checks
from emulators.execution.runs.run import RunConfig, in_steps
from emulators.views.visualization.description import Light
from emulators.views.visualization.failure.indicators import list_indicator_labels
from emulators.views.visualization.lookahead import Lookahead
from tests.framework.command_line import ROOT

OPEN_SO_FAR = Light("a", "a", None, "")
HOLDS = Light("b", "b", True, "")
VIOLATED = Light("word counts", "word counts", False, "", 7, sentence="Every word is counted.")
DEADLOCK = Light("deadlock", "deadlock", False, "", 9)
RAISED = Light("no failure", "no failure", False, "", 3)
BLOCKED = Light("all decide", "all decide", None, "", outcome="blocked")
UNJUDGED = Light("termination", "termination", None, "", outcome="not judged")
IDLE = Light("fairness", "fairness", None, "", outcome="nothing to judge")


@pytest.mark.parametrize(
    ("lights", "has_ended", "tone"),
    [
        pytest.param([OPEN_SO_FAR, IDLE], False, "good", id="so far"),
        pytest.param([HOLDS, HOLDS, HOLDS], True, "good", id="all hold"),
        pytest.param([HOLDS, HOLDS, IDLE], True, "good", id="some hold"),
        pytest.param([IDLE, IDLE], True, "", id="idle"),
        pytest.param([HOLDS, OPEN_SO_FAR, OPEN_SO_FAR], True, "open", id="left open"),
        pytest.param([OPEN_SO_FAR, UNJUDGED], False, "open", id="not judged"),
        pytest.param([HOLDS, UNJUDGED, BLOCKED], True, "open", id="blocked"),
        pytest.param([HOLDS, BLOCKED, VIOLATED], False, "bad", id="violated"),
        pytest.param([HOLDS, DEADLOCK], True, "bad", id="deadlock"),
        pytest.param([HOLDS, RAISED], True, "bad", id="raised"),
    ],
)
def test_the_indicator_names_the_worst_outcome(lights, has_ended, tone, snapshot):
    label = list_indicator_labels(lights, has_ended)[0]
    assert label.tone == tone
    assert label.text == snapshot


def test_several_violations_lead_to_the_first_and_are_counted_in_a_narrow_line(snapshot):
    labels = list_indicator_labels([DEADLOCK, VIOLATED], True)
    assert {(label.tone, label.step) for label in labels} == {("bad", 7)}
    assert [label.text for label in labels] == snapshot


@pytest.mark.slow
@pytest.mark.parametrize(
    ("run", "actions", "tone"),
    [
        pytest.param((6, "PAXOS", "sync", 5), [], "good", id="no fault"),
        pytest.param((6, "PAXOS", "sync", 5), ["crash 4"], "open", id="exempt device"),
        pytest.param(
            (10, "BlockchainNetwork", "sync", 4), ["partition 0 1"], "open", id="partition of 4"
        ),
        pytest.param(
            (10, "BlockchainNetwork", "sync", 6), ["partition 0 1"], "open", id="partition of 6"
        ),
        pytest.param((10, "BlockchainNetwork", "sync", 4), ["crash 0"], "open", id="failed run"),
    ],
)
def test_the_indicator_is_green_only_if_nothing_was_left_out(run, actions, tone, snapshot):
    config, stepper = in_steps(with_default_checks(RunConfig(*run, 1, ROOT / "tests/solutions")))
    with closing(stepper), closing(Lookahead()) as lookahead:
        for action in actions:
            stepper.do(action)
        stepper.finish()
        end = lookahead.describe_step(config, stepper, stepper.position)
    label = list_indicator_labels(end.lights, end.is_end, end.failure, end.caveat)[0]
    assert label.tone == tone
    assert (label.text, end.detail) == snapshot


@pytest.mark.slow
@pytest.mark.parametrize(
    ("run", "action"),
    [
        ((9, "MapReduceNetwork", "sync", 6), "crash 1"),
        ((19, "TwoPhaseCommit", "sync", 4), "crash 0"),
        ((19, "TwoPhaseCommit", "sync", 4), "crash 1"),
        ((1, "Gossip", "sync", 4), "crash 0"),
    ],
)
def test_the_end_of_a_run_is_told_without_the_name_of_a_property(run, action):
    config, stepper = in_steps(with_default_checks(RunConfig(*run, 1, ROOT / "tests/solutions")))
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.go_to(5)
        stepper.do(action)
        stepper.finish()
        end = lookahead.describe_step(config, stepper, stepper.position)
        verdict = lookahead.findings.verdict
    label = list_indicator_labels(end.lights, end.is_end, end.failure, end.caveat)[0]
    shown = " ".join([label.text, end.detail, str(verdict.without_property_names())])
    names = [judgement.name for judgement in verdict.judgements if "_" in judgement.name]
    assert names
    for jargon in ("exempt", "violated", *names):
        assert jargon not in shown


def test_a_run_without_properties_has_no_indicator():
    assert list_indicator_labels([], True) == []
