"""Says which of the lecture's properties the suite of lecture 18 checks for which algorithm.

There are three kinds. *Outcomes* say what Raft has to achieve. *Safety rules* are the rules without
which it is not safe. The *optional rules* may be broken by a correct variant; if that does harm,
one of the other checks shows it. A suffix such as `=2` limits a property to the mistakes that count
in that task, so that none costs points twice.
"""

LINEARIZABILITY = "linearizable=store"

FINAL_OUTCOMES = ("agreement", "termination", "short_logs")
"""The outcomes that only the end of a run shows. A story has to expect these things itself."""
OUTCOMES = (
    "election_safety",
    "leader_elected",
    "few_messages",
    "leader_append_only",
    "log_matching",
    "leader_completeness",
    "state_machine_safety",
    LINEARIZABILITY,
    *FINAL_OUTCOMES,
)

SAFETY_RULES = {
    "Election": ["vote_safety=1"],
    "Replication": ["vote_safety=2", "append_rules=2", "commit_rule=2"],
    "Recovery": ["durability"],
    "Store": ["store_rules"],
    "CompactStore": [
        "snapshot_rules",
        "durability=6",
        "store_rules",
        "vote_safety=6",
        "append_rules=6",
        "commit_rule=6",
    ],
}

OPTIONAL_RULES = {
    "Election": ["term_rules=1", "vote_refusals=1", "timer_rules=1", "reactions=1"],
    "Replication": [
        "term_rules=2",
        "vote_refusals=2",
        "timer_rules=2",
        "reactions=2",
        "leader_rules=2",
    ],
    "Recovery": ["clean_restart"],
    "Store": ["reactions=4"],
    "CompactStore": [
        "term_rules=6",
        "vote_refusals=6",
        "timer_rules=6",
        "reactions=6",
        "leader_rules=6",
        "clean_restart=6",
    ],
}


def list_outcomes(submission, skipped=()):
    """Return the outcomes that the algorithm of the case promises, except those in `skipped`."""
    return [name for name in submission.promises if name in OUTCOMES and name not in skipped]
