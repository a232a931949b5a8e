"""The stories for task 6 of lecture 18 in which a follower gets a snapshot it no longer needs.

A correct leader sends a snapshot only to a follower that seems to lack its entries. So these
stories lose the snapshot, let the follower get ahead of it, and only then deliver a copy.

Each story takes the `Stage` of its run as `story`, and a `Cluster`.
"""

from lectures.lecture18_raft.bounds import LONGEST_LOG
from lectures.lecture18_raft.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    RequestVote,
)
from tests.lectures.lecture18.message_filters import is_ack, is_any_message
from tests.lectures.lecture18.snapshot_stories import request_once
from tests.lectures.lecture18.timing import BEFORE_TIMEOUT, ONE_WAY, ROUND_TRIP, SNAPSHOT_TIME

# Each of these repetitions is followed by a pause of `BEFORE_TIMEOUT`.
MAX_HEARTBEAT_COPIES = 8
MAX_HEARTBEAT_COPIES_WHILE_IDLE = 5
SNAPSHOT_COPIES = 12
"""This many take longer than any timeout, so the copies have to restart the follower's timer."""

MIN_SNAPSHOT_INTERVAL = 3
"""Snapshots that are fewer entries apart leave no room for another server's between them."""
SNAPSHOT_OFFSET = 2
"""How many entries after the leader's first snapshot the follower is led to take its own."""


def a_snapshot_arrives_after_its_entries(story, cluster):
    """A follower gets a snapshot when its log already reaches one entry beyond that snapshot.

    The follower has not committed these entries yet. The run needs a client for each entry.
    """
    leader = cluster.expect_leader()
    follower = cluster.list_others(leader)[0]
    lost_entries, lost_snapshots = withhold_entries_and_snapshot(story, cluster, leader, follower)

    story.lose(
        lambda message: message.destination == follower, f"all messages to server {follower}"
    )
    with story.told_as(f"the lost entries reach server {follower}"):
        for send in lost_entries:
            story.repeat([send], "lost entries")
            story.wait(ONE_WAY)

    def has_more_entries(devices):
        if not lost_snapshots:
            return False
        state = cluster.inspect(follower)
        return state.commit_index < lost_snapshots[0].message.last_index < state.last_index

    is_ahead_of_snapshot = story.reach(
        has_more_entries, within=0, situation="a follower has more entries than a snapshot covers"
    )
    if is_ahead_of_snapshot:
        for _ in range(SNAPSHOT_COPIES):
            story.repeat([lost_snapshots[0]], "the snapshot")
            story.wait(BEFORE_TIMEOUT)


def withhold_entries_and_snapshot(story, cluster, leader, follower):
    """Let a leader take a snapshot of all but its last entry, while a follower gets no entries.

    All confirmations are lost, so that the story controls how far the leader commits. Return two
    lists of send events: the entries that the follower has missed, and the snapshots.
    """
    heartbeats = list_last_heartbeat(story, follower)
    start_index = cluster.inspect(leader).last_index

    def is_update(message):
        has_entries = isinstance(message, AppendEntries) and bool(message.entries)
        is_snapshot = isinstance(message, InstallSnapshot)
        return message.destination == follower and (has_entries or is_snapshot)

    acks = story.lose(
        lambda message: is_ack(message) and message.match_index > start_index,
        "the replies that confirm entries",
    )
    updates = story.lose(is_update, f"the entries and snapshots for server {follower}")

    with story.told_as(
        "the leader receives operations, commits all but the last, and takes a snapshot"
    ):
        *early_clients, last_client = cluster.clients
        commit_index = start_index + len(early_clients)
        request_once(story, early_clients, leader)
        early_acks = wait_with_heartbeats(story, heartbeats, lambda: list_acks(acks, commit_index))
        request_once(story, [last_client], leader)
        wait_with_heartbeats(story, heartbeats, lambda: list_acks(acks, commit_index + 1))
        # The leader has resent its entries, so keep only one send of each distinct message.
        updates_by_text = {str(send.message): send for send in updates.events}

        story.repeat(early_acks[:1], "a reply")  # This commits all entries but the last.
        snapshots = wait_with_heartbeats(story, heartbeats, lambda: list_snapshots(updates))
    return list(updates_by_text.values()), snapshots


def list_last_heartbeat(story, follower):
    """Return a list with the last send of an `AppendEntries` to a follower, if there is one."""
    sends = story.sent(
        lambda message: isinstance(message, AppendEntries) and message.destination == follower
    )
    return sends[-1:]


def list_acks(rule, index):
    """Return the sends of replies that a `lose` rule has dropped, and that confirm `index`."""
    return [send for send in rule.events if send.message.match_index >= index]


def list_snapshots(rule):
    """Return the sends of snapshots among the messages that a `lose` rule has dropped."""
    return [send for send in rule.events if isinstance(send.message, InstallSnapshot)]


def wait_with_heartbeats(story, heartbeats, list_sends, max_copies=MAX_HEARTBEAT_COPIES):
    """Wait until `list_sends()` returns any events, and return them. On a timeout, return [].

    Meanwhile, copies of `heartbeats` keep a follower that gets no new ones from timing out.
    """
    for _ in range(max_copies):
        story.repeat(heartbeats, "an old heartbeat")
        if sends := story.wait(BEFORE_TIMEOUT, until=lambda devices: list_sends()):
            return sends
    return []


def a_snapshot_arrives_after_its_commit(story, cluster):
    """A follower gets a snapshot that is newer than its own, but older than its commit index.

    This can happen only if the follower takes its snapshots at other indices than the leader, or
    only when it is idle. `SnapshotRace` has the steps for both kinds of program.
    """
    leader = cluster.expect_leader()
    follower = cluster.list_others(leader)[0]
    race = SnapshotRace(story, cluster, leader, follower)

    with story.told_as(
        f"the leader commits operations, and server {follower} hears about some of them late"
    ):
        race.lose(RequestVote, "the requests for votes")
        snapshots = race.lose(InstallSnapshot, "the snapshots")
        first_snapshot_index = race.offset_first_snapshots()
    if first_snapshot_index is None:  # The snapshots are too frequent to fit another in between.
        return
    with story.told_as(f"the leader's next snapshot is lost, and server {follower} commits more"):
        takes_snapshots_while_busy = first_snapshot_index != 0
        if takes_snapshots_while_busy:
            race.overtake_busy_snapshot(first_snapshot_index)
        else:
            race.overtake_idle_snapshot(snapshots)

    def list_late_snapshots(devices):
        state = cluster.inspect(follower)
        return [
            send
            for send in snapshots.events
            if state.snapshot_index < send.message.last_index < state.commit_index
        ]

    late_snapshots = story.reach(
        list_late_snapshots,
        within=2 * ROUND_TRIP,
        situation="a snapshot ends between a follower's own snapshot and its commit index",
    )
    if late_snapshots:
        story.repeat([late_snapshots[0]], "the lost snapshot")
        story.wait(ROUND_TRIP)


class SnapshotRace:
    """The steps by which a follower's commit index overtakes a snapshot that its leader has sent.

    Which steps work depends on whether the program takes snapshots while it is busy, or only when
    it is idle.
    """

    def __init__(self, story, cluster, leader, follower):
        self._story = story
        self._cluster = cluster
        self._leader = leader
        self._follower = follower
        self._client = cluster.clients[0]

    @property
    def _leader_state(self):
        return self._cluster.inspect(self._leader)

    def lose(self, message_class, description, is_selected=is_any_message):
        """Lose the selected messages of a class to and from the follower, and return the rule."""

        def is_lost(message):
            involves_follower = self._follower in (message.source, message.destination)
            return isinstance(message, message_class) and involves_follower and is_selected(message)

        return self._story.lose(is_lost, f"{description} to and from server {self._follower}")

    def offset_first_snapshots(self):
        """Make the follower take its first snapshot at a later index than the leader.

        To that end, some of the leader's commits are hidden from the follower. The result says how
        the program takes snapshots. It is the index of the leader's first snapshot, or 0 if the
        leader takes none while it is busy, or None if its snapshots are too frequent for the story.
        """
        story = self._story

        def announces_snapshot_index(request):
            snapshot_index = story.device(self._leader).snapshot_index
            return 0 < snapshot_index <= request.leader_commit < snapshot_index + SNAPSHOT_OFFSET

        announcements = self.lose(AppendEntries, "some AppendEntries", announces_snapshot_index)
        self._write_until(lambda leader: leader.snapshot_index != 0)
        first_index = self._leader_state.snapshot_index
        if 0 < first_index < MIN_SNAPSHOT_INTERVAL:
            return None
        self._write_until(lambda leader: leader.commit_index >= first_index + SNAPSHOT_OFFSET)
        announcements.end()
        story.wait(
            ROUND_TRIP, until=lambda devices: story.device(self._follower).snapshot_index > 0
        )
        return first_index

    def overtake_busy_snapshot(self, first_index):
        """Make the leader send its next snapshot, and then let the follower commit beyond it.

        `first_index` is the index of the leader's current snapshot. The follower's replies are lost
        for a while, so the leader believes that the follower needs the next snapshot.
        """
        acks = self.lose(AppendReply, "the successful replies", is_ack)
        self._write_until(lambda leader: leader.snapshot_index > first_index)
        self._story.wait(BEFORE_TIMEOUT)
        acks.end()
        self._story.repeat(acks.events[-2:], "the last replies")
        commit_index = self._leader_state.commit_index
        self._write_until(lambda leader: leader.commit_index > commit_index)

    def overtake_idle_snapshot(self, snapshots):
        """Make an idle leader send a snapshot, and then let the follower commit beyond it.

        The leader commits more entries than an idle log may hold, so it has to take a snapshot. The
        follower does not hear of the last commit, and so takes no snapshot at that index.
        `snapshots` is the rule that loses the leader's snapshots.
        """
        story = self._story
        story.wait(SNAPSHOT_TIME + ROUND_TRIP)
        heartbeats = list_last_heartbeat(story, self._follower)
        target_index = self._leader_state.commit_index + LONGEST_LOG + 1
        self.lose(
            AppendEntries,
            "some AppendEntries",
            lambda request: request.leader_commit == target_index,
        )
        acks = self.lose(
            AppendReply,
            "some successful replies",
            lambda reply: is_ack(reply) and reply.match_index >= target_index,
        )
        self._write_until(lambda leader: leader.commit_index >= target_index)
        wait_with_heartbeats(
            story, heartbeats, lambda: snapshots.events, MAX_HEARTBEAT_COPIES_WHILE_IDLE
        )

        acks.end()
        last_acks = acks.events[-1:]
        story.repeat(heartbeats + last_acks, "an old heartbeat and the last reply")
        # With one more entry, the follower's commit index jumps past the lost snapshot.
        story.cue(self._client, "do", "append", "x", "a")
        story.wait(BEFORE_TIMEOUT)
        story.repeat(heartbeats, "an old heartbeat")

    def _write_until(self, is_done):
        """Let the client write until `is_done` is true of the leader's state.

        Give up if the leader is deposed, or after more writes than an idle log may hold.
        """
        for _ in range(LONGEST_LOG + 2):
            state = self._leader_state
            if is_done(state) or not state.is_leader:
                return
            self._cluster.perform(self._client, "append", "x", "a")
