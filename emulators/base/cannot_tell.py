"""Exceptions by which a judgement says that it has no answer, rather than a wrong one."""


class CannotTell(Exception):
    """Raised by a property that cannot decide; the text says why and what to try."""

    def __init__(self, reason: str, hint: str) -> None:
        super().__init__(reason)
        self.hint = hint


class Missing(CannotTell):
    """Raised when a program lacks something that is read in order to judge it."""

    def __init__(self, owner: str, name: str, what: str = "") -> None:
        super().__init__(
            f"{owner} has no {what or name}, which the grader reads",
            f"keep the name {name}, and what it holds, as the template has it",
        )
