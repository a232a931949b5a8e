"""Chooses the runs of Paxos for the suite of lecture 6, and checks its rules in them."""

from contextlib import contextmanager
from dataclasses import replace
from functools import partial

from emulators.api.lectures import Limits, consensus, frozen
from emulators.api.suites import Failed, NotYetImplemented
from lectures.lecture06_consensus.paxos_safety import KeptPromises, SafeProposals
from tests.lectures.lecture06.paxos_checks import CRASH_TOLERANCE, a_rival_proposes
from tests.lectures.lecture06.paxos_stories import (
    LATE_PROPOSER_TIMEOUT,
    CrashesTheFirstProposer,
    CrashesTheRival,
    a_chosen_value_outlives_its_proposer,
    build_duel_story,
    few_requests_arrive,
    the_chosen_value_is_outnumbered,
)
from tests.lectures.lecture06.proposals import (
    TEN_VALUES,
    build_distinct_proposals,
    build_equal_proposals,
)
from tests.lectures.lecture06.runs import build_async_runs, build_hostile_runs

RULES = ("proposer_rules", "acceptor_rules")
LATE_PROPOSER_LIMITS = Limits(time=2 * LATE_PROPOSER_TIMEOUT, messages=20_000)


# -- runs


def build_paxos_runs(submission, devices, **options):
    """Return ordinary runs of Paxos. `options` are those of `Submission.runs`.

    The original template takes half of the acceptors for a majority. That is not the student's
    mistake, so such a file gets only the odd sizes among `devices`, if there are any.
    """
    if not submission.is_original:
        small_run_options = {"devices": (3,), "seeds": 8}
        return build_async_runs(submission, devices=devices, smaller=[small_run_options], **options)
    odd_sizes = [size for size in devices if size % 2 == 1]
    return build_async_runs(submission, devices=odd_sizes or devices, **options)


def build_deciding_runs(submission, devices, **options):
    """Return runs as `build_paxos_runs` does, for a case that checks what the devices decide.

    The original template's learner believes the first acceptor that it hears from. That is not the
    student's mistake, so all devices of such a file propose the same value.
    """
    if submission.is_original:
        options["decisions"] = build_equal_proposals(3)
    return build_paxos_runs(submission, devices, **options)


def build_delayed_runs(submission, runs):
    """Return this number of `runs`, in which the adversary delays messages.

    The original template takes half of the acceptors for a majority, so it gets only odd sizes.
    """
    devices = (3, 5) if submission.is_original else (3, 4, 5)
    return build_hostile_runs(submission, runs=runs, faults=("delay",), devices=devices)


def build_runs_with_retries(submission, seeds):
    """Return runs in which most attempts fail, so that the proposers have to make many."""
    return build_async_runs(submission, story=few_requests_arrive, devices=(3, 5, 7), seeds=seeds)


def skip_seeds(submission, count):
    """Return a copy of the submission whose runs leave out the first `count` seeds."""
    return replace(submission, first=submission.first + count)


def crash_any_device(devices, seed):
    """Return a scenario in which the seed chooses a device, and the round in which it crashes."""
    return {"crash": [{"device": seed % devices, "at": f"{seed}r"}]}


def crash_last_device_early(devices, seed):
    """Return a scenario in which the proposer with the largest number crashes in its first attempt.

    The seed chooses one of the four rounds of that attempt.
    """
    round_number = 1 + seed % 4
    return {"crash": [{"device": devices - 1, "at": f"{round_number}r"}]}


# -- the rules, and the invariants that a program must still keep if it breaks one


def require_proposer_rules(runs, *guarantees):
    """Require the `guarantees` in the `runs`, and check the lecture's rules for proposers.

    A program that breaks a rule may still be a correct variant of Paxos. It then has to keep the
    invariant that the rules exist to protect.
    """
    runs.satisfy(*guarantees, rules=["proposer_rules"], fallback=[SafeProposals])


def require_acceptor_rules(runs, *guarantees):
    """Require the `guarantees` in the `runs`, and check the lecture's rules for acceptors.

    A program that breaks a rule may still be a correct variant of Paxos. It then has to keep the
    invariant that the rules exist to protect.
    """
    runs.satisfy(*guarantees, rules=["acceptor_rules"], fallback=[KeptPromises])


def require_all_rules(runs, *guarantees):
    """Require the `guarantees` in the `runs`, and check all of the lecture's rules for Paxos.

    A program that breaks a rule may still be a correct variant of Paxos. It then has to keep the
    invariants that the rules exist to protect.
    """
    runs.satisfy(*guarantees, rules=RULES, fallback=[SafeProposals, KeptPromises])


# -- competing proposers


def require_rivals(submission):
    """Fail a program with a single proposer, which keeps all rules because it has no rival."""
    if submission.is_original:  # Its devices may leave it to chance whether they propose.
        build_runs_without_first_proposer(submission).satisfy_once(a_rival_proposes)
        return
    runs = build_async_runs(submission, devices=(3,), seeds=1, adversary=CrashesTheFirstProposer)
    runs.satisfy(a_rival_proposes)


def build_runs_without_first_proposer(submission):
    return build_async_runs(
        submission.with_seeds(4), devices=(5,), adversary=CrashesTheFirstProposer
    )


def require_competing_values(submission):
    """Fail a file from the original course that keeps the rules only because no values compete.

    On that template, devices end at the first acceptance, and a proposer need not try again. So no
    ordinary run has a proposer that finds an accepted value.
    """
    require_rivals(submission)
    submission = submission.with_seeds(1)
    runs = build_async_runs(
        submission,
        story=a_chosen_value_outlives_its_proposer,
        devices=(5,),
        decisions=lambda devices, seed: range(1, devices + 1),
        limits=LATE_PROPOSER_LIMITS,
    )
    runs.satisfy_only(SafeProposals, "the first proposer crashes once its value is chosen")

    # A proposer may choose a value of its own instead of the application's, but not a constant.
    unanimous_runs = [
        build_async_runs(submission, devices=(3,), decisions=build_equal_proposals(value))
        for value in (3, 7)
    ]
    values = set()
    for runs in (*unanimous_runs, build_runs_without_first_proposer(submission)):
        requests = runs.observe().messages(of="RequestAcceptMessage")
        values.update(frozen(event.envelope.required("value")) for event, _ in requests)
    if len(values) == 1:
        for runs in unanimous_runs:
            runs.satisfy_only("validity", "every run proposes the same value")


def require_newest_value(submission):
    """Require that a proposer takes the newest value, even if it is outnumbered, or is 0.

    The program's numbers decide whose value is the newest, so each device in turn prefers 0.
    """
    size = 5
    for device in range(size):
        runs = build_async_runs(
            submission,
            story=the_chosen_value_is_outnumbered,
            devices=(size,),
            seeds=1,
            settings=TEN_VALUES,
            decisions=build_distinct_proposals(device_with_zero=device),
        )
        require_proposer_rules(runs)


def require_own_numbers_in_edge_sizes(submission):
    """Fail a program whose numbers collide with 2 or 11 devices, as `10 * attempt + index` does.

    Nothing else counts in these runs.
    """
    submission = submission.with_seeds(1)
    if submission.is_original:  # The original course has neither retries nor even sizes.
        build_async_runs(submission, devices=(11,)).satisfy_only("own_numbers")
        return
    for size in (2, 11):
        runs = build_async_runs(submission, story=few_requests_arrive, devices=(size,))
        runs.satisfy_only("own_numbers")


def search_duels(submission, *guarantees):
    """Check many orders in which the messages of dueling proposers can arrive."""
    stories = [build_duel_story(turns=1), build_duel_story(turns=2)]
    for story in stories:
        build_random_search(submission, story, moves=4_000).satisfy(*guarantees, rules=RULES)
    if submission.has_broken_a_rule:  # It takes more orders to see whether that does harm.
        for story in stories:
            build_random_search(submission, story, moves=12_000).satisfy(*guarantees)


def build_random_search(submission, story, moves):
    """Return a search that continues a story of three devices with random orders of messages.

    A device counts rounds and reads its whole inbox at once, so a breadth-first search would not
    get beyond the first few messages.
    """
    return submission.schedules(
        story=story,
        devices=3,
        settings=TEN_VALUES,
        decisions=(7, 0, 4),  # The newer of two accepted values is the smaller one, and is 0.
        states=0,  # No breadth-first search, only random moves.
        moves=moves,
    )


# -- crashes


@contextmanager
def excusing_single_attempt(submission):
    """Soften a failure in the `with` block if an original-course file stalls after a crash.

    A crash may require a second attempt, which that course does not ask for. If the file at least
    survives a crash at the very start, the failure becomes *not implemented yet*.
    """
    try:
        yield
    except Failed as failure:
        if not submission.is_original or failure.check != consensus.Decision.name:
            raise
        crash_at_start = {"crash": [{"device": 2, "at": "0r"}]}
        runs = build_deciding_runs(submission, devices=(5,), seeds=8, network=crash_at_start)
        runs.satisfy(*CRASH_TOLERANCE)
        raise NotYetImplemented(
            "the original course does not require a second attempt; when a proposer "
            f"fails, {failure.happened}"
        ) from None


def require_recovery_from_crashed_rival(submission):
    """Require a decision if the leading proposer crashes after a long delay in either phase."""
    if submission.is_original:  # The original course asks for only one attempt.
        return
    phase_1_answers = ("PromiseMessage",)
    phase_2_messages = ("RequestAcceptMessage", "AcceptMessage")
    for delayed_classes in (phase_1_answers, phase_2_messages):
        adversary = partial(CrashesTheRival, delayed_classes)
        runs = build_deciding_runs(
            submission, devices=(5,), seeds=3, adversary=adversary, max_time=300
        )
        require_all_rules(runs, *CRASH_TOLERANCE)
