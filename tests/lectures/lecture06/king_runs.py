"""Checks the honest devices in runs of King, and exposes programs that bypass the algorithm."""

from contextlib import suppress
from enum import Enum, auto

from emulators.api.lectures import Limits, consensus
from emulators.api.suites import CouldNotRun, NothingToCheck
from lectures.lecture06_consensus import original_properties
from tests.lectures.lecture06.forged_votes import (
    require_decisions_to_follow_votes,
    require_majority_to_beat_any_device,
)
from tests.lectures.lecture06.king_checks import (
    SIDES,
    DecidesWhatItHasHeard,
    IsOutvoted,
    the_king_reads_the_votes,
)
from tests.lectures.lecture06.lies import find_renamed_votes
from tests.lectures.lecture06.proposals import TEN_VALUES
from tests.lectures.lecture06.runs import (
    ASYNC_LIMITS,
    LONG_DELAYS,
    build_async_runs,
    build_hostile_runs,
    build_sync_runs,
    perform_unanimous_run,
)

LENIENT_CLASSES = {
    consensus.Agreement: original_properties.Agreement,
    consensus.Decision: original_properties.Decision,
    consensus.ByzantineIntegrity: original_properties.ByzantineIntegrity,
}
"""What replaces each property for a King from the original course, which need not have validity."""


class RuleUse(Enum):
    """What the rules of King mean in a case.

    Most of them matter only against a liar, so only the cases that try many liars can tell whether
    a broken rule is harmless. In the others, the rules at most explain a failure.
    """

    IGNORE = auto()
    EXPLAIN = auto()
    REQUIRE = auto()


def check_honest_devices(
    submission,
    *guarantees,
    devices,
    faulty=(),
    other_checks=(),
    rule_use=RuleUse.EXPLAIN,
    **options,
):
    """Check runs with rounds, and return whether any of them had something to check.

    `guarantees` are subclasses of `consensus.Consensus`, which exempt the `faulty` devices.
    `options` are those of `Submission.runs`. The result can be False only for a file from the
    original course, whose devices may choose their values freely, and may include a liar already.
    """
    if submission.is_original:
        return check_original_king(submission, guarantees, devices, faulty, other_checks, **options)
    # If a run fails, the report looks among smaller runs for a shorter example. Three devices need
    # only one phase, but tolerate no liar. With a liar, try many seeds of the first size instead.
    small_run_options = {"devices": devices[:1], "seeds": 30} if faulty else {"devices": (3, 4)}
    runs = build_sync_runs(submission, devices=devices, smaller=[small_run_options], **options)
    properties = [guarantee(faulty=faulty) for guarantee in guarantees]
    satisfy_with_rules(runs, [*other_checks, *properties], rule_use)
    return True


def check_original_king(submission, guarantees, sizes, faulty, other_checks, **options):
    """Check the `guarantees` for a King from the original course, in networks of these `sizes`.

    The `faulty` devices are exempt, as are any that the student has programmed to lie. Those may
    depend on the size, so each size is checked separately. Returns whether any run had something to
    check.
    """
    # That course lets devices choose their values, so validity is left out.
    classes = [LENIENT_CLASSES[cls] for cls in guarantees if cls is not consensus.Validity]
    vote_fields = find_renamed_votes(submission)
    has_checked_any = False
    for size in sizes:
        liars = find_built_in_liars(submission, size, vote_fields)
        properties = [
            cls(faulty=faulty, liars=liars, reads_output=True, vote_fields=vote_fields)
            for cls in classes
        ]
        try:
            runs = build_sync_runs(submission, devices=(size,), **options)
            runs.satisfy(*other_checks, *properties)
        except NothingToCheck:
            continue
        has_checked_any = True
    return has_checked_any


def find_built_in_liars(submission, devices, vote_fields=()):
    """Return the devices that the student has programmed to lie, in a network of size `devices`.

    Only files from the original course have such liars. A unanimous run reveals them.
    """
    run = perform_unanimous_run(submission, devices, proposal=1)
    return original_properties.find_liars(run, vote_fields)


def satisfy_with_rules(runs, checks, rule_use):
    """Require that `runs` pass the `checks`, and apply the rules of King as `rule_use` says.

    With `IGNORE`, the rules are not checked. With `REQUIRE`, they are checked along with the
    checks. With `EXPLAIN`, they are checked only if a check fails, to give a better reason.
    """
    if rule_use is RuleUse.IGNORE:
        runs.satisfy(*checks)
        return
    if rule_use is RuleUse.EXPLAIN:
        if runs.passes(*checks, until_failure=True):
            return
        # A broken rule is closer to the mistake, so report it, if the rules can follow the program.
        with suppress(CouldNotRun):
            runs.satisfy_only(the_king_reads_the_votes)
            runs.satisfy(rules=["king_rules"])
    runs.satisfy(*checks, rules=["king_rules"])


def can_check_king_rules(submission):
    """Return whether a program uses rounds and messages so that `king_rules` can follow it."""
    run = perform_unanimous_run(submission, devices=5, proposal=1, checks=("king_rules",))
    return "king_rules" in run.judged


def build_async_king_runs(submission, runs, devices):
    """Return this number of `runs` of `AsyncKing`, in which the adversary delays messages."""
    # If a run fails, the report looks among these smaller runs for a shorter example.
    small_run_options = {
        "types": ("async",),
        "devices": (3, 4),
        "seeds": 10,
        "latency": LONG_DELAYS,
        "limits": ASYNC_LIMITS,
    }
    # With many values, votes are often tied, and each device may break the tie differently.
    constants = {"NUMBER_OF_VALUES": (10,)}
    return build_hostile_runs(
        submission, runs=runs, devices=devices, constants=constants, smaller=[small_run_options]
    )


# -- programs that bypass the algorithm


def require_decisions_from_messages(submission):
    """Fail a program whose devices agree through the class variables of their application.

    The two sides of a partition propose different values, and neither may decide the other's. King
    need not survive a partition, so nothing else counts in this run, not even a failure.
    """
    if submission.is_original:
        require_decisions_to_follow_votes(submission)
        return
    default_value = submission.constant("DEFAULT_VALUE", 0)
    # A device may decide the default value without a message, so neither side proposes it.
    left_value, right_value, *_ = [value for value in (7, 4, 5) if value != default_value]
    left_side, right_side = SIDES
    proposals = [left_value] * len(left_side) + [right_value] * len(right_side)
    runs = submission.with_seeds(1).runs(
        types=("sync",),
        devices=(len(proposals),),
        network={"partition": [{"groups": SIDES}]},
        decisions=lambda devices, seed: proposals,
        settings=TEN_VALUES,
        limits=Limits(rounds=20, messages=2_000),
    )
    runs.satisfy_only(DecidesWhatItHasHeard((left_value, right_value)))


def require_no_dictator(submission):
    """Fail a program in which the proposal of one device always wins.

    Each device in turn is the only one to propose a small value. A correct program may always
    decide the minimum, so a device is a dictator only if it then also wins with a large value.
    """
    if submission.is_original:
        require_majority_to_beat_any_device(submission)
        return
    small_value = 1
    large_value = 9
    for outsider in range(5):
        runs = build_outsider_run(submission, outsider, small_value)
        violations = runs.observe(IsOutvoted(outsider, small_value)).violations
        if any(violation.property == IsOutvoted.name for violation in violations):
            runs = build_outsider_run(submission, outsider, large_value)
            runs.satisfy_only(IsOutvoted(outsider, large_value))


def build_outsider_run(submission, outsider, value):
    """Return `Runs` with one run of five devices, in which only `outsider` proposes `value`.

    All other devices propose 5.
    """
    proposals = [value if device == outsider else 5 for device in range(5)]
    return build_async_runs(
        submission.with_seeds(1),
        devices=(5,),
        decisions=lambda devices, seed: proposals,
        settings=TEN_VALUES,
    )
