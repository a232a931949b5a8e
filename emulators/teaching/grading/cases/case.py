"""The decorators `case` and `every_case`, and the `Case` objects that they describe."""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from types import ModuleType
from typing import Any

from emulators.teaching.grading.submission import Submission

CaseFunction = Callable[[Submission], Any]
"""The function of a case. It passes by returning, and otherwise raises `NotPassed`."""
FitFunction = Callable[[Submission], dict[str, int]]
"""A function that tries a class, and returns how well it does as each published algorithm."""

_CASES_ATTRIBUTE = "grading_cases"
"""The attribute in which a decorated function stores its cases."""


@dataclass(frozen=True)
class Case:
    """One test case of a suite. The decorator `case` explains the fields that it passes on."""

    name: str
    """The name of the function without ``test_``, and with the algorithm if it tests several."""
    sentence: str
    """What must hold for the submission, in the words that the student reads."""
    function: CaseFunction
    algorithm: str
    """The published name of the class that is checked."""
    points: float = 1
    bonus: bool = False
    given: bool = False
    hint: str = ""
    task: str = ""
    needs: tuple[str, ...] = ()
    """The names of all cases that are tested before this one, including those in `after`."""
    parts: tuple[str, ...] = ()
    fits: FitFunction | None = None
    anyway: bool = False
    hidden: bool = False
    after: tuple[str, ...] = ()
    """The names of those cases in `needs` that do not have to pass."""
    without: tuple[CaseFunction, ...] = ()
    shared_steps: tuple[CaseFunction, ...] = ()
    """The suite's `every_case` functions that apply to this case, the outermost first."""
    review: str = ""
    counterexample: bool = False

    def __str__(self) -> str:
        return self.sentence

    def requires(self, earlier: str) -> bool:
        """Return whether the case with the name `earlier` must pass before this one is tested."""
        return earlier in self.needs and earlier not in self.after and not self.anyway


def has_only_bonus(cases: Iterable[Case]) -> bool:
    """Return whether the cases demand no work of a student, apart from bonus tasks."""
    return all(case.bonus or case.given for case in cases)


def case(
    of: str | Sequence[str],
    *,
    points: float = 1,
    bonus: bool = False,
    given: bool = False,
    hint: str = "",
    task: str = "",
    needs: Iterable[CaseFunction] = (),
    parts: Sequence[str] = (),
    fits: FitFunction | None = None,
    anyway: bool = False,
    hidden: bool = False,
    after: Iterable[CaseFunction] = (),
    without: Iterable[CaseFunction] = (),
    review: str = "",
    counterexample: bool = False,
) -> Callable[[CaseFunction], CaseFunction]:
    """Decorate a test function to make it a test case of the suite.

    The function receives a `Submission`, and passes if it returns. The student reads the first
    paragraph of its docstring, so state what must hold rather than what is tested. The function
    must be at the top level of the file, and have a unique name that starts with `test_`.

    - `of`: the name of the class to check, as the lecture publishes it. A tuple of names creates
      one case for each, and `{algorithm}` in the docstring stands for the name.
    - `points`: what each case is worth.
    - `bonus`: the points are extra credit, on top of the full grade. Such a case makes `grade` and
      pytest fail only if no required case is graded with it.
    - `given`: the template provides the complete class. The class earns no points, but the student
      must not break it. It is tested only briefly unless the student has changed it.
    - `hint`: what to look at, without giving away the solution. It is shown if a part is not
      implemented yet, if there is no run that demonstrates the failure, or if the program fails on
      the `network` of this case and passes without it.
    - `task`: the number of the task in the lecture's text, such as `"2"` or `"2b"`. `"2.1"` is a
      part of task 2.
    - `after`: test functions earlier in the file that this case builds on. If one of them fails,
      this case still runs and can earn its points. If it fails too, the report counts it as a
      consequence, so that a student sees one cause rather than twenty failures. If such a function
      checks the same algorithm, only its case for that algorithm matters.
    - `needs`: like `after`, but this case does not run unless those pass, or break only a rule. Use
      it where the case has nothing to check without them, or where a program that skips the
      algorithm would pass it.
    - `parts`: the methods of the template that the case is about, as in `("merge_tables",)`.
      Unfinished parts elsewhere then do not affect the points for this case. Neither does an
      exception, as long as the run satisfies the case, unless it is raised in a method that is
      listed with its class, as in `"Router.merge_tables"`.
    - `fits`: a function that finds a substitute when a published class is missing. Set it on one
      case of the suite. It is called with a `Submission` for each class in the file, and rates how
      well that class fits each algorithm, as in `{"Election": 2}`. The class with the best rating
      above 0 is graded instead.
    - `anyway`: the case runs, and can earn its points, even if a case in `needs` fails.
    - `hidden`: the case counts when you grade, but is left out of handouts and websites. Only other
      hidden cases can list it in `needs` or `after`.
    - `without`: those `every_case` functions of the suite that do not apply to this case.
    - `review`: what the instructor should read in a program that earns these points, because no run
      can decide it. It appears in the gradebook, and costs nothing.
    - `counterexample`: the student writes an input that breaks a provided algorithm, and only the
      story of this case can follow it. The website and the start window then offer no other run for
      the task. See also `Stage.explain` and `Stage.expose`.

    To skip a case, add `@pytest.mark.skip`, or `skipif` or `xfail` with a true condition. The case
    is then worth no points and is not run, and cases that need it run without it.

    An `assert` fails the case if it is in a check, a property, a story or a loop over runs, or if
    its condition uses a run. After the runs, one about their results fails the case too, provided
    that the reference solution passes, which a handout assumes. Any other failed `assert` is
    a *suite error*, as is a call to `pytest.skip` or `pytest.fail`. So is any other exception,
    unless the submission caused it: if the reference solution passes, the outcome is *not tested*.
    """
    algorithms = (of,) if isinstance(of, str) else tuple(of)
    optional_predecessors = tuple(after)
    predecessors = (*needs, *optional_predecessors)
    omitted_steps = tuple(without)
    if not all(map(is_shared_step, omitted_steps)):
        raise TypeError("without takes a list of functions that are decorated with @every_case")

    # Each use is recorded, so that a case which is never collected can be reported.
    definitions, lines = _inspect_loading_module()
    definitions.append(CaseDefinition(lines))

    def attach_cases(function: CaseFunction) -> CaseFunction:
        docstring = inspect.getdoc(function)
        if not docstring:
            raise TypeError(
                f"{function.__name__} has no docstring: write the sentence that it checks"
            )
        sentence, _, _ = docstring.partition("\n\n")
        if not hidden:
            _reject_hidden_predecessors(function, predecessors)
        name = function.__name__.removeprefix("test_")
        cases = [
            Case(
                name=f"{name}[{algorithm}]" if len(algorithms) > 1 else name,
                sentence=sentence.replace("{algorithm}", algorithm),
                function=function,
                algorithm=algorithm,
                points=0 if given else points,
                bonus=bonus,
                given=given,
                hint=hint,
                task=task,
                needs=_list_case_names(predecessors, algorithm),
                parts=tuple(parts),
                fits=fits,
                anyway=anyway,
                hidden=hidden,
                after=_list_case_names(optional_predecessors, algorithm),
                without=omitted_steps,
                review=review,
                counterexample=counterexample,
            )
            for algorithm in algorithms
        ]
        setattr(function, _CASES_ATTRIBUTE, cases)
        definitions.append(CaseDefinition(lines, function.__name__, cases))
        return function

    return attach_cases


def every_case(function: CaseFunction) -> CaseFunction:
    """Decorate a function that states once what every case of the suite needs.

    It works like a fixture of pytest. It receives the `Submission`, and yields what the case
    gets, as in `yield submission.with_defaults(limits=LONG)`. The code after the `yield` runs if
    the case has not failed, and its checks count as part of the case. Several such functions are
    nested, with the first in the file on the outside.
    """
    if not inspect.isgeneratorfunction(function):
        raise TypeError(f"{function.__name__} has to yield the submission for the case")
    vars(function)["is_shared_step"] = True
    return function


def is_shared_step(value: object) -> bool:
    """Return whether a value is a function that is decorated with `every_case`."""
    return inspect.isfunction(value) and "is_shared_step" in vars(value)


def get_cases(judge: object) -> list[Case]:
    """Return the cases that `case` has attached to the function `judge`, or an empty list."""
    return list(getattr(judge, _CASES_ATTRIBUTE, ()))


# -- Reading the arguments of `case`


def _reject_hidden_predecessors(
    function: CaseFunction, predecessors: Iterable[CaseFunction]
) -> None:
    """Raise `TypeError` if a case that students get builds on one that they do not get."""
    for predecessor in predecessors:
        if any(earlier.hidden for earlier in get_cases(predecessor)):
            raise TypeError(
                f"{function.__name__} needs the hidden case {predecessor.__name__}, which students "
                "do not get: hide both, or take it out of needs"
            )


def _list_case_names(functions: Iterable[CaseFunction], algorithm: str) -> tuple[str, ...]:
    """Return the names of the cases that these functions stand for in `needs` or `after`.

    A function stands for its case about `algorithm`, or for all its cases if it has no such case.
    Raises `TypeError` for a function that is not decorated with `case`.
    """
    names: list[str] = []
    for function in functions:
        cases = get_cases(function)
        if not cases:
            raise TypeError(f"needs: {function.__name__} is not a case")
        same_algorithm = [earlier for earlier in cases if earlier.algorithm == algorithm]
        names.extend(earlier.name for earlier in same_algorithm or cases)
    return tuple(names)


# -- The record of each use of `@case`. It is written here, and `uncollected_cases` only reads it.

_DEFINITIONS_VARIABLE = "__grading_cases__"
"""The global variable of a module in which its `CaseDefinition`s are collected."""


@dataclass(frozen=True)
class CaseDefinition:
    """One use of ``@case`` while a module was loaded.

    The call ``case(…)`` leaves a definition without a function and without cases. Applying its
    result to a function leaves another one.
    """

    lines: list[int]
    """The lines of the module that were on the stack, from the call itself to the top level."""
    function: str = ""
    """The name of the decorated function."""
    cases: Sequence[Case] = ()


def get_definitions(module: ModuleType) -> list[CaseDefinition]:
    """Return the uses of ``@case`` that were executed while a module was loaded."""
    return list(vars(module).get(_DEFINITIONS_VARIABLE, ()))


def _inspect_loading_module() -> tuple[list[CaseDefinition], list[int]]:
    """Return the definitions of the module that is being loaded, and its lines on the stack."""
    frame = sys._getframe(1)
    frames = [frame]
    while frame.f_code.co_name != "<module>":
        if frame.f_back is None:
            return [], []  # No module is being loaded, so nothing is recorded.
        frame = frame.f_back
        frames.append(frame)
    module_globals = frame.f_globals
    lines = [caller.f_lineno for caller in frames if caller.f_globals is module_globals]
    return module_globals.setdefault(_DEFINITIONS_VARIABLE, []), lines
