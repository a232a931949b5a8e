"""Command `grade`: tests the exercise files of one folder or a whole class, and gives points."""

from __future__ import annotations

import argparse
import contextlib
import os
import shlex
import sys
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from emulators.base.errors import UsageError
from emulators.base.input_limits import LONGEST_TIME
from emulators.base.usage_error import missing_folder, warn
from emulators.check.judgement import BAD, GOOD, OPEN
from emulators.cli.caller import TableRow, hand_over_table, hand_over_verdict, has_caller
from emulators.cli.options.parser import (
    Parser,
    add_budget,
    add_json,
    add_program,
    add_quiet,
    add_record,
    confirm,
    warn_of_ignored,
)
from emulators.cli.terminal.closed_pipe import outlive_reader
from emulators.course.catalog import LECTURES, current_course, default_exercises, using_course
from emulators.course.earlier_templates import ORIGINAL, OURS, TEMPLATES
from emulators.course.template_choice import has_original
from emulators.grading.batch.isolated_process import Job, judge
from emulators.grading.batch.sandbox import Limits
from emulators.grading.grader import Judging, Report, prepare_data
from emulators.grading.outcome import CouldNotRun, Outcome
from emulators.grading.parallel_judging import ParallelJudging
from emulators.grading.reports import text_and_json as terminal
from emulators.grading.reports.course_platforms import FOR_OTHERS, FORMS, write
from emulators.grading.submission import Submission
from emulators.grading.suites import Case, check_imports, known_suites, names_for, suite
from emulators.grading.verdict import Verdict
from emulators.options.values import number_of_seeds, path, positive_number, whole_number
from emulators.runs.signal_handlers import handling, suspend
from emulators.runs.stuck_code import last_words, say
from emulators.simulation.memory import install_psutil
from emulators.start.course_folders import brings_lectures
from emulators.start.file_locations import COURSE_VARIABLE, ORIGINALS, command
from emulators.start.progress import Progress


def main(arguments: list[str]) -> int:
    """Run the command `grade`; return 1 if a case failed or could not run."""
    options = parser().read(arguments)
    outlive_reader()
    if options.lecture is None:
        raise UsageError(f"--lecture is missing; there are suites for {known_suites()}")
    if options.mutants or options.mutant_seeds:
        from emulators.cli.commands.grade_mutants import table, write_seeds

        used = {"lecture", "mutants", "seeds"} if options.mutants else {"lecture", "mutant_seeds"}
        warn_of_ignored(options, [one for one in options.typed if one not in used], "for mutants")
        return (
            table(options.lecture, options.seeds)
            if options.mutants
            else write_seeds(options.lecture)
        )
    _check_options(options)
    install_psutil()
    if options.submissions is not None:
        from emulators.cli.commands.grade_class import grade_many

        return grade_many(options)
    options.exercises = options.exercises or default_exercises()
    if not options.exercises.exists():
        raise missing_folder(options.exercises)
    with _trusted_course(options):
        return _grade_one(options)


def _trusted_course(options: argparse.Namespace) -> contextlib.AbstractContextManager[object]:
    """Return a context manager for the course by which to grade one submission.

    For a platform, files that were handed in with the work never replace a lecture of ours.
    """
    course, submitted = current_course(), options.exercises.resolve()
    is_handed_in = Path(course.folder).resolve() in (submitted, submitted.parent)
    is_for_platform = any(getattr(options, form) for form in FOR_OTHERS)
    is_named = COURSE_VARIABLE in os.environ or len(course.homes) == 1
    if is_named or not (is_for_platform and is_handed_in and options.lecture in LECTURES):
        return contextlib.nullcontext()
    if brings_lectures(course.folder):
        warn("graded by the framework's own suite; to use that of this folder, add --course .")
    return using_course(ORIGINALS)


def _grade_one(options: argparse.Namespace) -> int:
    with contextlib.redirect_stdout(sys.stderr if options.json else sys.stdout):
        if any(getattr(options, form) for form in FOR_OTHERS):
            report = grade_apart(options)
        else:
            with last_words(say), handling({"SIGTSTP": suspend}):
                report = grade(options)
        for text in () if options.json else terminal.rest(report, sys.stdout):
            print(text)
    if options.json:
        print(FORMS["json"](report).rstrip())
    for form, file in _files(options).items():
        write(report, form, file)
    if has_caller():
        _hand_over(report)
    return report.status


def _hand_over(report: Report) -> None:
    """Hand over a row for each case, and the points with what to try for the first failure."""
    hand_over_table(("Case", "Result", "Points", "What happened"), map(_row, report.verdicts))
    failed = (verdict for verdict in report.verdicts if _tone_of_case(verdict) == BAD)
    hint, place = next(((verdict.hint, verdict.place) for verdict in failed), ("", None))
    hand_over_verdict(terminal.summary(report), _tone(report), hint, place)


def _row(verdict: Verdict) -> TableRow:
    """Return the row of a case, with the command that repeats its failed run."""
    case, replay = verdict.case, verdict.evidence.replay if verdict.evidence else ""
    points = f"{verdict.points:g} of {case.points:g}"
    cells = case.name, str(verdict.outcome), points, verdict.gist or verdict.happened
    words = shlex.split(replay.removeprefix(command()))
    return TableRow(cells, _tone_of_case(verdict), words)


def _tone_of_case(verdict: Verdict) -> str:
    tones = {Outcome.PASSED: GOOD, Outcome.FAILED: BAD, Outcome.COULD_NOT_RUN: BAD}
    return tones.get(verdict.outcome, OPEN)


def _tone(report: Report) -> str:
    """Return the tone of a grade: good only if it has points, and lacks none but the bonus."""
    if report.status:
        return BAD
    is_full = all(verdict.earns or verdict.case.bonus for verdict in report.verdicts)
    return GOOD if is_full and any(verdict.points for verdict in report.verdicts) else OPEN


def _files(options: argparse.Namespace) -> dict[str, Path]:
    """Return the files to write, by the name of their form."""
    asked = {form: getattr(options, "json_file" if form == "json" else form) for form in FORMS}
    return {form: file for form, file in asked.items() if file is not None}


def grade(options: argparse.Namespace) -> Report:
    """Test a submission, and print the verdict of each case at once."""
    cases, lecture = suite(options.lecture, warns=True), current_course()[options.lecture]
    submission = Submission(
        options.lecture,
        options.exercises,
        seeds=options.seeds,
        out=options.record,
        rests_on=options.template,
        pages=options.html is not None,
    )
    try:
        file = submission.file
        if options.algorithm:
            submission = submission.named(asked(options, cases, submission.algorithms()))
    except CouldNotRun as error:
        raise UsageError(str(error)) from None
    confirm(options, f"Grading lecture {options.lecture}, {lecture.title}: {file}")
    prepare_data(options.lecture)
    judging = Judging(cases, submission, full=options.full or submission.is_own_solution())
    _say_template(options, judging.template)
    if words := judging.submission.remark:
        print(words)
    chosen = [case for case in cases if judging.is_asked_for(case)]
    _test_and_print(options, judging, chosen)
    verdicts = tuple(map(judging.verdict, chosen))
    return Report(submission, verdicts, judging.template, options.require_all)


def _test_and_print(options: argparse.Namespace, judging: Judging, cases: list[Case]) -> None:
    """Test cases. A terminal gets each line at once; a pipe or file in the order of the suite."""
    tests, unprinted = ParallelJudging(judging, cases, options.jobs), [case.name for case in cases]
    progress = Progress("Grading", len(cases), "cases", details=lambda: _testing(tests.at_work))
    with progress, contextlib.closing(tests.verdicts()) as verdicts:
        for verdict in verdicts:
            progress.update()
            if sys.stdout.isatty():
                confirm(options, terminal.line(verdict, sys.stdout))
                continue
            while unprinted and unprinted[0] in judging.known:
                confirm(options, terminal.line(judging.known[unprinted.pop(0)], sys.stdout))


def _testing(names: Iterable[str]) -> str:
    return ", ".join(names).replace("_", " ")


def _say_template(options: argparse.Namespace, template: str) -> None:
    """Print which template the file is judged by; with --quiet only if that is not ours."""
    other = OURS if template == ORIGINAL else ORIGINAL
    if template == ORIGINAL or (template and not options.quiet):
        advice = "" if options.template else f" (if not: --template {other})"
        print(f"{terminal.about_template(template)}{advice}")


def asked(options: argparse.Namespace, cases: list[Case], file_has: list[str]) -> dict[str, str]:
    """Return which class stands for each algorithm, from all options ``--algorithm``."""
    names: dict[str, str] = {}
    for one in options.algorithm or ():
        names |= names_for(one, cases, file_has)
    return names


def grade_apart(options: argparse.Namespace) -> Report:
    """Grade one submission in an isolated process, and return the report."""
    from emulators.cli.commands.grade_class import prepare
    from emulators.grading.downloads.paths import read
    from emulators.grading.gradebook.rows import note

    cases = suite(options.lecture, warns=True)
    check_imports(options.lecture)
    entry = read(options.exercises, current_course().template(options.lecture).name)
    names = asked(options, cases, [])
    limits = Limits(options.cpu, options.budget, options.memory)
    job = Job(
        options.lecture,
        entry,
        options.seeds,
        limits,
        names=tuple(names.items()),
        rests_on=options.template,
        full=options.full,
    )
    prepare([entry])
    chosen = [case for case in cases if not names or case.algorithm in names]
    with Progress("Grading", len(chosen), "cases") as progress:

        def watch(done: int, at_work: str) -> None:
            progress.n, progress.details = done, lambda: _testing([at_work])

        record = judge(replace(job, watch=watch))
    if record.trouble:  # a file would be taken for a grade
        sys.exit(f"{note(record)}; no file was written: give the command again")
    report = replace(record.report(chosen), require_all=options.require_all)
    for verdict in report.verdicts:
        confirm(options, terminal.line(verdict, sys.stdout))
    if words := note(record):
        print(f"\n{words}")
    return report


def parser() -> Parser:
    """Return the parser for the command-line options of `grade`."""
    made = Parser(
        "grade",
        "Grades the exercise files of a lecture.",
        "0 nothing failed (in a class: everybody has a grade, even if it is 0); "
        "1 a case failed or could not run, or --require-all is not met "
        "(in a class: somebody has no grade, or no row in the sheet)",
    )
    made.allow_abbrev = False
    own = made.add_argument_group("your own solution")
    own.add_argument("--lecture", type=whole_number, metavar="N", help="number of the lecture")
    own.add_argument(
        "--algorithm",
        action="append",
        metavar="NAME",
        help="judge this one only (repeat it for several); a class of another name takes the "
        "place of the published one, as in Published=Mine",
    )
    add_program(own)
    own.add_argument(
        "--template",
        choices=TEMPLATES,
        default="",
        help="the template that the files rest on: this course's, or the original course's "
        "(default: decided for each file)",
    )
    own.add_argument("--seeds", type=number_of_seeds, metavar="N", help="runs of each test")
    full = "test given classes in full, also where they are unchanged"
    own.add_argument("--full", action="store_true", help=full)
    undone = "fail for what is not yet implemented, unless it is a bonus"
    own.add_argument("--require-all", action="store_true", help=undone)
    jobs = "cases at a time; in a class, submissions (default, and at most: one for each core)"
    own.add_argument("--jobs", type=positive_number, metavar="N", help=jobs)
    recordings = "folder for the recordings of failed runs (default: grading)"
    add_record(own, recordings, "DIR", default=Path("grading"))
    add_quiet(own, "no line for each case: what went wrong, and the points")
    made.add_help_option(own)
    files = made.add_argument_group("reports")
    add_json(files, "the verdicts")
    for form, what in _FORMS_IN_WORDS.items():
        files.add_argument(f"--{form}", type=path, metavar="FILE", help=what)
    _add_many(made.add_argument_group("a whole class"))
    _add_way_back(made.add_argument_group("back to the course system"))
    _add_limits(made.add_argument_group("limits of each submission, in a class or for a platform"))
    authors = made.add_argument_group("for authors of test suites")
    authors.add_argument("--mutants", action="store_true", help="which case catches which mutant")
    authors.add_argument(
        "--mutant-seeds", action="store_true", help="write to each mutant a seed that catches it"
    )
    return made


def _add_many(group: argparse._ArgumentGroup) -> None:
    download = "the download of a course system, or a folder with a folder or zip each"
    group.add_argument("--submissions", type=path, metavar="DIR|ZIP", help=download)
    gradebook = ".csv or .xlsx (default: grades.csv)"
    group.add_argument("--gradebook", type=path, metavar="FILE", help=gradebook)
    group.add_argument("--results", type=path, metavar="DIR", help="what is kept of each")
    decisions = "weights, and what you decided for single students (default: grades.toml)"
    group.add_argument("--decisions", type=path, metavar="FILE", help=decisions)
    again = "grade this student again, although nothing has changed"
    group.add_argument("--again", action="append", metavar="NAME", help=again)
    group.add_argument("--cluster", metavar="ADDRESS", help="spread over a Dask cluster")


def _add_way_back(group: argparse._ArgumentGroup) -> None:
    sheet = "the sheet of Moodle, Canvas, Blackboard or Brightspace"
    group.add_argument("--fill", type=path, metavar="FILE", help=sheet)
    group.add_argument("--to", type=path, metavar="FILE", help="its filled copy, to upload")
    for what in ("grade", "comment"):
        words = f"its column for the {what}, if that is not found"
        group.add_argument(f"--{what}-column", metavar="HEADER", help=words)
    group.add_argument("--scale", action="store_true", help="convert the points to its maximum")
    feedback = "the students' pages as an archive for Moodle or ILIAS"
    group.add_argument("--feedback", type=path, metavar="ZIP", help=feedback)


def _add_limits(group: argparse._ArgumentGroup) -> None:
    usual = Limits()
    add_budget(group, f"real time (default: {usual.wall})", type=_limit, default=usual.wall)
    for name, unit, most, what in (
        ("cpu", "SECONDS", usual.cpu, "processor time"),
        ("memory", "MB", usual.memory, "memory"),
    ):
        words = f"{what} (default: {most})"
        group.add_argument(f"--{name}", type=_limit, default=most, metavar=unit, help=words)


def _limit(text: str) -> int:
    """Convert the text of an option to a limit; no system takes one beyond a billion."""
    return min(positive_number(text), LONGEST_TIME)


_FORMS_IN_WORDS = {
    "junit": "as JUnit XML, for a build server",
    "gradescope": "as results.json of Gradescope",
    "classroom": "as the result of an autograder of GitHub Classroom",
    "classroom50": "as result.json of an autograder for Classroom 50",
    "html": "as a page to read",
}


def _check_options(options: argparse.Namespace) -> None:
    """Raise `UsageError` for options that exclude each other; warn of those without an effect."""
    if options.template == ORIGINAL and not has_original(options.lecture):
        current_course().lecture(options.lecture)
        raise UsageError(f"--template original: lecture {options.lecture} has only one template")
    alone = ("algorithm", "full", "require_all", *FORMS, "json_file")
    of_sheet = ("to", "grade_column", "comment_column", "scale")
    for name in () if options.fill else (name for name in of_sheet if getattr(options, name)):
        raise UsageError(f"--{name.replace('_', '-')} is for a sheet: --fill FILE is missing")
    many = ("gradebook", "results", "decisions", "again", "cluster", "fill", "feedback")
    wrong = [
        name.removesuffix("_file").replace("_", "-")
        for name in (alone if options.submissions else many)
        if getattr(options, name)
    ]
    if wrong and options.submissions:
        raise UsageError(f"--{wrong[0]} is for one submission; --gradebook and --results for many")
    if wrong:
        raise UsageError(f"--{wrong[0]} is for many submissions: --submissions DIR is missing")
    if options.submissions is not None:
        warn_of_ignored(options, ("exercises", "record"), "with --submissions")
        warn_of_ignored(options, ["jobs"] if options.cluster else [], "on a cluster")
    elif any(getattr(options, form) for form in FOR_OTHERS):
        warn_of_ignored(options, ("record",), "for a platform, which gets no recordings")
        warn_of_ignored(options, ("jobs",), "for a platform, where a submission has one process")
    else:
        where = "here: it is for --submissions, --gradescope and --classroom"
        warn_of_ignored(options, ("cpu", "budget", "memory"), where)
