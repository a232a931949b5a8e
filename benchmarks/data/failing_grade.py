"""Runs a `grade` that has to fail, as it is or with nothing in the place of the tracing.

python3 failing_grade.py traced|untraced OPTION …
"""

import sys
from types import ModuleType

from emulators.__main__ import main


def no_answer(*_: object, **__: object) -> object:
    """Return an empty answer, without a replay."""
    from emulators.explanation.answer import Why

    return Why()


if __name__ == "__main__":
    if sys.argv[1] == "untraced":
        queries = ModuleType("emulators.explanation.queries")
        vars(queries).update(explain=no_answer, ask=no_answer)
        sys.modules[queries.__name__] = queries
    sys.argv[1] = "grade"
    if main() != 1:
        sys.exit(f"{' '.join(sys.argv[1:])}: no case has failed")
