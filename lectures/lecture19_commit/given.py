"""Given code of lecture 19: the messages, the banks with their accounts, and one-phase commit."""

from __future__ import annotations

from typing import Any

from emulators.api.students import Device, Medium, MessageStub

COORDINATOR = 0
COMMIT, ABORT = "commit", "abort"
PREPARED, REFUSED, COMMITTED, ABORTED = "prepared", "refused", "committed", "aborted"
"""What an account can have done. It writes these words to its `JOURNAL`, and the properties read
nothing else of a program."""
JOURNAL = "accounts"
BALANCE, AMOUNT = 100, 10
_OF_ACCOUNT = ("_balance", "_entry", "is_closed")
"""The attributes in which a bank keeps its account. They are always stable."""


class Prepare(MessageStub):
    """Question of the coordinator: can you commit?"""


class Vote(MessageStub):
    """Answer to Prepare. A yes is a promise to commit if that is the decision."""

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
    """Question of a participant: what is the decision?"""


class Ack(MessageStub):
    """Answer to a Decision: it has arrived."""


class Account:
    """The account of a bank. It does as it is told, even twice, and a crash does not undo that."""

    def __init__(self, bank: Bank) -> None:
        self._bank = bank

    def prepare(self) -> bool:
        """Lock the account and return True. A closed one returns False, and has then aborted."""
        self._note(REFUSED if self._bank.is_closed else PREPARED)
        return not self._bank.is_closed

    def commit(self) -> None:
        """Book this bank's part of the transfer, and unlock: the first bank pays all others."""
        payer, *payees = self._bank.participants
        self._bank._balance += -AMOUNT * len(payees) if self._bank.index == payer else AMOUNT
        self._note(COMMITTED)

    def abort(self) -> None:
        """Leave the balance as it is, and unlock."""
        self._note(ABORTED)

    def _note(self, entry: str) -> None:
        self._bank._entry = entry
        self._bank.medium.log(entry, JOURNAL)


class Server(Device):
    """Base class of coordinator and participants. It counts in seconds, and need not end."""

    time_unit = "seconds"
    serves = True
    lingers = 12

    @property
    def participants(self) -> list[int]:
        """The indices of all participants."""
        return list(self.medium.ids_of(Bank))


class Bank(Server):
    """Base class of participants: a server with an `account`."""

    is_closed = False
    """Whether its account refuses to prepare."""

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        if isinstance(cls.stable, (tuple, list)):  # anything else is reported by the run
            own = (name for name in cls.stable if name not in ("account", *_OF_ACCOUNT))
            cls.stable = (*own, *_OF_ACCOUNT)

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._balance, self._entry = BALANCE, ""

    @property
    def account(self) -> Account:
        """The account, with `prepare`, `commit` and `abort`."""
        return Account(self)

    def close_from_outside(self) -> None:
        """Close the account unless it has been used. The grader calls this; a program does not."""
        if not self._entry:
            self.is_closed = True

    def appearance(self) -> dict[str, Any]:
        """Return the marks of the account."""
        is_locked = self._entry == PREPARED
        role = "uncertain" if is_locked else self._entry or "closed" * bool(self.is_closed)
        return {
            "name": f"bank {self.index}",
            "role": role,
            "bold": is_locked,
            "text": role,
            "values": {"balance": self._balance},
        }

    def print_result(self) -> None:
        """Print the balance, and what the account has done last."""
        state = {"": "has done nothing", PREPARED: "still locked"}.get(self._entry, self._entry)
        print(f"Bank {self.index}: balance {self._balance}, {state}")


class OnePhaseCoordinator(Server):
    """Coordinator that asks nobody."""

    def run(self) -> None:
        """Tell all to commit."""
        for participant in self.participants:
            self.medium.send(Decision(self.index, participant, COMMIT))


class OnePhaseBank(Bank):
    """Participant that commits when it is told to, if it can."""

    def run(self) -> None:
        """Wait for the order, and try to follow it."""
        self.medium.wait_for_message()
        if self.account.prepare():
            self.account.commit()
