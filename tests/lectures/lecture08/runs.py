"""The sizes, limits, scenarios and adversaries for the runs of the suite of lecture 8."""

from itertools import product

from emulators.api.lectures import Limits, attribute, seconds
from emulators.api.suites import Adversary
from tests.lectures.lecture08.observations import MASTER, find_replicas

SHADOW = "GfsShadowNetwork"

ASYNC = ("async",)
SYNC = ("sync",)
BOTH_TYPES = ("sync", "async")

# A program's servers need not stop by themselves, so every run has limits.
LONG = Limits(rounds=1000, time=100, messages=20_000)
MEDIUM = Limits(rounds=300, time=30)
SHORT = Limits(rounds=200, time=20)

TEMPLATE_MASTERS = 1
TEMPLATE_SERVERS = 4

MASTER_CRASH_TIME = 3.5
"""At this virtual second, the chunk has long been created, and the clients are still appending."""


# -- sizes


def count_extra_servers(submission):
    """Return how many more masters and chunk servers a program has than the template."""
    masters = submission.constant("NUMBER_OF_MASTERS", TEMPLATE_MASTERS)
    servers = submission.constant("NUMBER_OF_CHUNKSERVERS", TEMPLATE_SERVERS)
    return max(0, masters - TEMPLATE_MASTERS) + max(0, servers - TEMPLATE_SERVERS)


def list_smaller_runs(submission):
    """Return option sets for runs with few clients and records.

    If a long run fails, the report looks among these runs for a shorter example.
    """
    extra_servers = count_extra_servers(submission)
    sizes = (8,) if submission.algorithm == SHADOW else (6, 7)
    run_options = []
    for record_count, size in product((1, 2), sizes):
        settings = {"RECORDS_PER_CLIENT": record_count}
        run_options.append({"devices": (size + extra_servers,), "seeds": 5, "settings": settings})
    return run_options


# -- scenarios


def crash_master(devices, seed):
    """Return a scenario with a slow network, in which the master crashes while clients append.

    The grader passes `devices` and `seed` to every scenario function, but this one needs neither.
    """
    return {"latency": "2r:4r", "crash": [{"device": MASTER, "at": f"{MASTER_CRASH_TIME}s"}]}


def crash_chunk_server(devices, seed):
    """Return a scenario in which the seed picks a chunk server to crash, after 0.3 to 1.1 s.

    The grader passes `devices` to every scenario function, but it is not needed here.
    """
    server = TEMPLATE_MASTERS + seed % TEMPLATE_SERVERS
    crash_time = 0.3 + (seed % 9) / 10
    return {"crash": [{"device": server, "at": f"{crash_time:.1f}s"}]}


def plan_replica_crash(run):
    """Return a scenario that crashes a replica just when the first record is sent.

    The replica and the time are taken from `run`, an earlier run of the same program. Returns None
    if that run has no replica or no record.
    """
    replicas = []
    for chunk_replicas in find_replicas(run).values():
        replicas += chunk_replicas
    if not replicas:
        return None
    request_times = [event.time for event, _ in run.messages(of="RecordAppendReqMessage")]
    if not request_times:
        return None
    crash_time = seconds(request_times[0])
    return {"crash": [{"device": replicas[-1], "at": f"{crash_time:.1f}s"}]}


# -- adversaries


class SeparatesReplicas(Adversary):
    """Every message from one replica to another is lost."""

    replicas = frozenset()

    def on_send(self, event):
        """Learn the replicas from the allocation, and lose the messages between them."""
        destination = event.envelope.destination
        if event.envelope.is_a("AllocateChunkReqMessage"):
            self.replicas |= {destination}
        elif event.device in self.replicas and destination in self.replicas - {event.device}:
            self.lose(event)


class IsolatesAReplica(Adversary):
    """From the first request after an answer on, only the master reaches the last replica."""

    replica = None
    has_seen_answer = False
    is_isolating = False

    def on_send(self, event):
        """Cut off the last allocated replica, from the first request after an answer onward.

        From then on, messages to that replica are lost, unless the master or the replica sends
        them.
        """
        envelope = event.envelope
        if envelope.is_a("AllocateChunkReqMessage"):
            self.replica = envelope.destination
        elif envelope.is_a("RecordAppendRspMessage"):
            self.has_seen_answer = True
        elif envelope.is_a("RecordAppendReqMessage") and self.has_seen_answer:
            self.is_isolating = True
        is_for_replica = envelope.destination == self.replica
        if self.is_isolating and is_for_replica and event.device not in (MASTER, self.replica):
            self.lose(event)


class LosesConfirmations(Adversary):
    """Whenever the copy of a replica has changed, its next message to the primary is lost."""

    def begin(self):
        """Start without any replicas."""
        self.replicas = []  # The primary comes first.
        self.chunks_at_last_loss = {}  # by replica

    def on_send(self, event):
        """Lose a replica's first message to the primary after each change to its chunks.

        That message is presumably its confirmation. The replicas are learned from the allocation.
        """
        if event.envelope.is_a("AllocateChunkReqMessage"):
            self.replicas = list(event.envelope.field("chunkservers") or ())
        elif self.is_from_secondary_to_primary(event):
            replica = event.device
            chunks = repr(attribute(self.run.device_at(replica), "localchunks"))
            if chunks != self.chunks_at_last_loss.get(replica):
                self.chunks_at_last_loss[replica] = chunks
                self.lose(event)

    def is_from_secondary_to_primary(self, event):
        """Return whether the message of a send event goes to the primary from another replica."""
        if not self.replicas:
            return False
        primary, *secondaries = self.replicas
        return event.device in secondaries and event.envelope.destination == primary
