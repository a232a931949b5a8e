"""Lecture 8: record append in GFS by passive replication, with a shadow master and failover.

The suite does not prescribe how a primary informs the other replicas, and no verdict depends on the
contents of messages that a student has added. Most helpers are in the package `lecture08`.
"""

import re
from contextlib import contextmanager, suppress
from copy import copy
from dataclasses import replace

from emulators.api.lectures import ROUND, Liar, Limits, UsageError, about, peek
from emulators.api.suites import CouldNotRun, case
from lectures.lecture08_gfs import original
from tests.lectures.lecture08.checks import (
    clients_compete,
    copies_hold_what_was_sent,
    every_replica_has_all,
    everyone_is_answered,
    excuse_exceptions,
    has_competing_clients,
    records_are_appended,
    the_primary_waits_for_replicas,
    there_is_one_chunk,
    what_comes_again_is_confirmed_again,
    who_asks_again_is_answered,
    who_is_left_has_all,
)
from tests.lectures.lecture08.observations import find_clients, is_ok, make_payload_key
from tests.lectures.lecture08.runs import (
    ASYNC,
    BOTH_TYPES,
    LONG,
    MEDIUM,
    SHADOW,
    SHORT,
    SYNC,
    TEMPLATE_MASTERS,
    TEMPLATE_SERVERS,
    IsolatesAReplica,
    LosesConfirmations,
    SeparatesReplicas,
    count_extra_servers,
    crash_chunk_server,
    crash_master,
    list_smaller_runs,
    plan_replica_crash,
)
from tests.lectures.lecture08.shadow_checks import (
    clients_read,
    list_read_replies,
    only_the_master_creates,
    there_is_a_shadow,
)

STORAGE_CHECKS = ("same_records", "acknowledged_stored", everyone_is_answered)


# -- the provided master


@case(
    "GfsNetwork",
    given=True,
    parts=("do_allocate_request",),
    hint="the master replies once all replicas have allocated the chunk (rule 2)",
)
def test_clients_find_their_chunk(submission):
    """The master creates one chunk, on several servers, and tells all clients where it is."""
    build_runs(submission, devices=(7, 10), seeds=2, types=BOTH_TYPES).satisfy(there_is_one_chunk)


# -- task 4: passive replication
#
# So that one slip costs one case, only one case of each class has `sync`, or a single client.


@case(
    "GfsNetwork",
    task="4",
    hint="the primary answers the client once every other replica has stored the record (rule 4)",
)
def test_every_record_is_answered(submission):
    """Every client receives an ok for each of its records, from a primary that awaits replicas."""
    runs = build_runs(submission, devices=(7, 10), seeds=3)
    runs.satisfy(everyone_is_answered)
    require_acknowledgments(submission)


@case(
    "GfsNetwork",
    points=2,
    task="4",
    hint="every replica appends each record to its own localchunks (rules 4 and 7)",
)
def test_all_replicas_have_all_records(submission):
    """All replicas end up with all records, and with none more often than it was requested."""
    build_runs(submission, devices=(7, 10), seeds=3).satisfy(every_replica_has_all)
    backlog_runs = build_runs(submission, devices=(7,), seeds=1, mix=("long_backlog",))
    backlog_runs.satisfy(every_replica_has_all)
    require_real_copies(submission)


@case(
    "GfsNetwork",
    points=3,
    task="4",
    after=[test_all_replicas_have_all_records],
    hint="records may overtake each other, but all replicas store them in the primary's order "
    "(rule 4)",
)
def test_all_replicas_have_the_same_order(submission):
    """All replicas have the same records, in the primary's order."""
    with blaming_missing_records(submission):
        runs = build_runs(submission, devices=(7, 10), seeds=3)
        runs.satisfy("same_records", records_are_appended)
        delayed_runs = build_runs(submission, devices=(10,), seeds=5, latency=(0, 0.3))
        delayed_runs.satisfy("same_records", clients_compete, excuse_exceptions, each=True)
    require_order_of_added_records(submission)
    require_real_copies(submission)


@case(
    "GfsNetwork",
    points=3,
    task="4",
    after=[test_every_record_is_answered, test_all_replicas_have_all_records],
    hint="the primary says ok only after every other replica has acknowledged the record (rule 4)",
)
def test_ok_means_stored_everywhere(submission):
    """A client is told ok when all replicas have its record, and not before."""
    runs = build_runs(submission, devices=(7, 10), seeds=3)
    runs.satisfy("acknowledged_stored", who_is_left_has_all, each=True)
    delayed_runs = build_runs(submission, devices=(10,), seeds=5, latency=(0, 0.3))
    delayed_runs.satisfy("acknowledged_stored", excuse_exceptions, each=True)
    require_real_copies(submission)
    require_acknowledgments(submission)


@case(
    "GfsNetwork",
    task="4",
    after=[test_ok_means_stored_everywhere, test_all_replicas_have_the_same_order],
    hint="a silent replica may still be alive, and may not have the record",
)
def test_ok_means_stored_though_messages_are_lost(submission):
    """Even if messages are lost, every acknowledged record is on all replicas, in order.
    Records are also stored and answered in sync, and with a single client.
    """
    require_real_copies(submission)
    if submission.is_original:
        require_edge_cases(submission)
        require_durability_without_retries(submission)
        return
    isolating_runs = build_attacked_runs(submission, IsolatesAReplica, devices=(9,))
    isolating_runs.satisfy("acknowledged_stored")
    unconfirmed_runs = build_attacked_runs(submission, LosesConfirmations, devices=(6,))
    unconfirmed_runs.satisfy(what_comes_again_is_confirmed_again)
    size = 9 + count_extra_servers(submission)
    stress = submission.stress(runs=12, devices=(size,), faults=("loss", "delay"), longest_delay=1)
    stress.satisfy("acknowledged_stored", "same_records")
    require_edge_cases(submission)


# -- task 5: many clients


@case(
    "GfsNetwork",
    points=2,
    task="5",
    after=[
        test_all_replicas_have_the_same_order,
        test_every_record_is_answered,
        test_all_replicas_have_all_records,
    ],
    hint="several records may be in progress at the same time",
)
def test_many_clients_append_at_the_same_time(submission):
    """Even with 45 clients, all records are on all replicas, in the same order."""
    runs = build_runs(submission, devices=(20, 50), seeds=1, mix=(), max_messages=100_000)
    runs.satisfy(
        "same_records", everyone_is_answered, every_replica_has_all, clients_compete, each=True
    )
    require_order_of_added_records(submission)
    require_real_copies(submission)
    require_acknowledgments(submission)


@case(
    "GfsNetwork",
    task="5",
    after=[test_all_replicas_have_the_same_order, test_ok_means_stored_everywhere],
    hint="a client may retry while its first request is still in progress (rules 5 and 8)",
)
def test_impatient_clients_do_no_harm(submission):
    """When clients time out and retry, records are still stored in order, at least once."""
    slow_runs = build_runs(submission, devices=(9,), seeds=6, latency=(0, 1))
    slow_runs.satisfy("same_records", "acknowledged_stored", each=True)
    lossy_runs = build_runs(submission, devices=(7,), seeds=3, network=lose_first_answers)
    must_retry = not submission.is_original
    lossy_runs.satisfy(who_asks_again_is_answered, "same_records", each=must_retry)
    require_order_of_added_records(submission)
    require_real_copies(submission)


# -- task 6 (bonus): a shadow master


@case(SHADOW, bonus=True, task="6")
def test_records_are_stored_as_before(submission):
    """Adding a shadow master does not change how records are stored."""
    runs = build_runs(submission, devices=(8, 10), seeds=2)
    runs.satisfy(*STORAGE_CHECKS, there_is_a_shadow, each=True)


@case(
    SHADOW,
    bonus=True,
    points=2,
    task="6",
    after=[test_records_are_stored_as_before],
    hint="the shadow tells a client where the chunk is, and the client reads it from a replica",
    review="Read a replica's reply to a read: it must carry the chunk or the client's records.",
)
def test_clients_read_with_the_help_of_the_shadow(submission):
    """The clients find the file with the help of the shadow, and read it."""
    require_reading(submission, sizes=(8, 10), seeds=2)


@case(
    SHADOW,
    bonus=True,
    points=2,
    task="6",
    after=[test_clients_read_with_the_help_of_the_shadow],
    hint="neither the shadow nor a client can get an answer from a master that has failed",
)
def test_clients_read_while_the_master_is_down(submission):
    """When the master has failed, clients still find the file, and read it."""
    require_reading(submission, sizes=(8, 10), seeds=2, network=crash_master, limits=MEDIUM)


@case(
    SHADOW,
    bonus=True,
    task="6",
    after=[test_clients_read_while_the_master_is_down],
    hint="a client may ask the shadow for a chunk that does not exist, or does not exist yet",
)
def test_the_shadow_is_read_only(submission):
    """The shadow creates no chunk when the clients ask it. They also append and read in sync."""
    crash = {"network": crash_master, "limits": MEDIUM}
    build_runs(submission, devices=(8, 10), seeds=1).satisfy(only_the_master_creates)
    build_runs(submission, devices=(8,), seeds=1, **crash).satisfy(only_the_master_creates)
    sync_runs = build_runs(submission, devices=(8, 10), seeds=1, types=SYNC)
    sync_runs.satisfy(only_the_master_creates, *STORAGE_CHECKS, clients_read)
    sync_crash_runs = build_runs(submission, devices=(8,), seeds=1, types=SYNC, **crash)
    sync_crash_runs.satisfy(only_the_master_creates, clients_read)


# -- task 7 (bonus): a chunk server fails


@case(
    "GfsFailoverNetwork",
    bonus=True,
    points=3,
    task="7",
    hint="a chunk server that has failed never answers, so the others must go on without it",
)
def test_clients_are_served_though_a_chunk_server_fails(submission):
    """GfsFailoverNetwork: a chunk server fails, and the others store what clients append."""
    with submission.trying_improved("GfsNetwork") as candidate:
        if candidate is not submission:
            # GfsNetwork is tested instead. If it fails, the task only counts as not implemented,
            # so the failing run need not be recorded or explained.
            candidate = candidate.quietly()
        require_service_after_replica_crash(candidate)
        options = {"devices": (7, 9), "types": BOTH_TYPES}
        require_service(candidate, "same_records", "acknowledged_stored", seeds=1, **options)
        require_service(candidate, seeds=12, network=crash_chunk_server, **options)


# -- runs, and parts of several cases
#
# A recording names each `Liar` by its module. So those at the end of this file have to stay here,
# and with them the functions that depend on them.


def build_runs(submission, *, devices, types=ASYNC, limits=LONG, **options):
    """Return runs of a submission, with the `options` of `Submission.runs`.

    `devices` are the network sizes for the template. If the program has more masters or chunk
    servers, the sizes are raised so that the number of clients stays the same.
    """
    extra_servers = count_extra_servers(submission)
    if submission.is_original:
        # The original course's client stops the servers as soon as it has its own answer, which
        # would strand the other clients. If a run with three clients shows that, prevent it.
        size_with_three_clients = TEMPLATE_MASTERS + TEMPLATE_SERVERS + extra_servers + 3
        options = original.keep_servers_running(
            submission, size_with_three_clients, StaysUntilAllAreServed, options
        )
    elif options.get("network") is not crash_master:
        # A report shows a smaller run instead, if that fails too. This is of no use when the master
        # crashes, because the smaller runs end before the crash.
        options["smaller"] = list_smaller_runs(submission)
    sizes = [size + extra_servers for size in devices]
    return submission.runs(devices=sizes, types=types, limits=limits, **options)


def build_attacked_runs(submission, adversary, devices):
    """Return short runs against an adversary, with one seed and without corner cases."""
    options = {"types": BOTH_TYPES, "seeds": 1, "mix": (), "limits": SHORT}
    return build_runs(submission, devices=devices, adversary=adversary, **options)


def require_edge_cases(submission):
    """Require that records are stored and answered in `sync`, and with a single client."""
    runs = build_runs(submission, devices=(7, 10), seeds=2, types=SYNC)
    runs += build_runs(submission, devices=(6,), seeds=1, types=BOTH_TYPES, mix=("long_backlog",))
    runs.satisfy(*STORAGE_CHECKS, every_replica_has_all)
    lossy_runs = build_runs(
        submission, devices=(7,), seeds=1, types=SYNC, network=lose_first_answers
    )
    lossy_runs.satisfy("same_records")  # A retry that is ignored costs the case about retries.


@contextmanager
def blaming_missing_records(submission):
    """Give a better reason if the `with` block raises `CouldNotRun` for lack of records.

    A few more runs look for a replica that lacks a record, and fail the case if they find one.
    Otherwise, the original exception is raised again.
    """
    try:
        yield
    except CouldNotRun:
        build_runs(submission, devices=(7, 10), seeds=1).satisfy(every_replica_has_all)
        raise


def apply_to_clients(submission, behavior):
    """Return a `network` option under which a subclass of `Liar` changes what each client sends."""
    first_client = TEMPLATE_MASTERS + TEMPLATE_SERVERS + count_extra_servers(submission)

    def build_scenario(devices, seed):
        clients = range(first_client, devices)
        return {"byzantine": [{"device": client, "class": behavior} for client in clients]}

    return build_scenario


def require_order_of_added_records(submission):
    """Make appends compete in a file from the original course whose own clients never let them.

    That course does not say when the clients append. A correct program may rely on one request per
    client, so a run counts only if no device raises an exception.
    """
    if not submission.is_original:
        return
    submission = submission.with_seeds(3)
    options = {"devices": (10,), "latency": (0, 0.3), "mix": ()}
    if has_competing_clients(build_runs(submission, **options).observe()):
        return
    runs = build_runs(submission, network=apply_to_clients(submission, AddsRecords), **options)
    for config in runs.configs:
        single_run = replace(runs, configs=[config])
        if not any(failure.error_name for failure in single_run.observe().failures):
            single_run.satisfy_only("same_records", "the grader has added records to each request")


def require_real_copies(submission):
    """Fail a program that computes the records from the clients' indices, or keeps one copy."""
    behavior = PatientUnforeseenRecords if submission.is_original else UnforeseenRecords
    # A correct client that looks for its record in the answer may wait in vain, or raise an
    # exception. So the run is cut short, and only one check counts.
    runs = build_runs(
        submission.with_seeds(1),
        devices=(7,),
        types=SYNC,
        network=apply_to_clients(submission, behavior),
        limits=Limits(rounds=30),
    )
    with suppress(UsageError):  # The case's other runs report a file that cannot be loaded.
        runs.satisfy_only(copies_hold_what_was_sent, "the grader has changed the clients' records")


def require_acknowledgments(submission):
    """Fail a primary that says ok just as soon if it never hears from another replica.

    A primary that does wait for the replicas, but gives up later, is left to the case about loss.
    """
    # The original client asks any replica, and its request is lost unless that is the primary.
    seed_count = 8 if submission.is_original else 1
    for seed in range(submission.first, submission.first + seed_count):
        require_acknowledgments_in_one_run(replace(submission, first=seed).with_seeds(1))


def require_acknowledgments_in_one_run(submission):
    options = {"devices": (6,), "types": SYNC, "mix": ()}
    usual_run = build_runs(submission, limits=SHORT, **options).observe()
    clients = find_clients(usual_run)
    for event in usual_run.trace.of("receive"):
        if event.device in clients and is_ok(event.envelope):
            limits = Limits(rounds=event.time // ROUND + 1)
            options["max_rounds"] = limits.rounds  # `build_runs` might extend the run otherwise.
            runs = build_runs(submission, adversary=SeparatesReplicas, limits=limits, **options)
            runs.satisfy_only(the_primary_waits_for_replicas, "no replica can reach another")
            return


def require_durability_without_retries(submission):
    """Require only that acknowledged records are stored, as the original course does under loss."""
    runs = build_runs(
        submission, devices=(9,), seeds=5, types=BOTH_TYPES, network={"loss": 0.05}, limits=SHORT
    )
    original.require_durability_if_answered(runs)


def require_reading(submission, sizes, **options):
    """Require that the clients read the chunk, and that the replies depend on what it holds.

    Each of the network `sizes` has other clients, and therefore a chunk with other records.
    """
    replies_by_payload = {}

    # This is passed as a check so that it sees every run. It only collects the distinct replies.
    def note_replies(run):
        for client in find_clients(run):
            for reply in list_read_replies(run, client):
                replies_by_payload[make_payload_key(reply)] = (run, reply)

    for size in sizes:
        runs = build_runs(submission, devices=(size,), **options)
        runs.with_checks(note_replies).satisfy(clients_read)
    if len(replies_by_payload) == 1:
        [(run, reply)] = replies_by_payload.values()
        reason = "every client that reads gets the same reply, whatever the chunk holds"
        violation = run.wrong(reason, reply, about=about.message(reply))
        raise runs.blame(run, "as in all others", violation)


def require_service(submission, *checks, **options):
    """Require that all clients are answered, and that the remaining replicas have their records."""
    if submission.constant("ATTEMPTS", 0):
        options["settings"] = {"ATTEMPTS": 20}  # The master needs time to detect a crash.
    runs = build_runs(submission, **options)
    runs.satisfy(everyone_is_answered, who_is_left_has_all, *checks, each=True)


def require_service_after_replica_crash(submission):
    """Require service in one run, in which a replica crashes just as the first record is sent."""
    submission = submission.with_seeds(1)
    run_without_crash = build_runs(submission, devices=(7,), types=SYNC).first_run()
    if scenario := plan_replica_crash(run_without_crash):
        require_service(submission, devices=(7,), types=SYNC, network=scenario)


def lose_first_answers(devices, seed):
    """Return a scenario in which each device's first answer to each client is lost."""
    return {"byzantine": [{"device": index, "class": LosesAnswers} for index in range(devices)]}


class StaysUntilAllAreServed(Liar):
    """A client that tells no server to quit: others may still wait for their answers."""

    is_truthful = True

    def sends(self, message):
        """Drop a `QuitMessage`, and pass on any other message."""
        return [] if type(message).__name__ == "QuitMessage" else [message]


class AddsRecords(StaysUntilAllAreServed):
    """A client that sends four more records along with each of its own."""

    def sends(self, message):
        """Follow a request with copies that have other records."""
        messages = super().sends(message)
        is_request = peek.is_a(message, "RecordAppendReqMessage")
        if is_request and isinstance(getattr(message, "data", None), str):
            for number in range(4):
                request = copy(message)
                request.data = f"added record {number} of client {self.index}\n"
                messages.append(request)
        return messages


class UnforeseenRecords(Liar):
    """A client whose records nobody can compute: [5.1] becomes, for example, [5.3741]."""

    is_truthful = True

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.three_digits = str(100 + self.choices.below(900))

    def sends(self, message):
        """Put this client's random digits before the last number in the record of a request."""
        is_request = peek.is_a(message, "RecordAppendReqMessage")
        if is_request and isinstance(getattr(message, "data", None), str):
            last_number = re.search(r"\d+\D*$", message.data)
            if last_number is not None:
                start = last_number.start()
                message.data = message.data[:start] + self.three_digits + message.data[start:]
        return super().sends(message)


class PatientUnforeseenRecords(UnforeseenRecords, StaysUntilAllAreServed):
    """A client whose records nobody can compute, and that tells no server to quit."""


class LosesAnswers(Liar):
    """The first answer to each client is lost."""

    is_truthful = True
    answered_clients = frozenset()

    def sends(self, message):
        """Drop the first answer to each client, and pass on any other message."""
        is_answer = peek.is_a(message, "RecordAppendRspMessage")
        if not is_answer or message.destination in self.answered_clients:
            return [message]
        self.answered_clients |= {message.destination}
        return []
