"""What a device's menu offers is never refused."""

import random
from contextlib import closing
from pathlib import Path

import pytest

from emulators.engine.scenarios.actions import Action
from emulators.execution.runs.run import RunConfig, in_steps
from emulators.support.base.usage_error import UsageError
from emulators.views.visualization.device_menu import build_request_offer, list_offers
from emulators.views.visualization.lookahead import Lookahead

SOLUTIONS = Path(__file__).parents[3] / "solutions"
RUNS = [(4, "SuzukiKasami", 4), (6, "PAXOS", 5), (11, "ChordNetwork", 6), (19, "TwoPhaseCommit", 4)]


@pytest.mark.slow
@pytest.mark.parametrize("actions", [(), (Action(0, "live"),)], ids=["automatic", "live"])
@pytest.mark.parametrize(("lecture", "algorithm", "devices"), RUNS)
def test_a_random_walk_through_the_menus_is_never_refused(lecture, algorithm, devices, actions):
    rng = random.Random(1)
    options = {"seed": 1, "exercises": SOLUTIONS, "actions": actions}
    config = RunConfig(lecture, algorithm, "stepping", devices, **options)
    config, stepper = in_steps(config, operations=True)
    with closing(stepper), closing(Lookahead()) as lookahead:
        for _ in range(10):
            step = lookahead.describe_step(config, stepper, stepper.position, hurried=True)
            offers = [offer for index in range(devices) for offer in list_offers(step, index)]
            offers = [offer for offer in offers if not offer.needs_values]
            weights = [8 if offer.request else 1 for offer in offers]
            stepper.do(rng.choices(offers, weights)[0].line)
            stepper.follow()
            stepper.go_to(stepper.position + rng.randrange(4))


def test_a_request_that_is_over_is_left_out():
    options = {"seed": 1, "exercises": SOLUTIONS, "actions": (Action(0, "live"),)}
    config, stepper = in_steps(RunConfig(19, "TwoPhaseCommit", "stepping", 4, **options))
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.do("request 0 begin")
        stepper.follow()
        offers = list_offers(lookahead.describe_step(config, stepper, stepper.position), 0)
    assert "request 0 begin" not in [offer.line for offer in offers]


def test_a_request_that_restarts_the_run_needs_other_values_if_the_start_would_refuse_it(snapshot):
    config = RunConfig(2, "TerminatingRip", "stepping", 4, seed=1, exercises=SOLUTIONS)
    config, stepper = in_steps(config)
    with closing(stepper), closing(Lookahead()) as lookahead:
        stepper.go_to(30)
        step = lookahead.describe_step(config, stepper, 30, hurried=True)
        send = list_offers(step, 0)[0]
        with pytest.raises(UsageError) as raised:
            stepper.do(build_request_offer(send.request, send.request.values).line)
    assert (send.request.name, send.needs_values) == ("send", True)
    assert (send.title, str(raised.value)) == snapshot
