"""The checks that the suite of lecture 19 adds to the lecture's properties, all about blocking.

A check takes a finished run, and returns a violation or None. Reports show its name, and quote its
docstring as what was expected.
"""

from emulators.api.lectures import about
from lectures.lecture19_commit.given import ABORTED, COMMITTED, COORDINATOR, PREPARED, REFUSED
from lectures.lecture19_commit.journal import get_journal_entry
from tests.lectures.lecture19.stories import BANKS

# -- tasks 4 and 6: runs against the adversary `CrashBeforeLastVote`


def the_uncertain_wait(run):
    """If all have voted yes and none has heard the decision, all wait for the coordinator."""
    crash = next(run.trace.of("crash"), None)
    if crash is None:  # The adversary strikes only once all accounts have prepared.
        return build_missing_prepare_violation(run)
    # No bank may decide before the coordinator is back.
    for event in run.trace.of("log", "restart"):
        if event.kind == "restart":
            break
        if get_journal_entry(event) in (COMMITTED, ABORTED):
            return build_guess_violation(run, crash, event)
    return None


def build_missing_prepare_violation(run):
    """Return the violation for a run without faults in which some account has not prepared."""
    idle_banks = set(range(COORDINATOR + 1, run.config.devices))
    for event in run.trace.of("log"):
        if get_journal_entry(event) == PREPARED:
            idle_banks.discard(event.device)
    subjects = [about.missing(min(idle_banks), "prepare")] if idle_banks else []
    reason = "not every account prepares, although none is closed and nothing fails"
    return run.wrong(reason, about=subjects)


def build_guess_violation(run, crash, entry_event):
    """Return the violation for a bank that commits or aborts after the coordinator's `crash`."""
    entry = get_journal_entry(entry_event)
    return run.wrong(
        f"device {entry_event.device} voted yes, but has {entry} while the coordinator is down",
        crash,
        entry_event,
        hint="rule 7: once it has voted yes, it never decides on its own, "
        "because the coordinator may have decided otherwise",
        about=about.event(entry_event),
    )


# -- task 5: runs with the student's own scenarios


def blocked_beside_a_commit(run):
    """The coordinator is down, one bank has committed, and the other has voted yes and waits."""
    return check_blocking_scenario(run, expected_entries=(COMMITTED,))


def blocked_beside_an_abort(run):
    """The coordinator is down, one bank has aborted, and the other has voted yes and waits."""
    return check_blocking_scenario(run, expected_entries=(ABORTED, REFUSED))


def check_blocking_scenario(run, expected_entries):
    """Return a violation unless one bank ends up blocked, and the other with an expected entry."""
    scenario = about.value(COORDINATOR, "BLOCKING")  # The report points to the student's constant.
    if run.liars or any(run.trace.of("corrupt", "pause")):
        reason = "this scenario has lying or paused devices; use only crashes and cut links"
        return run.wrong(reason, about=scenario)

    journal = [event for event in run.trace.of("log") if get_journal_entry(event)]
    last_entries = {event.device: get_journal_entry(event) for event in journal}
    bank_states = {bank: last_entries.get(bank, "done nothing") for bank in BANKS}
    problem = explain_lack_of_blocking(bank_states, find_down_devices(run), expected_entries)
    if not problem:
        return None
    faults = run.trace.of("crash", "restart", "partition")
    return run.wrong(problem, *faults, *journal, at_end=True, about=scenario)


def explain_lack_of_blocking(bank_states, down_devices, expected_entries):
    """Return why the end of a run does not show a blocked bank, or an empty string if it does.

    `bank_states` are the banks' last journal entries. One bank must be up and uncertain, and
    the other must have one of the `expected_entries`, of which the report names the first.
    """
    if COORDINATOR not in down_devices:
        return "the coordinator is not down at the end"
    summary = " and ".join(f"device {bank} has {state}" for bank, state in bank_states.items())
    running_states = [state for bank, state in bank_states.items() if bank not in down_devices]
    if PREPARED not in running_states:
        return f"no bank that is up is blocked: at the end, {summary}"
    if not any(state in expected_entries for state in bank_states.values()):
        return f"no bank has {expected_entries[0]}: at the end, {summary}"
    return ""


def find_down_devices(run):
    """Return the devices that have crashed, and have not restarted by the end of a run."""
    down_devices = set()
    for event in run.trace.of("crash", "restart"):
        if event.kind == "crash":
            down_devices.add(event.device)
        else:
            down_devices.discard(event.device)
    return down_devices
