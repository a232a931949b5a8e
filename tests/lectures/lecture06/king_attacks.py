"""Tests King against Byzantine devices, which the grader creates by changing their messages.

A parameter called `lies` is the result of `find_lies`. With 5 to 8 devices, King tolerates one
liar, and devices 0 and 1 are the kings. With 9 to 12, it tolerates two, and has three kings.
"""

from emulators.api.lectures import consensus
from emulators.api.suites import Failed, NotAsked, byzantine
from tests.lectures.lecture06.king_checks import AGREEMENT, BYZANTINE_CONSENSUS
from tests.lectures.lecture06.king_runs import (
    RuleUse,
    check_honest_devices,
    find_built_in_liars,
    require_no_dictator,
)
from tests.lectures.lecture06.lies import build_liar_scenario, find_lies, find_renamed_votes
from tests.lectures.lecture06.proposals import (
    build_few_values_options,
    build_unanimous_options,
    list_alternating_bits,
    list_equal_bits,
)

HAS_A_LIAR = "the original course asks for one liar, and this file already has one"


def require_integrity_despite_liars(submission, lies):
    """Require that if all honest devices propose one value, they decide it, whoever lies.

    `lies` are the values that a liar may send, from `find_lies`. Raises `NotAsked` if no run had
    anything to check.
    """

    def check_integrity(behavior, liars, **options):
        """Check runs in which `liars` lie, and return whether there was anything to check."""
        scenario = build_liar_scenario(behavior, lies, liars)
        return check_honest_devices(
            submission, consensus.ByzantineIntegrity, faulty=liars, network=scenario, **options
        )

    # Each device in turn is the only liar, in networks of these sizes.
    sizes_by_liar = {0: (5, 9), 1: (5, 9), 4: (5, 9), 2: (5,), 3: (5,)}
    has_checked_any = False
    for liar, sizes in sizes_by_liar.items():
        has_checked_any |= check_integrity(
            byzantine.Divider, [liar], devices=sizes, seeds=2, decisions=list_equal_bits
        )
    # Then the first two kings lie together, in a network that tolerates two liars.
    single_value = build_few_values_options(submission, value_count=1)
    has_checked_any |= check_integrity(
        byzantine.Stubborn, [0, 1], devices=(10,), seeds=2, **single_value
    )
    if not has_checked_any:
        raise NotAsked(
            "the original course lets devices choose their values, and these devices "
            "were never seen to all propose the same one"
        )


def require_kings_to_break_a_tie(submission, lies):
    """Require agreement on a tied vote, with one liar in a network that tolerates two.

    That takes more than one king, but neither the last phase nor the exact threshold.
    """
    require_agreement_on_split_votes(submission, lies, size=10, liars=(0, 1, 9))


def require_agreement_on_split_votes(submission, lies, size=5, liars=range(5)):
    """Require agreement if the devices propose 0 and 1 in turn, and any one of `liars` lies."""
    for liar in liars:
        check_honest_devices(
            submission,
            *AGREEMENT,
            faulty=[liar],
            network=build_liar_scenario(byzantine.Divider, lies, [liar]),
            devices=(size,),
            seeds=1,
            decisions=list_alternating_bits,
        )


def require_agreement_whoever_lies(submission, lies, seeds):
    """Require consensus and the rules of King against random lies, whichever device tells them.

    `seeds` is the number of seeds for a liar that is a king (device 0 or 1). Other liars are less
    dangerous, so they get a third as many.
    """
    fewer_seeds = seeds // 3
    seeds_by_liar = {0: seeds, 1: seeds, 2: fewer_seeds, 3: fewer_seeds, 4: fewer_seeds}
    has_checked_any = False
    for liar, seed_count in seeds_by_liar.items():
        has_checked_any |= check_against_random_lies(
            submission, lies, [liar], devices=(5, 6, 7), seeds=seed_count
        )
    if not has_checked_any:
        raise NotAsked(HAS_A_LIAR)
    if not submission.is_original:  # In that course, f may be fixed at 1.
        for liars in ([0, 1], [2, 5]):
            check_against_random_lies(submission, lies, liars, devices=(9, 10), seeds=fewer_seeds)


def check_against_random_lies(submission, lies, liars, devices, seeds):
    """Check close votes in which `liars` often lie. Return whether there was anything to check."""
    return check_honest_devices(
        submission,
        *BYZANTINE_CONSENSUS,
        faulty=liars,
        network=build_liar_scenario(byzantine.TwoFaced, lies, liars, probability=0.7),
        rule_use=RuleUse.REQUIRE,
        devices=devices,
        seeds=seeds,
        **build_few_values_options(submission, value_count=2),
    )


def require_agreement_despite_divider(submission):
    """Require agreement if a liar divides five devices, whether or not their proposals differ."""
    lies = find_lies(submission)
    require_agreement_on_split_votes(submission, lies)
    scenario = build_liar_scenario(byzantine.Divider, lies, [0])
    options = {"devices": (5,), "seeds": 2, "decisions": list_equal_bits}
    check_honest_devices(submission, *AGREEMENT, faulty=[0], network=scenario, **options)


def require_agreement_despite_pretender(submission):
    """Require agreement even if a liar pretends to be the king, by sending in the king's round.

    This is for a file from the original course. That course does not expect such messages, so only
    a disagreement counts as a failure.
    """
    vote_fields = find_renamed_votes(submission)
    # If the file has a liar of its own, use that device, so that there still is only one.
    liar = min(find_built_in_liars(submission, devices=5, vote_fields=vote_fields), default=4)
    scenario = build_liar_scenario(byzantine.Pretender, find_lies(submission), [liar])
    close_votes = build_few_values_options(submission, value_count=2)
    try:
        has_checked_any = check_honest_devices(
            submission,
            *AGREEMENT,
            faulty=[liar],
            network=scenario,
            devices=(5, 6),
            seeds=20,
            **close_votes,
        )
    except Failed as failure:
        raise convert_pretender_failure(failure, liar) from None
    if not has_checked_any:
        raise NotAsked(HAS_A_LIAR)


def convert_pretender_failure(failure, liar):
    """Return the exception to raise instead of `failure`, given that `liar` spoke out of turn."""
    if failure.check != consensus.Agreement.name:
        return NotAsked(
            "the original course expects one vote per device, and these devices get "
            "stuck when they receive other messages"
        )
    situation = f"device {liar} lies, and also sends in another king's round"
    hint = "in round 2 only the message whose `source` is the king counts"
    return Failed(f"{situation}: {failure.happened}", failure.expected, hint, failure.evidence)


def require_agreement_despite_second_liar(submission):
    """Require that nine devices reach consensus if another device lies in addition to device 0.

    This exposes a program that simply distrusts device 0, and trusts all others.
    """
    if submission.is_original:  # In that course, f may be fixed at 1.
        require_no_dictator(submission)
        return
    lies = find_lies(submission)
    unanimity = build_unanimous_options(submission)
    for liar in (1, 2, 8):
        scenario = build_liar_scenario(byzantine.Divider, lies, [liar])
        options = {"faulty": [0, liar], "network": scenario, "devices": (9,), "seeds": 1}
        check_honest_devices(submission, *BYZANTINE_CONSENSUS, **options, **unanimity)
        check_honest_devices(submission, *AGREEMENT, **options, decisions=list_alternating_bits)
