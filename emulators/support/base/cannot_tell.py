"""Exceptions with which a check says that it has no verdict, rather than giving a wrong one."""


class CannotTell(Exception):
    """Raise this in a property or a check that cannot reach a verdict.

    The outcome is *cannot tell*. `reason` says why, and `hint` says what to try.
    """

    def __init__(self, reason: str, hint: str) -> None:
        super().__init__(reason)
        self.hint = hint


class Missing(CannotTell):
    """The `CannotTell` exception that is raised when a check needs to read a name that the program
    does not define.

    `required` and `table` raise it. The message says that `owner` has no `name`, or, if you pass a
    description such as `"method deliver"` as `what`, that it has no `what`.
    """

    def __init__(self, owner: str, name: str, what: str = "") -> None:
        """Report that `owner` lacks `name`. `what` may describe it, as in "attribute leader"."""
        super().__init__(
            f"{owner} has no {what or name}, which the grader reads",
            f"keep the name {name} and its contents as they are in the template",
        )
