"""The table of commands, and the exit statuses that all of them share."""

from __future__ import annotations

from emulators.execution.course.catalog import current_course
from emulators.execution.course.declaration import Command

EXIT_FAILURE = 1
EXIT_INVALID_INPUT = 2
EXIT_INTERRUPTED = 130
"""The status that shells use for a process that was ended by Ctrl-C."""

COMMANDS = {
    "run": Command(
        "",
        "run an algorithm, or step through it (the default command)",
        ("{run} --devices 5", "{run} --type stepping"),
    ),
    "watch": Command(
        "watch",
        "watch a captioned run of a correct solution before writing your own",
        ("{lecture}", "{lecture} --html run.html", "{lecture} --to slides.pdf"),
    ),
    "grade": Command(
        "grade",
        "test a solution and award points, or grade a whole class",
        ("{lecture}", "{lecture} --submissions download.zip"),
    ),
    "explore": Command(
        "search:EXPLORE",
        "try every order of messages to find a counterexample",
        ("{run} --devices 3", "{run} --losses 1"),
    ),
    "stress": Command(
        "search:STRESS",
        "inject faults to find a counterexample, and shrink it",
        ("{run} --runs 100", "{run} --faults loss"),
    ),
    "sweep": Command(
        "sweep",
        "measure many runs and report a table, a growth rate and a figure",
        ("{run} --devices 3:20", "{run} --seeds 100"),
    ),
    "export": Command(
        "export",
        "convert a recording to an HTML replay, a diagram or a table",
        ("run.jsonl --to run.html", "run.jsonl --to run.svg"),
    ),
    "new": Command(
        "new",
        "copy or update the exercises, or start your own lecture",
        ("--update --from week5.zip", "--lecture 42 Elections", "my-course"),
    ),
    "setup": Command(
        "setup", "install all packages now, so that you can work offline", ("", "grading")
    ),
    "handout": Command(
        "handout",
        "create the students' copy of the course, without solutions",
        ("../students", "../students --lectures 0-4,7"),
    ),
    "site": Command("site", "build a website for the course", ("my-course", "--open")),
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
}
"""The framework's commands. The `home` of each is a module in `handlers`, or an object in one.

In an example, ``{run}`` and ``{lecture}`` stand for the options of the course's first task."""
HEADING_BY_COMMAND = {
    **dict.fromkeys(("handout", "site"), "For instructors, besides grade and new:"),
    **dict.fromkeys(("keys", "join"), "For several machines:"),
}
"""Where the overview lists a command that is not for students."""


def collect_commands() -> dict[str, Command]:
    """Return the framework's commands, followed by those that the lectures declare.

    The `home` of a lecture's command is expanded to a full import path. If a name is declared
    twice, the first declaration wins.
    """
    course = current_course()
    commands = dict(COMMANDS)
    for lecture in course.valid_lectures():
        for name, command in lecture.commands.items():
            package = course.package_name(lecture.number)
            commands.setdefault(name, command._replace(home=f"{package}.{command.home}"))
    return commands
