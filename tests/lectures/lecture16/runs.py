"""Chooses the runs for the suite of lecture 16, and has the steps that several cases share."""

from emulators.api.lectures import Limits, about
from emulators.api.suites import NotYetImplemented
from tests.lectures.lecture16.checks import has_entry, nobody_enters_without_a_quorum

SYNC = ("sync",)
ASYNC = ("async",)
SHORT = Limits(rounds=150, time=15)
LONG = Limits(rounds=400, time=40, messages=10_000)
VERY_LONG = Limits(rounds=1000, time=100, messages=20_000)
SHORT_OUTAGE_ROUNDS = 40


def build_sync_runs(submission, limits=LONG, **options):
    """Return runs with rounds and without corner cases, which could shorten the timeout."""
    return submission.runs(types=SYNC, mix=(), limits=limits, **options)


def build_outage_run(submission, outage_rounds):
    """Return a run of three devices in which all messages are lost at first, and none after that.

    It lasts ten times as long as the outage, because a channel may wait longer and longer. The
    first device that gets in stays inside, which keeps the rest of the run cheap.
    """
    total_rounds = 10 * outage_rounds
    return submission.with_seeds(1).runs(
        types=SYNC,
        devices=(3,),
        network={"partition": [{"groups": [[0], [1], [2]], "heal": f"{outage_rounds}r"}]},
        # Students need not keep these constants, and the run works without them.
        settings=submission.known_settings(P=1.0, TIME_INSIDE=total_rounds),
        max_rounds=total_rounds,
    )


def require_quorums(submission):
    """Fail a solution that uses a central server or the clock instead of quorums.

    Six devices are cut into three pairs. No pair is a quorum, so a correct program lets nobody into
    the critical section. A central server would still admit the devices of its own pair.
    """
    pairs = {"partition": [{"groups": [[0, 1], [2, 3], [4, 5]]}]}
    runs = submission.with_seeds(1).runs(
        types=SYNC, devices=(6,), network=pairs, max_rounds=100, max_messages=2_000
    )
    runs.satisfy(nobody_enters_without_a_quorum)


def require_channel(submission, example_runs):
    """End the case unless the student's class acknowledges or resends messages.

    Raises `NotYetImplemented` for an unfinished class. Otherwise the case fails, and the report
    shows the first of `example_runs`.
    """
    if has_channel(submission):
        return
    class_name = submission.name_of(submission.algorithm)
    reason = f"{class_name} neither acknowledges nor resends any message"
    if submission.is_unfinished():
        raise NotYetImplemented(reason)
    run = example_runs.first_run()
    subjects = [about.missing(None, "Received"), about.call(None, "messages")]
    raise example_runs.blame(run, "nor does any other run", run.wrong(reason, about=subjects))


def has_channel(submission):
    """Return whether the student's class resends or acknowledges any message.

    Resending shows in an entry after an outage, and acknowledging in a `Received` message during a
    normal run.
    """
    outage_run = build_outage_run(submission, SHORT_OUTAGE_ROUNDS).first_run()
    if has_entry(outage_run):
        return True
    normal_run = submission.with_seeds(1).runs(types=SYNC, devices=(3,), max_rounds=100).first_run()
    return any(normal_run.messages(of="Received"))
