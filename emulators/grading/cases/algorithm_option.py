"""Parses ``grade --algorithm``, which says which class of a student is graded as what."""

from __future__ import annotations

from emulators.base.errors import UsageError
from emulators.base.usage_error import format_suggestion
from emulators.grading.cases.case import Case


def parse_algorithm_option(asked: str, cases: list[Case], file_has: list[str]) -> dict[str, str]:
    """Parse one value of ``--algorithm``, and return it as ``{published name: student's class}``.

    `asked` is ``PUBLISHED=NAME`` or just ``NAME``, and `file_has` lists the student's classes. A
    published name means itself. Any other name stands for the only algorithm of the suite, or for
    the one whose name it contains, as MyLargest does for Largest. Raises `UsageError` otherwise.
    """
    algorithms = list(dict.fromkeys(case.algorithm for case in cases))
    if "=" in asked:
        algorithm, _, class_name = asked.partition("=")
        if algorithm not in algorithms:
            raise UsageError(_describe_unknown_algorithm(algorithm, algorithms))
        return {algorithm: class_name}
    if asked in algorithms:
        return {asked: asked}
    if len(algorithms) == 1:
        return {algorithms[0]: asked}

    contained_names = [algorithm for algorithm in algorithms if algorithm.lower() in asked.lower()]
    if contained_names:
        return {max(contained_names, key=len): asked}
    if asked not in file_has:
        raise UsageError(_describe_unknown_algorithm(asked, algorithms + file_has))
    raise UsageError(
        f"--algorithm {asked}: which class does it replace? Write, for example, --algorithm "
        f"{algorithms[0]}={asked}; choose from {', '.join(algorithms)}"
    )


def _describe_unknown_algorithm(name: str, choices: list[str]) -> str:
    message = f"the suite does not test an algorithm {name!r}{format_suggestion(name, choices)}"
    unique_choices = dict.fromkeys(choices)
    return f"{message}; choose from {', '.join(unique_choices)}"
