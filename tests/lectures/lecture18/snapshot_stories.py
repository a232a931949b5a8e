"""The stories for task 6 of lecture 18: taking snapshots, and installing them in any kind of log.

Each story takes the `Stage` of its run as `story`, and a `Cluster`. The stories in which a
snapshot arrives too late are in `late_snapshot_stories`.
"""

from emulators.api.lectures import about
from lectures.lecture18_raft.bounds import LONGEST_LOG, time_to_agree
from lectures.lecture18_raft.messages import InstallSnapshot, Request
from tests.lectures.lecture18.message_filters import match_class
from tests.lectures.lecture18.retry_stories import repeat_appends
from tests.lectures.lecture18.timing import ROUND_TRIP, SNAPSHOT_TIME


def a_follower_needs_a_snapshot(story, cluster):
    """A follower is down while the others take snapshots. It catches up, and then has to lead."""
    first_client, second_client = cluster.clients
    leader = cluster.expect_leader()
    straggler = cluster.list_others(leader)[0]
    story.crash(straggler)
    # Only the snapshot will remember this client's operation, which is repeated later.
    cluster.perform(second_client, "append", "x", "a")
    for letter in "bcdefghijklm":
        cluster.perform(first_client, "append", "x", letter)
    story.wait(SNAPSHOT_TIME + ROUND_TRIP)
    expect_short_logs(story, cluster)

    story.restart(straggler)
    expect_catching_up(story, cluster, straggler)
    cluster.perform(first_client, "append", "x", "n")
    story.wait(ROUND_TRIP)
    snapshots = story.sent(match_class(InstallSnapshot))
    story.repeat(snapshots[-2:], "old snapshots")

    serve_from_snapshot(story, cluster, straggler, restarting_servers=[])
    serve_from_snapshot(story, cluster, straggler, restarting_servers=cluster.servers)


def expect_short_logs(story, cluster):
    """Expect that no server has more committed entries in its log than an idle one may keep."""
    states = [cluster.inspect(server) for server in cluster.servers]
    longest_log_server = max(states, key=lambda state: state.committed_log_length)
    length = longest_log_server.committed_log_length
    story.expect(
        length <= LONGEST_LOG,
        f"no log has more than {LONGEST_LOG} committed entries",
        otherwise=f"server {longest_log_server.device} keeps {length} committed entries in its log",
        hint="every server takes its own snapshots and sets snapshot_index",
        about=about.value(longest_log_server.device, "snapshot_index"),
    )


def expect_catching_up(story, cluster, server):
    """Expect that a leader is elected, and that `server` catches up with its commit index."""
    leader = cluster.expect_leader()
    commit_index = cluster.inspect(leader).commit_index
    story.until(
        lambda devices: cluster.inspect(server).state_machine_index >= commit_index,
        round(time_to_agree(commit_index), 1),
        f"server {server} has caught up",
        about=lambda devices: cluster.locate_backlog_problem(server, leader),
    )


def serve_from_snapshot(story, cluster, server, restarting_servers):
    """Test that `server` can lead with the state that it has taken from a snapshot.

    The `restarting_servers` crash and restart first. Then `server` is made the leader, and gets
    duplicates of old requests, which it must not execute again, and a new get.
    """
    story.crash(*restarting_servers)
    story.restart(*restarting_servers)
    cluster.promote(server)
    cluster.expect_leader()
    cluster.repeat_futile_messages([server])
    repeat_appends(story)
    cluster.perform(cluster.clients[0], "get", "x")


def a_snapshot_meets_a_conflicting_log(story, cluster):
    """A former leader gets a snapshot that conflicts with its log, and ends before that log does.

    The server has to discard its whole log. The run needs a client for each conflicting entry, and
    one more client that writes to the majority.
    """
    old_leader = cluster.expect_leader()
    writer, *stranded_clients = cluster.clients
    silence = story.lose(
        lambda message: message.source == old_leader, f"the messages from server {old_leader}"
    )
    with story.told_as(f"server {old_leader} receives {len(stranded_clients)} operations"):
        request_once(story, stranded_clients, old_leader)
        story.wait(ROUND_TRIP)
    silence.end()
    story.cut([old_leader])
    write_until_snapshot(story, cluster, writer, cluster.list_others(old_leader))

    log_length = cluster.inspect(old_leader).last_index
    story.heal()
    story.lose(
        lambda message: message.source in stranded_clients, "the requests from the first clients"
    )
    story.reach(
        lambda devices: 0 < story.device(old_leader).snapshot_index < log_length,
        within=time_to_agree(log_length),
        situation="a server with different entries takes a snapshot",
    )

    # Entries that the old leader has wrongly kept would now show in its answers.
    story.wait(ROUND_TRIP)
    story.crash(old_leader)
    story.restart(old_leader)
    cluster.promote(old_leader)
    cluster.perform(writer, "get", "x")


def write_until_snapshot(story, cluster, client, group):
    """Expect a leader in a group, and let a client write until that leader takes a snapshot."""
    story.cue(client, "ask_first", cluster.expect_leader(group))
    with story.told_as("the others commit operations until their leader has a snapshot"):
        for _ in range(LONGEST_LOG + 1):
            if any(story.device(leader).snapshot_index for leader in cluster.list_leaders(group)):
                break
            cluster.perform(client, "append", "x", "a")
        story.wait(SNAPSHOT_TIME)


def request_once(story, clients, leader):
    """Let each client start an append at a leader, and deliver only its first request.

    All requests of these clients are dropped from now on, and a single copy of each first request
    is delivered instead.
    """
    requests = story.lose(
        lambda message: isinstance(message, Request) and message.source in clients,
        f"the requests from {story.name(*clients)}",
    )
    for client in clients:
        letter = chr(ord("a") + client)
        story.cue(client, "ask_first", leader)
        story.cue(client, "do", "append", "x", letter)
    story.repeat(requests.events, "their first requests")
