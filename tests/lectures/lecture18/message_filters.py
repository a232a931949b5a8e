"""Predicates with which the stories of lecture 18 select messages to lose, hold or repeat."""

from lectures.lecture18_raft.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    RequestVote,
    Vote,
)
from lectures.lecture18_raft.open_requests import is_up_to_date

REQUESTS = (RequestVote, AppendEntries, InstallSnapshot)
REPLIES = (Vote, AppendReply)


def match_class(*classes):
    """Return a predicate for the messages of these classes."""
    return lambda message: isinstance(message, classes)


def match_route(source, destination):
    """Return a predicate for the messages from one device to another."""
    return lambda message: message.source == source and message.destination == destination


def is_any_message(message):
    return True


def is_granted_vote(message):
    return isinstance(message, Vote) and message.granted


def is_ack(message):
    """Return whether a message is a follower's successful reply to its leader."""
    return isinstance(message, AppendReply) and message.success


def is_futile(message, receiver):
    """Return whether another copy of an old message must have no effect on a server.

    `receiver` is the state of that server. It has to refuse or ignore such a copy.
    """
    if isinstance(message, REPLIES):
        return message.term <= receiver.term
    if not isinstance(message, REQUESTS):
        return False
    if message.term < receiver.term:
        return True
    # Of the requests that are not stale, only a vote request can call for a refusal.
    if not isinstance(message, RequestVote):
        return False
    if message.term == receiver.term and receiver.voted_for not in (None, message.source):
        return True
    return not is_up_to_date(message, receiver)
