"""Table of the commands: where each is implemented, what it is for, and examples."""

from __future__ import annotations

from emulators.course.catalog import current_course
from emulators.course.declaration import Command

COMMANDS = {
    "run": Command(
        "",
        "run an algorithm (the default command)",
        (
            "{run} --type async --devices 5",
            "{run} --check all --quiet",
        ),
    ),
    "watch": Command(
        "watch",
        "watch a captioned run of a correct solution before writing your own",
        ("{lecture}", "{lecture} --html run.html", "{lecture} --to slides.pdf"),
    ),
    "grade": Command(
        "grade",
        "test a solution and award points, or grade a whole class",
        ("{lecture}", "{lecture} --submissions download.zip --fill worksheet.csv"),
    ),
    "explore": Command(
        "explore",
        "try every order of messages to find a counterexample",
        (
            "{run} --devices 3",
            "{run} --devices 2 --check all --record run.jsonl",
        ),
    ),
    "stress": Command(
        "stress",
        "inject faults to find a counterexample, and shrink it",
        (
            "{run} --runs 100",
            "{run} --faults loss,crash --runs 100 --record run.jsonl",
        ),
    ),
    "sweep": Command(
        "sweep",
        "measure many runs and report a table, a growth rate and a figure",
        (
            "{run} --devices 3,6 --seeds 10",
            "{run} --devices 3:20 --measures messages,rounds --plot cost.svg",
        ),
    ),
    "export": Command(
        "export",
        "convert a recording to an HTML replay, a diagram or a table",
        ("run.jsonl --to run.html", "run.jsonl --to run.svg"),
    ),
    "keys": Command(
        "keys",
        "generate the encryption keys for a run on several machines",
        ("keys --devices 3", "secret --devices 5"),
    ),
    "join": Command(
        "join",
        "merge the recordings of several machines into one",
        ("run.jsonl part-0 part-1", "whole.jsonl part-0 part-1 part-2"),
    ),
    "handout": Command(
        "handout",
        "create the students' copy of the course, without solutions",
        ("../students", "../students --lectures 0-4,7"),
    ),
    "site": Command("site", "build a website for the course", ("my-course", "--open")),
    "new": Command(
        "new",
        "copy or update the exercises, or start your own lecture",
        ("", "my-course", "--update", "--update --from week5.zip", "--lecture 42 Elections"),
    ),
    "setup": Command(
        "setup", "install all packages now, so that you can work offline", ("", "--quiet")
    ),
}
"""The commands of the framework; their `home` is a module beside this one.

In an example, ``{run}`` and ``{lecture}`` stand for the options of the course's first task."""


def collect_commands() -> dict[str, Command]:
    """Return the commands of the framework, then those of the lectures with their whole `home`."""
    course, commands = current_course(), dict(COMMANDS)
    for lecture in course.valid_lectures():
        for name, command in lecture.commands.items():
            package = course.package_name(lecture.number)
            commands.setdefault(name, command._replace(home=f"{package}.{command.home}"))
    return commands
