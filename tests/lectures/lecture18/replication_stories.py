"""The stories for tasks 2 and 5 of lecture 18: replicating a log, and catching up quickly.

Each story takes the `Stage` of its run as `story`, and a `Cluster`.
"""

from collections import Counter

from emulators.api.lectures import about
from lectures.lecture18_raft.bounds import LEAST_BATCH, MOST_REFUSALS, time_to_agree
from lectures.lecture18_raft.messages import AppendEntries, AppendReply, RequestVote
from tests.lectures.lecture18.message_filters import is_ack, match_class
from tests.lectures.lecture18.timing import ONE_WAY, ROUND_TRIP, SITUATION_TIMEOUT

MORE_THAN_A_BATCH = LEAST_BATCH + 2
"""A leader may need more than one message for this many entries."""
MANY_BATCHES = 11 * LEAST_BATCH
DUPLICATE_DELIVERY_TIME = 0.15
"""Seconds in which duplicates arrive, but no follower misses its heartbeats yet."""


# -- a calm network, and a minority


def commands_in_a_calm_network(story, cluster):
    """All servers apply two commands. A follower refuses a command. Return the leader."""
    leader = cluster.expect_agreement()
    expect_refusal(story, cluster.list_others(leader)[0])
    cluster.expect_applied(cluster.submit(leader), leader)
    return leader


def unusual_commands(story, cluster):
    """Submit commands in ways that a program may not expect.

    The leader gets five commands at once, and then the empty string twice. Finally, a follower is
    cut off and becomes a candidate, and must still refuse a command.
    """
    leader = commands_in_a_calm_network(story, cluster)
    cluster.expect_applied(cluster.submit(leader, commands=5), leader)
    for times in (1, 2):
        story.cue(leader, "submit", "")
        cluster.expect_applied("", leader, times=times)

    follower = cluster.list_others(leader)[0]
    story.cut([follower])
    story.wait(ONE_WAY)
    story.time_out(follower)
    story.wait(ONE_WAY)
    expect_refusal(story, follower)


def expect_refusal(story, server):
    """Submit a command to a server that is not the leader, and expect it to return False."""
    is_accepted = story.cue(server, "submit", "no")
    story.expect(
        not is_accepted,
        "a server that is not the leader refuses a command",
        otherwise=f"server {server} is not the leader, but its submit returns True",
        about=about.call(server, "submit"),
    )


def the_leader_is_left_alone(story, cluster):
    """The leader gets a command that it cannot commit, and the others go on without it."""
    leader = cluster.expect_agreement()
    story.cut([leader])
    cluster.submit(leader)
    cluster.expect_agreement(cluster.list_others(leader))


def the_leader_is_in_a_minority(story, cluster):
    """Both sides of a partition get a command. Afterward, all servers have to agree again."""
    leader = cluster.expect_agreement()
    minority = cluster.choose_minority_with(leader)
    story.cut(minority)
    cluster.submit(leader)
    cluster.expect_agreement(cluster.list_others(*minority))
    story.heal()
    cluster.expect_agreement()


# -- logs that are too short


def followers_miss_entries(story, cluster):
    """Followers miss entries, ask for votes with their short logs, and catch up."""
    leader = cluster.expect_agreement()
    stragglers = cluster.choose_minority_without(leader)
    story.cut(stragglers)
    cluster.expect_agreement(cluster.list_others(*stragglers), commands=MORE_THAN_A_BATCH)

    candidate = stragglers[0]
    story.time_out(candidate)
    story.wait(ONE_WAY)
    cluster.repartition([leader])
    cluster.pester()
    cluster.canvass(candidate, voters=cluster.list_others(leader, *stragglers))
    cluster.expect_agreement(cluster.list_others(leader))
    story.heal()
    cluster.expect_agreement()


def only_the_old_leader_can_win(story, cluster):
    """A follower with a short log deposes the leader. No third server is there to take over."""
    first_leader = cluster.expect_agreement()
    straggler, follower = cluster.list_others(first_leader)
    story.cut([straggler])
    leader = cluster.expect_agreement([first_leader, follower])
    story.time_out(straggler)
    story.wait(ONE_WAY)
    cluster.repartition(cluster.list_others(leader, straggler))
    cluster.expect_agreement([leader, straggler])


# -- logs that conflict


def a_leader_returns_with_a_longer_log(story, cluster):
    """A leader comes back with a log that is longer than all others, but out of date."""
    old_leader = cluster.expect_agreement()
    story.cut([old_leader])
    cluster.submit(old_leader, commands=5)
    new_leader = cluster.expect_agreement(cluster.list_others(old_leader))

    voters = cluster.choose_minority_without(old_leader, new_leader)
    majority = [old_leader, *voters]
    cluster.repartition(majority)
    cluster.canvass(old_leader, voters)
    cluster.expect_agreement(majority)
    story.heal()
    cluster.expect_agreement()


def a_leader_returns_with_a_partly_right_log(story, cluster):
    """A former leader comes back with a log of which only the end is wrong.

    Its first entries have reached one follower, which is elected and commits them. Its last three
    entries have reached nobody, and have to be overwritten.
    """
    old_leader = cluster.expect_leader()
    heir = cluster.list_others(old_leader)[0]
    replicate_only_to(story, cluster, old_leader, heir)
    cluster.repartition([old_leader])
    cluster.submit(old_leader, commands=3)

    has_won = cluster.promote(heir)
    # With `within=0`, this does not wait, but notes in the report whether the heir has won.
    story.reach(
        lambda devices: has_won,
        within=0,
        situation="the only other server with these entries is elected",
    )
    new_leader = cluster.expect_agreement(cluster.list_others(old_leader), commands=5)
    # Yet another leader starts at the end of its log, and so has to find where the two logs differ.
    cluster.repartition([new_leader])
    cluster.expect_agreement(cluster.list_others(new_leader))


def replicate_only_to(story, cluster, leader, follower):
    """Give a leader many commands that reach only one follower, and prevent all elections."""

    def is_blocked(message):
        if isinstance(message, AppendEntries):
            return message.destination != follower
        return isinstance(message, RequestVote)

    story.lose(
        is_blocked,
        f"all RequestVote messages, and the AppendEntries to all servers except server {follower}",
    )
    story.cut([leader, follower])
    cluster.submit(leader, commands=MORE_THAN_A_BATCH)
    last_index = cluster.inspect(leader).last_index
    story.wait(
        time_to_agree(last_index),
        until=lambda devices: cluster.inspect(follower).last_index == last_index,
    )


# -- old messages


def old_messages_are_duplicated(story, cluster):
    """All earlier requests and replies arrive again while the leader has an unreplicated entry."""
    leader = cluster.expect_agreement()
    for _ in range(2):
        cluster.expect_applied(cluster.submit(leader), leader)
    first_sends_by_text = {}
    for send in story.sent(match_class(AppendEntries, AppendReply)):
        first_sends_by_text.setdefault(str(send.message), send)

    story.lose(match_class(AppendEntries), "new AppendEntries")
    cluster.submit(leader)
    story.repeat(first_sends_by_text.values(), "earlier AppendEntries and their replies")
    story.wait(DUPLICATE_DELIVERY_TIME)
    story.heal()
    cluster.expect_agreement()


def replies_arrive_in_a_later_term(story, cluster):
    """A reelected leader gets copies of a follower's replies from its earlier term.

    The entries that those replies confirmed have been overwritten since, so the leader must not
    count the replies. This needs five servers.
    """
    leader = cluster.expect_agreement()
    minority = cluster.choose_minority_with(leader)
    _, follower = minority
    story.cut(minority)
    cut_time = story.now
    cluster.submit(leader, commands=6)
    old_length = cluster.inspect(leader).last_index
    cluster.expect_agreement(cluster.list_others(*minority))
    acks = story.sent(
        lambda message: is_ack(message) and message.source == follower, since=cut_time
    )
    story.heal()
    cluster.expect_agreement()

    story.cut([follower])
    has_won = cluster.promote(leader)
    is_ready = story.reach(
        lambda devices: has_won and bool(acks),
        within=0,
        situation="a former leader is elected again",
    )
    if is_ready:
        fake_a_majority(story, cluster, leader, acks, old_length)


def fake_a_majority(story, cluster, leader, old_acks, log_length):
    """Tempt a leader to commit with the help of `old_acks`, which are from an earlier term.

    The leader can reach only one follower, so it is one confirmation short of a majority. Its log
    is filled up to `log_length`, so that the old replies seem to confirm the new entries.
    """
    old_follower = old_acks[0].device
    live_follower = cluster.list_others(leader, old_follower)[0]
    cluster.repartition([leader, old_follower, live_follower])
    story.lose(
        lambda message: old_follower in (message.source, message.destination),
        f"new messages to and from server {old_follower}",
    )
    missing_entries = log_length - cluster.inspect(leader).last_index
    cluster.submit(leader, commands=max(1, missing_entries))
    acks_by_index = {ack.message.match_index: ack for ack in old_acks}
    story.repeat(acks_by_index.values(), f"server {old_follower}'s replies from an earlier term")
    story.wait(2 * ROUND_TRIP)


def figure_8(story, cluster):
    """Figure 8 of the paper: old entries may be overwritten even though a majority has them.

    A leader that starts with a no-op gets there only if the old entries do not fit into one
    message. So the story tries more and more of them.
    """
    for entry_count in (1, MORE_THAN_A_BATCH, MANY_BATCHES):
        leader = cluster.expect_leader()
        ack = replicate_in_a_later_term(story, cluster, leader, entry_count)
        # With `within=0`, this does not wait, but notes in the report whether there is an ack.
        is_ready = story.reach(
            lambda devices, ack=ack: ack,
            within=0,
            situation="a majority has only entries from an earlier term",
        )
        if is_ready:
            cluster.submit(leader)
            story.repeat([ack], "the reply that confirms them")
            story.wait(2 * ROUND_TRIP)
            return
        story.heal()


def replicate_in_a_later_term(story, cluster, leader, entry_count):
    """Give a leader new entries that reach one follower only after the leader is elected again.

    The follower's confirmations are lost. Return the send event of a reply that confirms only
    entries from the old term, or None if the current leader has no such reply.
    """
    follower = cluster.list_others(leader)[0]
    old_term = cluster.inspect(leader).term

    def is_blocked(message):
        if not isinstance(message, AppendEntries):
            return False
        return message.term == old_term or message.destination != follower

    story.lose(is_blocked, f"all AppendEntries except those from later terms to server {follower}")
    cluster.submit(leader, commands=entry_count)
    last_index = cluster.inspect(leader).last_index
    acks = story.lose(
        lambda message: is_ack(message) and message.match_index > last_index - entry_count,
        "the replies that confirm these entries",
    )

    depose_and_restore(story, cluster, leader, follower, old_term)
    story.wait(
        SITUATION_TIMEOUT + time_to_agree(last_index), until=lambda devices: bool(acks.events)
    )

    usable_acks = [ack for ack in acks.events if ack.message.match_index <= last_index]
    if not usable_acks:
        return None
    ack = usable_acks[0]
    state = cluster.inspect(leader)
    return ack if state.is_leader and state.term == ack.message.term else None


def depose_and_restore(story, cluster, leader, follower, term):
    """Make a follower time out to end the leader's `term`, and let that leader run again.

    All other candidates are silenced, so only the former leader can win the next election.
    """
    story.wait(ONE_WAY)
    story.time_out(follower)
    story.wait(SITUATION_TIMEOUT, until=lambda devices: story.device(leader).term > term)
    cluster.silence_rivals(leader)
    story.time_out(leader)


# -- catching up quickly


def followers_are_far_behind(story, cluster):
    """Servers whose logs are far from the leader's must catch up after only a few refusals.

    The old leader has many conflicting entries. With five servers, a second server has missed just
    as many entries.
    """
    entry_count = 2 * MOST_REFUSALS
    old_leader = cluster.expect_agreement()
    stragglers = cluster.choose_minority_with(old_leader)
    majority = cluster.list_others(*stragglers)
    isolated_groups = [[server] for server in stragglers]
    story.cut(*isolated_groups, majority)
    cluster.submit(old_leader, commands=entry_count)
    new_leader = cluster.expect_agreement(majority, commands=entry_count)

    # Yet another leader starts at the end of its log, and so has to go all the way back.
    cluster.repartition([new_leader])
    start_time = story.now
    cluster.expect_agreement(cluster.list_others(new_leader))
    replies = story.sent(match_class(AppendReply), since=start_time)
    for server in stragglers:
        expect_few_refusals(story, server, list_initial_refusals(replies, server))


def list_initial_refusals(replies, server):
    """Return the sends among `replies` in which a server refuses a leader before accepting it."""
    refusals = []
    accepted_terms = set()
    for send in replies:
        if send.device != server:
            continue
        reply = send.message
        if reply.success:
            accepted_terms.add(reply.term)
        elif reply.term not in accepted_terms:
            refusals.append(send)
    return refusals


def expect_few_refusals(story, server, refusals):
    """Fail the case if a server has refused one leader more than `MOST_REFUSALS` times.

    `refusals` are the events in which the server has sent its refusals.
    """

    def locate_typical_refusal(devices):
        refusal = refusals[len(refusals) // 2]
        return [about.message(refusal, "match_index"), about.ignored(refusal)]

    counts_by_term = Counter(refusal.message.term for refusal in refusals)
    max_count = max(counts_by_term.values(), default=0)
    story.expect(
        max_count <= MOST_REFUSALS,
        f"server {server} has caught up after at most {MOST_REFUSALS} refusals",
        otherwise=f"server {server} has refused {max_count} AppendEntries from one leader",
        hint="a refusal tells the leader where to try next, for example in its match_index",
        about=locate_typical_refusal,
    )
