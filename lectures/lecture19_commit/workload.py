"""What a user can ask for in a live run of lecture 19: begin the transfer, or close an account."""

from emulators.api.lectures import ClientRequest, Workload, peek
from lectures.lecture19_commit.given import COORDINATOR, Bank


def _explain_why_not_closable(bank: Bank) -> str:
    """Return why a bank's account cannot be closed now, or an empty string if it can."""
    if entry := peek.attribute(bank, "entry", str):
        return f"it is too late: the account of bank {bank.index} has {entry}"
    if bank.is_closed:
        return f"the account of bank {bank.index} is already closed"
    return ""


def _close_account(bank: Bank) -> None:
    bank.is_closed = True


WORKLOAD = Workload(
    {
        "begin": ClientRequest(
            lambda coordinator: None,  # The coordinator begins by itself once the run has begun.
            to=lambda device: device.index == COORDINATOR,
            words="begin the transaction",
            begins_run=True,
        ),
        "close": ClientRequest(
            _close_account,
            to=("Bank",),
            words="close the account",
            refuses=_explain_why_not_closable,
        ),
    }
)
