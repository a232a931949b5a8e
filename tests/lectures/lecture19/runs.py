"""The steps of which the cases of lecture 19 consist. Each performs some runs, and checks them.

A step raises `Failed` if the program fails in it. Its `options` describe the runs, and are those
of `build_runs`.
"""

from emulators.api.lectures import Limits, required
from emulators.api.suites import Failed, NotYetImplemented
from lectures.lecture19_commit.given import COORDINATOR
from lectures.lecture19_commit.rules import KeptPromise, SoundDecision
from tests.lectures.lecture19.faults import MessageFaultAdversary, find_targets
from tests.lectures.lecture19.stories import a_bank_is_never_asked

SYNC = ("sync",)
NO_BANK = -1

SAFETY = ("validity", "atomicity")
RULES = ("coordinator_rules", "participant_rules")
"""A case keeps three quarters of its points if the program breaks only these."""
INVARIANTS = (SoundDecision, KeptPromise)
"""The parts of the rules on which atomicity rests. They must hold even if a rule is broken."""

BANK_1_TIMES_OUT_FIRST = {"clock": [{"device": [COORDINATOR, 2], "drift": -0.9}]}
"""A network in which the timeouts of the coordinator and of bank 2 take ten times as long."""


# -- runs and networks


def build_runs(submission, closed=NO_BANK, show="", **options):
    """Return one asynchronous run with a coordinator and two banks, unless `options` say otherwise.

    `closed` is the bank whose account refuses, and `show` names one of the student's scenarios in
    `BLOCKING`. `options` go to `Submission.runs`, such as `devices`, `network` or `story`.
    """
    return _with_defaults(submission, closed, show).runs(**options)


def _with_defaults(submission, closed, show=""):
    return submission.with_defaults(
        types=("async",),
        devices=(3,),
        seeds=1,
        limits=Limits(messages=3_000),
        mix=(),
        settings={"CLOSED": closed, "SHOW": show},
    )


def build_network(distant_bank):
    """Return a network in which one bank is as slow as the text allows, and all others are fast."""
    slow_link = {"from": COORDINATOR, "to": distant_bank, "both": True, "latency": "0.09s"}
    return {"latency": "0.01s", "link": [slow_link]}


# -- the general steps


def require_promises(submission, *extra_checks, **options):
    """Require all that the algorithm promises, including that the banks decide in the end."""
    runs = build_runs(submission, **options)
    check_with_rules(runs, *extra_checks, *list_guarantees(submission))


def require_safety(submission, **options):
    """Require that no bank decides wrongly. Use this for a story that may end before all decide."""
    check_with_rules(build_runs(submission, **options), *SAFETY)


def require_promises_under_stress(submission, runs, **bounds):
    """Require all that the algorithm promises, in runs with random faults.

    `runs` is the number of runs, and `bounds` are passed on to `Submission.stress`.
    """
    stress_runs = submission.stress(runs=runs, settings={"SHOW": ""}, **bounds)
    check_with_rules(stress_runs, *list_guarantees(submission))


def inject_at_each_message(submission, faults, then=(), guarantees=None, closed=NO_BANK, **options):
    """Check a run without faults, and then try each of `faults` at each of its messages.

    `then` is a list of second faults. Each faulty run is repeated with each second fault, at each
    later message. `guarantees` are the properties to check; the default is all that the algorithm
    promises. `options` are those of `build_runs`.
    """
    if guarantees is None:
        guarantees = list_guarantees(submission)
    runs = _with_defaults(submission, closed).at_each_message(
        faults, then=then, targets=find_targets, adversary=MessageFaultAdversary, **options
    )
    check_with_rules(runs, *guarantees)


def check_with_rules(runs, *guarantees):
    """Check runs for some guarantees, and for the lecture's rules.

    A program that breaks only rules keeps part of the points, provided that it still satisfies the
    weaker `INVARIANTS`.
    """
    runs.satisfy(*guarantees, rules=RULES, fallback=INVARIANTS)


def list_guarantees(submission):
    """Return the names of the properties that the case's algorithm promises, without the rules."""
    return [name for name in submission.promises if name not in RULES]


# -- steps for particular tasks


def require_every_vote(submission):
    """Fail a program that commits without the vote of a bank.

    Timeouts belong to task 3, so a device may get stuck or fail while it waits for that vote. Every
    failure except a violation of safety is therefore ignored.
    """
    try:
        build_runs(submission, story=a_bank_is_never_asked).satisfy(*SAFETY)
    except NotYetImplemented:
        pass
    except Failed as failure:
        if failure.check in SAFETY:
            raise


def require_blocking_scenario(submission, name, check):
    """Require that the student's scenario `BLOCKING[name]` of task 5 passes `check` safely."""
    # This run serves only to load the student's file, and see if the scenario is filled in.
    for run in build_runs(submission, types=SYNC):
        scenarios = required(run.module, "BLOCKING")
        if isinstance(scenarios, dict) and not scenarios.get(name):
            raise NotYetImplemented(f'BLOCKING["{name}"] is empty')
    # A bank that would not decide even without faults, or that decides as it likes, proves nothing.
    build_runs(submission, types=SYNC).satisfy(*list_guarantees(submission))
    build_runs(submission, show=name, types=SYNC).satisfy(check, *SAFETY)
