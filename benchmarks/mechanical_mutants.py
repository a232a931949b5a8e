"""Mutants that nobody planted: how many mechanical changes of a reference does its suite catch?

    python3 benchmarks mechanical_mutants
    python3 -m benchmarks.mechanical_mutants --lecture 7 [--only ID,ID] [--seed S] [--sample N]
    python3 -m benchmarks.mechanical_mutants --lecture 7 --write ID FOLDER

A mutant is caught if it does not get all points, bonus included. Classes that no case judges are
not changed. A model or a person reads the survivors, and says in data/survivors/lectureN.toml
whether each really breaks a promise of the lecture or a demand of its text:

    ["Bully.announce:boundary:1"]
    breaks = false
    why = "No device sends to itself."
"""

from __future__ import annotations

import argparse
import contextlib
import json
import sys
import tempfile
from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from benchmarks.first_failure import Trial, first_failure, write_submission
from benchmarks.measuring import ROOT, report
from benchmarks.mutation import Change, changes, dependents, sample
from emulators.base.errors import UsageError
from emulators.base.files import write_atomically
from emulators.base.input_limits import read_text, read_toml
from emulators.course.catalog import current_course
from emulators.grading.cases.case import Case
from emulators.grading.cases.suite_files import list_lectures_with_suites
from emulators.grading.cases.suites import load_cases
from emulators.grading.grader import prepare_data
from emulators.grading.outcome import Outcome

LABELS = ROOT / "benchmarks" / "data" / "survivors"
FATES = ("caught", "harmless", "harmful", "unread")
HEADS = ("lecture", "sample", *FATES, "harmful ones caught", "processor time")


class Experience:
    """What earlier trials say about the best order of cases, kept in the temporary folder."""

    def __init__(self, lecture: int) -> None:
        self._file = Path(tempfile.gettempdir(), f"mechanical-mutants-lecture{lecture}.json")
        self._catchers: dict[str, str] = {}
        self._seconds: dict[str, float] = {}
        with contextlib.suppress(OSError, ValueError, TypeError):
            self._catchers, self._seconds = map(dict, json.loads(self._file.read_bytes()))

    def ordered(self, mutant: str, cases: Iterable[str]) -> list[str]:
        """Return the case that caught a mutant last time, then those that catch most a second."""
        catches, last = Counter(list(self._catchers.values())), self._catchers.get(mutant)
        return sorted(
            cases, key=lambda case: (case != last, self._seconds.get(case, 0) / (1 + catches[case]))
        )

    def learn(self, mutant: str, trial: Trial) -> None:
        """Remember a trial."""
        self._catchers[mutant] = trial.case
        self._seconds.update(trial.passed)
        with contextlib.suppress(OSError):
            write_atomically(self._file, json.dumps([self._catchers, self._seconds]).encode())


class Reference:
    """The reference solution of a lecture, its mutants, and the cases that points depend on."""

    def __init__(self, lecture: int) -> None:
        self.lecture = lecture
        self._cases = worth_points(load_cases(lecture))
        self._source = read_text(current_course().solution_path(lecture), "solution")
        self._dependents = dependents(self._source, {case.algorithm for case in self._cases})
        self._experience = Experience(lecture)
        self.mutants = {
            change.name: change
            for change in changes(self._source)
            if self._dependents[change.owner]
        }

    def mutant(self, name: str) -> Change:
        """Return the mutant with an ID. Raises `UsageError`."""
        if name not in self.mutants:
            raise UsageError(f"lecture {self.lecture} has no mutant {name!r}")
        return self.mutants[name]

    def trial(self, mutant: Change) -> Trial:
        """Grade a mutant by the cases that can depend on its change."""
        algorithms = self._dependents[mutant.owner]
        cases = [case.name for case in self._cases if case.algorithm in algorithms]
        ordered = self._experience.ordered(mutant.name, cases)
        trial = first_failure(self.lecture, mutant.text, ordered)
        self._experience.learn(mutant.name, trial)
        return trial

    def control(self, catchers: Collection[str]) -> Trial:
        """Grade the reference by cases that caught a mutant. Raises `UsageError` if it fails."""
        trial = first_failure(self.lecture, self._source, sorted(catchers))
        if trial.case:
            raise UsageError(f"the reference of lecture {self.lecture} does not pass {trial.case}")
        return trial


def worth_points(cases: Sequence[Case]) -> list[Case]:
    """Return the cases that have points, and those that must pass before them."""
    names = {case.name for case in cases if case.points}
    for case in reversed(cases):  # what a case needs stands above it
        if case.name in names:
            names.update(filter(case.requires, case.needs))
    return [case for case in cases if case.name in names]


def labels(lecture: int) -> dict[str, bool]:
    """Return for each survivor that was read whether it breaks a promise. Raises `UsageError`."""
    return read_labels(LABELS / f"lecture{lecture}.toml")


def read_labels(file: Path) -> dict[str, bool]:
    """Return the labels in a file, which need not exist. Raises `UsageError`."""
    table = read_toml(file, "labels") if file.is_file() else {}
    for name, label in table.items():
        match label:
            case {"breaks": bool(), "why": str(why)} if why:
                continue
        raise UsageError(f'{file}: ["{name}"] needs breaks = true or false, and why = "…"')
    return {name: label["breaks"] for name, label in table.items()}


def fate(name: str, trial: Trial, breaks: Mapping[str, bool]) -> str:
    """Return which of the `FATES` a mutant has."""
    if trial.case:
        return "caught"
    if name not in breaks:
        return "unread"
    return "harmful" if breaks[name] else "harmless"


def measure(reference: Reference, mutants: Sequence[Change], jobs: int) -> list[str]:
    """Grade mutants and print what became of each; return the row of the lecture."""
    lecture = reference.lecture
    breaks = labels(lecture)
    prepare_data(lecture)
    print(f"\n### Lecture {lecture}: {len(mutants)} of {len(reference.mutants)} mutants\n")
    fates: Counter[str] = Counter()
    trials = []
    with ThreadPoolExecutor(jobs) as pool:
        for mutant, trial in zip(mutants, pool.map(reference.trial, mutants), strict=True):
            word = fate(mutant.name, trial, breaks)
            print(f"{word:8}  {mutant.name}{_details(word, mutant, trial)}", flush=True)
            fates[word] += 1
            trials.append(trial)
    trials.append(reference.control({trial.case for trial in trials if trial.case}))
    breaking = len(mutants) - fates["harmless"]
    return [
        *map(str, (lecture, len(mutants), *(fates[word] for word in FATES))),
        f"{100 * fates['caught'] // breaking} %" if breaking else "",
        f"{sum(trial.seconds for trial in trials):.0f} s",
    ]


def _details(word: str, mutant: Change, trial: Trial) -> str:
    if trial.case:
        is_plain = trial.outcome == str(Outcome.FAILED)
        return f"  by {trial.case}" + ("" if is_plain else f" ({trial.outcome})")
    return "" if word == "harmless" else f"\n{mutant.diff}\n"


def _positive(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"{text!r} is not a positive integer")
    return int(text)


def _options(arguments: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "python3 -m benchmarks.mechanical_mutants",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--lecture", type=int, help="only this lecture")
    parser.add_argument("--only", metavar="ID,ID", help="these mutants, instead of a sample")
    parser.add_argument("--seed", type=int, default=1, help="seed of the sample (1)")
    parser.add_argument("--sample", type=_positive, default=30, help="mutants per lecture (30)")
    parser.add_argument("--jobs", type=_positive, default=1, help="mutants at a time (1)")
    parser.add_argument("--write", nargs=2, metavar=("ID", "FOLDER"), help="write a submission")
    options = parser.parse_args(arguments)
    if options.lecture is None and (options.only or options.write):
        parser.error("--only and --write need --lecture")
    return options


def main(arguments: Sequence[str] = ()) -> None:
    """Measure and print, or write one mutant. Raises `UsageError`."""
    options = _options(arguments)
    if options.write:
        name, folder = options.write
        text = Reference(options.lecture).mutant(name).text
        print(write_submission(options.lecture, text, Path(folder)))
        return
    solved = [
        number
        for number in list_lectures_with_suites()
        if current_course().solution_path(number).is_file()
    ]
    rows = []
    for reference in map(Reference, solved if options.lecture is None else [options.lecture]):
        if options.only:
            mutants = [reference.mutant(name) for name in options.only.split(",")]
        else:
            mutants = sample(reference.mutants.values(), options.sample, options.seed)
        rows.append(measure(reference, mutants, options.jobs))
    report("Mutants that nobody planted", HEADS, rows)


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except (UsageError, OSError) as error:
        print(error, file=sys.stderr)
        sys.exit(2)
