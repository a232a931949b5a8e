"""Provided code for lecture 19: messages, bank accounts and one-phase commit."""

from __future__ import annotations

from typing import Any

from emulators.api.students import Device, Medium, MessageStub

COORDINATOR = 0

# The two outcomes of a transaction
COMMIT = "commit"
ABORT = "abort"

# An account writes one of these entries to the `JOURNAL` log whenever it is used. This lets the
# lecture's properties observe the accounts without relying on a solution's attributes.
PREPARED = "prepared"
REFUSED = "refused"
COMMITTED = "committed"
ABORTED = "aborted"
JOURNAL = "accounts"

BALANCE = 100
"""The opening balance of each account."""
AMOUNT = 10
"""The amount that the first bank pays to each of the others."""
_OF_ACCOUNT = ("_balance", "_entry", "is_closed")
"""The attributes in which a bank keeps its account. They are always stable."""


class Prepare(MessageStub):
    """The coordinator's request that a participant prepare its account and vote."""


class Vote(MessageStub):
    """The reply to `Prepare`. A yes vote is a promise to commit if that is the decision."""

    def __init__(self, sender: int, destination: int, yes: bool) -> None:
        super().__init__(sender, destination)
        self.yes = yes

    def __str__(self) -> str:
        return f"Vote {self.source} -> {self.destination}: {'Yes' if self.yes else 'No'}"


class Decision(MessageStub):
    """The outcome of the transaction: COMMIT or ABORT."""

    def __init__(self, sender: int, destination: int, outcome: str) -> None:
        super().__init__(sender, destination)
        self.outcome = outcome

    def __str__(self) -> str:
        return f"Decision {self.source} -> {self.destination}: {str(self.outcome).capitalize()}"


class Ask(MessageStub):
    """A participant's request for the decision."""


class Ack(MessageStub):
    """A participant's acknowledgment that it has received the `Decision`."""


class Account:
    """A bank account. Its state survives a crash.

    An account does not protect itself against misuse: committing twice moves the money twice.
    """

    def __init__(self, bank: Bank) -> None:
        self._bank = bank

    def prepare(self) -> bool:
        """Lock the account and return True. A closed account aborts and returns False."""
        if self._bank.is_closed:
            self._note(REFUSED)
            return False
        self._note(PREPARED)
        return True

    def commit(self) -> None:
        """Record this bank's part of the transfer and unlock the account."""
        payer, *payees = self._bank.participants
        if self._bank.index == payer:
            self._bank._balance -= AMOUNT * len(payees)
        else:
            self._bank._balance += AMOUNT
        self._note(COMMITTED)

    def abort(self) -> None:
        """Unlock the account without changing the balance."""
        self._note(ABORTED)

    def _note(self, entry: str) -> None:
        """Store the account's latest action and write it to the journal."""
        self._bank._entry = entry
        self._bank.medium.log(entry, JOURNAL)


class Server(Device):
    """The base class for the coordinator and the participants.

    Their timeouts are in seconds, and their `run` methods do not have to return.
    """

    time_unit = "seconds"
    serves = True
    lingers = 12

    @property
    def participants(self) -> list[int]:
        """The indices of all participants."""
        return list(self.medium.ids_of(Bank))


class Bank(Server):
    """The base class for participants: a server with an `account`."""

    is_closed = False
    """Whether the account refuses to prepare."""

    def __init_subclass__(cls, **options: Any) -> None:
        """Add the account's attributes to `stable` so that subclasses need not list them."""
        super().__init_subclass__(**options)
        if isinstance(cls.stable, (tuple, list)):  # The run reports any other type as an error.
            declared = [name for name in cls.stable if name not in ("account", *_OF_ACCOUNT)]
            cls.stable = (*declared, *_OF_ACCOUNT)

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._balance = BALANCE
        self._entry = ""  # the account's last journal entry

    @property
    def account(self) -> Account:
        """The bank's account, which has the methods `prepare`, `commit` and `abort`."""
        return Account(self)

    def close_from_outside(self) -> None:
        """Close the account, unless it has already been used. Only test cases call this."""
        if not self._entry:
            self.is_closed = True

    def appearance(self) -> dict[str, Any]:
        """Show the balance and the state of the account."""
        is_locked = self._entry == PREPARED
        if is_locked:
            role = "uncertain"
        elif self.is_closed and not self._entry:
            role = "closed"
        else:
            role = self._entry
        return {
            "name": f"bank {self.index}",
            "role": role,
            "bold": is_locked,
            "text": role,
            "values": {"balance": self._balance},
        }

    def print_result(self) -> None:
        """Print the balance and the state of the account."""
        if not self._entry:
            state = "has done nothing"
        elif self._entry == PREPARED:
            state = "still locked"
        else:
            state = self._entry
        print(f"Bank {self.index}: balance {self._balance}, {state}")


class OnePhaseCoordinator(Server):
    """A coordinator that decides without asking the participants."""

    def run(self) -> None:
        """Tell every participant to commit."""
        for participant in self.participants:
            self.medium.send(Decision(self.index, participant, COMMIT))


class OnePhaseBank(Bank):
    """A participant that commits as soon as it is told to, unless its account is closed."""

    def run(self) -> None:
        """Wait for the decision, then try to commit."""
        self.medium.wait_for_message()
        if self.account.prepare():
            self.account.commit()
