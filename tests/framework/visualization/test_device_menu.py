"""A device's menu never moves, and what it leaves enabled is never refused."""

import random
from contextlib import closing
from pathlib import Path

import pytest

from emulators.base.usage_error import UsageError
from emulators.runs.run import RunConfig, in_steps
from emulators.scenarios.actions import Action
from emulators.visualization.device_menu import list_offers
from emulators.visualization.lookahead import Lookahead

SOLUTIONS = Path(__file__).parents[2] / "solutions"
RUNS = [(4, "SuzukiKasami", 4), (6, "PAXOS", 5), (11, "ChordNetwork", 6), (19, "TwoPhaseCommit", 4)]


def item_of(offer):
    """Return what identifies an item, whatever it suggests. Pause and Resume share one."""
    return offer.request.name if offer.request else offer.kind.replace("resume", "pause")


@pytest.mark.slow
@pytest.mark.parametrize("actions", [(), (Action(0, "live"),)], ids=["automatic", "live"])
@pytest.mark.parametrize(("lecture", "algorithm", "devices"), RUNS)
def test_a_random_walk_through_the_menus_is_never_refused(lecture, algorithm, devices, actions):
    rng = random.Random(1)
    options = {"seed": 1, "exercises": SOLUTIONS, "actions": actions}
    config = RunConfig(lecture, algorithm, "stepping", devices, **options)
    config, stepper = in_steps(config, operations=True)
    layouts = set()
    with closing(stepper), closing(Lookahead()) as lookahead:
        for _ in range(10):
            step = lookahead.describe_step(config, stepper, stepper.position, hurried=True)
            menus = [list_offers(step, index) for index in range(devices)]
            layouts.add(tuple(tuple(map(item_of, menu)) for menu in menus))
            enabled = [offer for menu in menus for offer in menu if not offer.refusal]
            weights = [8 if offer.request else 1 for offer in enabled]
            stepper.do(rng.choices(enabled, weights)[0].line)
            stepper.follow()
            stepper.go_to(stepper.position + rng.randrange(4))
    assert len(layouts) == 1


def test_a_request_that_is_over_keeps_its_place_and_says_why():
    options = {"seed": 1, "exercises": SOLUTIONS, "actions": (Action(0, "live"),)}
    config, stepper = in_steps(RunConfig(19, "TwoPhaseCommit", "stepping", 4, **options))
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.do("request 0 begin")
        stepper.follow()
        begin = list_offers(lookahead.describe_step(config, stepper, stepper.position), 0)[0]
    assert (begin.title, begin.refusal) == ("Begin the transaction", "the run has already started")


def test_a_request_that_restarts_the_run_is_disabled_if_the_start_would_refuse_it():
    config = RunConfig(2, "TerminatingRip", "stepping", 4, seed=1, exercises=SOLUTIONS)
    config, stepper = in_steps(config)
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.go_to(30)
        send = list_offers(lookahead.describe_step(config, stepper, 30, hurried=True), 0)[0]
        with pytest.raises(UsageError, match="no route"):
            stepper.do(send.line)
    assert "would start over" in send.refusal
