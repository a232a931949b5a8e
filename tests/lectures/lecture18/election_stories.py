"""The stories for task 1 of lecture 18: electing a leader, replacing it, and counting votes.

Each story takes the `Stage` of its run as `story`, and a `Cluster`.
"""

from itertools import chain, pairwise

from emulators.api.lectures import about
from lectures.lecture18_raft.bounds import LEAST_SPREAD
from lectures.lecture18_raft.messages import AppendEntries, RequestVote
from tests.lectures.lecture18.message_filters import (
    REPLIES,
    REQUESTS,
    is_any_message,
    is_granted_vote,
)
from tests.lectures.lecture18.timing import (
    LONGEST_TIMEOUT,
    ONE_WAY,
    ROUND_TRIP,
    SHORTEST_TIMEOUT,
    SITUATION_TIMEOUT,
)

TIMEOUT_SAMPLING_TIME = 12 * LONGEST_TIMEOUT
MIN_TIMEOUT_SAMPLES = 30
TIME_TOLERANCE = 0.05
"""Times that differ by no more than this many seconds count as equal."""
MIN_SAMPLE_SPREAD = 0.475 * LEAST_SPREAD
"""A sample is narrower than the range that it is drawn from, but hardly ever only half as wide."""

FORCED_TIMEOUTS = 18
"""With half a round trip after each, this many take longer than a deposed leader may wait."""


def nothing_fails(story, cluster):
    """The servers elect a leader, and keep it for longer than any timeout."""

    def locate_new_term(devices):
        culprit = max(devices, key=lambda device: device.term)
        return about.value(culprit.index, "term")

    leader = cluster.expect_leader()
    term = cluster.inspect(leader).term
    story.throughout(
        lambda devices: all(device.term == term for device in devices),
        LONGEST_TIMEOUT + ROUND_TRIP,
        f"all servers stay in term {term}",
        otherwise="a server starts a new term, although nothing has failed",
        about=locate_new_term,
    )


def the_leader_crashes(story, cluster):
    """The others elect a new leader, which shows that the program has no central server."""
    leader = cluster.expect_leader()
    story.crash(leader)
    cluster.expect_leader(cluster.list_others(leader))


def partitions_come_and_go(story, cluster):
    """The servers go through a series of partitions, and elect a leader whenever they can.

    First the leader is cut off, and comes back. Next, no group has a majority. Then one server
    joins the largest group, which gives that group a bare majority.
    """
    first_leader = cluster.expect_leader()
    story.cut([first_leader])
    cluster.expect_leader(cluster.list_others(first_leader))
    story.heal()

    second_leader = cluster.expect_leader()
    minority = cluster.choose_minority_without(second_leader)
    isolated_groups = [[server] for server in cluster.list_others(*minority)]
    story.cut(minority, *isolated_groups)
    story.wait(LONGEST_TIMEOUT + ROUND_TRIP)

    newcomer = cluster.list_others(second_leader, *minority)[0]
    majority = [*minority, newcomer]
    cluster.repartition(majority)
    cluster.expect_leader(majority)
    story.heal()
    cluster.expect_leader()


def no_message_arrives(story, cluster):
    """Every election fails, so the pauses between the sends of a server reveal its timeouts."""
    losses = story.lose(is_any_message, "all messages")
    story.wait(TIMEOUT_SAMPLING_TIME)
    timeouts_by_server = [measure_pauses(losses.events, server) for server in cluster.servers]
    timeouts = sorted(chain.from_iterable(timeouts_by_server))
    if len(timeouts) < MIN_TIMEOUT_SAMPLES:
        return
    if timeouts[0] < SHORTEST_TIMEOUT - TIME_TOLERANCE:
        return  # The program seems to resend its requests, so the pauses are not timeouts.
    last_message = about.message(losses.events[-1])
    story.expect(
        measure_spread(timeouts) > MIN_SAMPLE_SPREAD,
        f"the timeouts are chosen from a range that is {LEAST_SPREAD} s wide",
        f"all {len(timeouts)} timeouts are between {timeouts[0]:.2f} and {timeouts[-1]:.2f} s",
        about=last_message,
    )
    story.expect(
        any(measure_spread(sample) > TIME_TOLERANCE for sample in timeouts_by_server),
        "a server picks a new random timeout each time",
        "rule 4: each server has the same timeout every time",
        about=last_message,
    )


def measure_pauses(sends, server):
    """Return the pauses, in seconds, between the bursts of messages that `server` has sent.

    `sends` are the send events of all servers. Gaps within one burst are left out.
    """
    times = [send.seconds for send in sends if send.device == server]
    gaps = [later - earlier for earlier, later in pairwise(times)]
    return [gap for gap in gaps if gap > TIME_TOLERANCE]


def measure_spread(values):
    """Return the difference between the greatest and the least value, or 0 if there are none."""
    return max(values) - min(values) if values else 0


def a_heartbeat_is_answered_from_later_terms(story, cluster):
    """A leader learns of later terms only from the replies to an old `AppendEntries`."""
    answer_from_later_terms(story, cluster, AppendEntries)


def a_vote_request_is_answered_from_later_terms(story, cluster):
    """A leader learns of later terms only from the replies to an old `RequestVote`."""
    answer_from_later_terms(story, cluster, RequestVote)


def answer_from_later_terms(story, cluster, request_class):
    """Make a leader learn of later terms only through replies.

    A follower is made to time out again and again, which raises its term. Each time, it gets a copy
    of the leader's last request of `request_class`, and replies with its new term. All other
    messages to the leader are lost, or are old messages that it must ignore.
    """
    leader = cluster.expect_leader()
    start_time = story.now
    requests = story.sent(
        lambda message: isinstance(message, request_class) and message.source == leader
    )
    request = requests[-1]
    follower = request.envelope.destination

    def is_blocked(message):
        if message.destination == leader:
            return not isinstance(message, REPLIES)
        return isinstance(message, REQUESTS)

    def is_reply_from_later_term(message):
        return isinstance(message, REPLIES) and message.term > request.message.term

    story.lose(is_blocked, f"all new requests, and all messages to server {leader} except replies")
    with story.told_as(
        f"server {follower} times out repeatedly and receives an old {request_class.__name__}"
    ):
        for _ in range(FORCED_TIMEOUTS):
            story.time_out(follower)
            story.wait(ROUND_TRIP / 2)
            if story.device(follower).term > story.device(leader).term:
                story.repeat([request], "this request")
            cluster.repeat_futile_messages([leader])
    story.reach(
        lambda devices: story.sent(is_reply_from_later_term, since=start_time),
        within=0,
        situation="a leader receives a reply from a later term",
    )


def two_candidates_share_a_term(story, cluster):
    """Two servers become candidates in the same term.

    Their vote requests are delayed, so that the loser's arrive only after the winner is elected.
    """
    leader = cluster.expect_leader()
    candidates = cluster.list_others(leader)[:2]
    next_term = cluster.inspect(leader).term + 1

    def is_blocked(message):
        if isinstance(message, AppendEntries):
            return message.destination in candidates
        return isinstance(message, RequestVote)

    losses = story.lose(
        is_blocked, f"all RequestVote messages, and the AppendEntries to {story.name(*candidates)}"
    )
    story.wait(ONE_WAY)
    story.time_out(*candidates)
    requests = story.reach(
        lambda devices: find_rival_requests(losses.events, next_term),
        within=2 * LONGEST_TIMEOUT,
        situation="two servers are candidates in the same term",
    )
    losses.end()
    if requests:
        deliver_one_candidate_first(story, requests)
    cluster.pester()


def find_rival_requests(sends, term):
    """Return the sends of vote requests for `term` if two candidates have sent any, or None."""
    vote_requests = [send for send in sends if isinstance(send.message, RequestVote)]
    requests = [send for send in vote_requests if send.message.term == term]
    candidates = {send.device for send in requests}
    return requests if len(candidates) >= 2 else None


def deliver_one_candidate_first(story, requests):
    """Deliver the lost vote requests of the last candidate twice, and then those of its rivals."""
    winner = requests[-1].device
    winner_requests = [send for send in requests if send.device == winner]
    rival_requests = [send for send in requests if send.device != winner]
    story.repeat(2 * winner_requests, f"server {winner}'s requests")
    story.wait(ROUND_TRIP)
    story.repeat(rival_requests, "its rival's requests")
    story.wait(ROUND_TRIP)


def votes_arrive_in_a_later_term(story, cluster):
    """The votes for a candidate arrive when it is already a candidate in a later term."""
    losses = story.lose(is_granted_vote, "the votes")
    for _ in range(2):  # The candidate may have given up by the time that the votes arrive.
        votes = story.reach(
            lambda devices: find_outdated_majority(cluster, losses.events),
            within=SITUATION_TIMEOUT / 2,
            situation="votes arrive after their term has ended",
        )
        if votes:
            story.repeat(votes, f"old votes for server {votes[0].envelope.destination}")
            story.wait(ROUND_TRIP)


def find_outdated_majority(cluster, lost_votes):
    """Return old votes that would wrongly elect a current candidate, or None.

    `lost_votes` are the send events of granted votes. The result has one for each voter, all from
    terms before the candidate's. With its own vote, they make a majority.
    """
    for server in cluster.servers:
        state = cluster.inspect(server)
        votes_by_voter = {
            vote.device: vote
            for vote in lost_votes
            if vote.envelope.destination == server and vote.envelope.fields["term"] < state.term
        }
        if state.role == "candidate" and len(votes_by_voter) + 1 >= cluster.majority:
            return list(votes_by_voter.values())
    return None


def one_voter_at_a_time(story, cluster):
    """A candidate among five servers gets three copies of a single vote, in each of two terms.

    The voter differs between the terms. This exposes a candidate that counts duplicates, or that
    keeps the votes of an earlier term.
    """
    candidate, *voters = cluster.servers
    cluster.silence_rivals(candidate)
    for voter in voters[:2]:
        deliver_one_vote_thrice(story, candidate, voter)


def deliver_one_vote_thrice(story, candidate, voter):
    """Start an election in which only `voter` is asked, and its vote is duplicated twice."""
    other_requests = story.lose(
        lambda message: isinstance(message, RequestVote) and message.destination != voter,
        f"the vote requests except the one to server {voter}",
    )
    votes = story.hold(is_granted_vote, "the votes")
    story.time_out(candidate)
    story.reach(
        lambda devices: bool(votes.events),
        within=SITUATION_TIMEOUT / 2,
        situation="one server votes",
    )
    votes.end()
    story.repeat(2 * votes.events, "this vote")
    story.wait(ROUND_TRIP)
    other_requests.end()
