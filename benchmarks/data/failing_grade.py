"""Runs a `grade` that is expected to fail, with or without tracing the failure.

python3 failing_grade.py traced|untraced OPTION …
"""

import sys
from types import ModuleType

from emulators.__main__ import main


def explain_nothing(*arguments: object, **options: object) -> object:
    """Return an empty explanation, without replaying the run."""
    from emulators.explanation.answer import Why

    return Why()


def disable_tracing() -> None:
    """Replace the module that explains failures, so that even its import costs nothing."""
    queries = ModuleType("emulators.explanation.queries")
    vars(queries).update(explain=explain_nothing, ask=explain_nothing)
    sys.modules[queries.__name__] = queries


if __name__ == "__main__":
    if sys.argv[1] == "untraced":
        disable_tracing()
    sys.argv[1] = "grade"
    if main() != 1:
        sys.exit(f"{' '.join(sys.argv[1:])}: no case has failed")
