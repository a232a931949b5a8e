"""Parses ``grade --algorithm``, which says which class of a student is graded as what."""

from __future__ import annotations

from collections.abc import Iterable

from emulators.support.base.errors import UsageError
from emulators.support.base.usage_error import format_suggestion
from emulators.teaching.grading.cases.case import Case


def parse_algorithm_options(
    values: Iterable[str], cases: list[Case], file_has: list[str]
) -> dict[str, str]:
    """Map each algorithm that ``--algorithm`` selects to the name of the class that implements it.

    `file_has` lists the student's classes. Raises `UsageError` for a value that selects nothing,
    and for two classes that stand for the same algorithm.
    """
    class_names: dict[str, str] = {}
    for value in values:
        algorithm, class_name = _parse_value(value, cases, file_has)
        earlier_name = class_names.setdefault(algorithm, class_name)
        if earlier_name != class_name:
            raise UsageError(
                f"--algorithm: both {earlier_name} and {class_name} stand for {algorithm}; "
                "grade one at a time"
            )
    return class_names


def _parse_value(asked: str, cases: list[Case], file_has: list[str]) -> tuple[str, str]:
    """Return the published name and the student's class that one value of the option names.

    `asked` is ``PUBLISHED=NAME`` or just ``NAME``. A published name means itself. Any other name
    stands for the only algorithm of the suite, or for the one whose name it contains, as MyLargest
    does for Largest.
    """
    algorithms = list(dict.fromkeys(case.algorithm for case in cases))
    if "=" in asked:
        algorithm, _, class_name = asked.partition("=")
        if algorithm not in algorithms:
            raise UsageError(_describe_unknown_algorithm(algorithm, algorithms))
        return algorithm, class_name
    if asked in algorithms:
        return asked, asked
    if len(algorithms) == 1:
        return algorithms[0], asked

    contained_names = [algorithm for algorithm in algorithms if algorithm.lower() in asked.lower()]
    if contained_names:
        return max(contained_names, key=len), asked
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
