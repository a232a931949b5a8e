"""Checks rules 9 to 11 of Raft: what a leader appends to its log, and what it sends."""

from __future__ import annotations

from emulators.api.lectures import Event, about
from lectures.lecture18_raft.messages import AppendEntries, AppendReply
from lectures.lecture18_raft.server_property import ServerMistake, ServerProperty
from lectures.lecture18_raft.server_state import ServerState, as_entries, is_same_value


class LeaderRules(ServerProperty):
    """A leader gives new entries its own term, and starts each next_index after its last entry."""

    events_only = True
    vacuous = ("contact_terms", "no leader has sent anything")

    def __init__(self) -> None:
        super().__init__()
        self.contact_terms: dict[tuple[int, int], int] = {}
        """By leader and follower: the last term in which there was a message between them."""

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Report a leader that appends an entry whose term is not its own."""
        if not now.is_leader or now.term != before.term or not now.log:
            return
        if now.last_index > before.last_index and now.last_term != now.term:
            self.report(
                f"device {now.device} is the leader of term {now.term}, but appends an entry "
                f"from term {now.last_term}",
                (self.find_cause(now), f"appends {now.log[-1]}"),
                rule=10,
                at=now.last_index,
                about=[about.value(now.device, "log")],
            )

    def got_append_reply(self, server: ServerState, event: Event, reply: AppendReply) -> None:
        """Record that a leader has had contact with a follower in its term.

        A reply may lower `next_index`, so the leader's next request no longer has to start at the
        end of its log.
        """
        if reply.term == server.term:
            self.contact_terms[server.device, event.envelope.sender] = reply.term

    def sent_append_entries(
        self, server: ServerState, event: Event, request: AppendEntries
    ) -> None:
        """Report an `AppendEntries` that contradicts its sender's log.

        The first request of a term to each follower must also start at the end of the log. Nothing
        is checked if the sender no longer leads the term of the request.
        """
        channel = (server.device, event.envelope.destination)
        is_first_contact = self.contact_terms.get(channel) != request.term
        self.contact_terms[channel] = request.term
        if not server.is_leader or server.term != request.term:
            return

        mistake = _diagnose_request(server, request)
        if mistake is None and is_first_contact:
            mistake = _diagnose_first_request(server, request)
        if mistake is not None:
            report_wrong_request(self, event, request, mistake)

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "leaders: 2"."""
        leaders = {leader for leader, _ in self.contact_terms}
        return f"leaders: {len(leaders)}"


def report_wrong_request(
    checker: ServerProperty, event: Event, request: AppendEntries, mistake: ServerMistake
) -> None:
    """Report, through `checker`, that the request sent in `event` has a wrong field."""
    checker.report(
        f"device {event.device} sends {mistake.description}",
        (event, f"wrong {mistake.field}"),
        rule=mistake.rule,
        at=request.prev_log_index,
        about=[about.message(event, mistake.field)],
    )


def _diagnose_request(leader: ServerState, request: AppendEntries) -> ServerMistake | None:
    """Return the first way in which a request contradicts the state of its sender, or None."""
    index = request.prev_log_index
    if not 0 <= index <= leader.last_index:
        problem = f"prev_log_index {index}, but its log ends at {leader.last_index}"
        return ServerMistake(problem, field="prev_log_index", rule=11)
    if not leader.has_entry(index, request.prev_log_term):
        problem = (
            f"prev_log_term {request.prev_log_term}, but its entry at index {index} is from "
            f"term {leader.term_at(index)}"
        )
        return ServerMistake(problem, field="prev_log_term", rule=11)
    if problem := _describe_misplaced_entry(leader, request):
        return ServerMistake(problem, field="entries", rule=11)
    if request.leader_commit > leader.commit_index:
        problem = (
            f"leader_commit {request.leader_commit}, but has committed only up to "
            f"{leader.commit_index}"
        )
        return ServerMistake(problem, field="leader_commit", rule=11)
    return None


def _diagnose_first_request(leader: ServerState, request: AppendEntries) -> ServerMistake | None:
    """Return a mistake if a leader's first request to a follower starts too early in its log.

    `next_index` starts at the end of the log, so only entries from the new term may follow.
    """
    index = request.prev_log_index
    if leader.term_at(index + 1) in (None, request.term):
        return None
    problem = (
        f"prev_log_index {index} in its first AppendEntries, but its log was longer when "
        "it was elected"
    )
    return ServerMistake(problem, field="prev_log_index", rule=9)


def _describe_misplaced_entry(leader: ServerState, request: AppendEntries) -> str:
    """Describe the first entry of a request that the leader lacks at that index, or return ""."""
    if not request.entries:
        return ""
    entries = as_entries(request.entries)
    position = request.prev_log_index - leader.snapshot_index
    if position >= 0 and entries == leader.log[position : position + len(entries)]:
        return ""  # This is the usual case, and much faster than the loop.
    for index, entry in enumerate(entries, start=request.prev_log_index + 1):
        log_entry = leader.entry_at(index)
        if index > leader.snapshot_index and not is_same_value(entry, log_entry):
            content = f"{log_entry} of term {log_entry.term}" if log_entry else "nothing"
            return f"{entry} of term {entry.term} for index {index}, where its log has {content}"
    return ""
