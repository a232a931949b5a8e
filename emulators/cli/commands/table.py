"""Table of the commands: where each is implemented, what it is for, and examples."""

from __future__ import annotations

from emulators.course.catalog import current_course
from emulators.course.declaration import Command

COMMANDS = {
    "run": Command(
        "",
        "run an algorithm; the word may be left out",
        (
            "{run} --type async --devices 5",
            "{run} --check all --quiet",
        ),
    ),
    "watch": Command(
        "watch",
        "see a right run with captions, before you write your own",
        ("{lecture}", "{lecture} --html run.html", "{lecture} --to slides.pdf"),
    ),
    "grade": Command(
        "grade",
        "test a solution and give points; also for a whole class",
        ("{lecture}", "{lecture} --submissions download.zip --fill worksheet.csv"),
    ),
    "explore": Command(
        "explore",
        "try all orders of messages, to find a run that goes wrong",
        (
            "{run} --devices 3",
            "{run} --devices 2 --check all --record run.jsonl",
        ),
    ),
    "stress": Command(
        "stress",
        "let an adversary cause faults, to find a short run that goes wrong",
        (
            "{run} --runs 100",
            "{run} --faults loss,crash --runs 100 --save run.jsonl",
        ),
    ),
    "sweep": Command(
        "sweep",
        "measure many runs: a table, a law and a figure",
        (
            "{run} --devices 3,6 --seeds 10",
            "{run} --devices 3:20 --measures messages,rounds --plot cost.svg",
        ),
    ),
    "export": Command(
        "export",
        "turn a recording into a page, a picture or a table",
        ("run.jsonl --to run.html", "run.jsonl --to run.svg"),
    ),
    "keys": Command(
        "keys",
        "make the keys for a run on several machines",
        ("keys --devices 3", "secret --devices 5"),
    ),
    "join": Command(
        "join",
        "make one recording of those of several machines",
        ("run.jsonl part-0 part-1", "whole.jsonl part-0 part-1 part-2"),
    ),
    "handout": Command(
        "handout",
        "write the students' copy of the course, without solutions",
        ("../students", "../students --lectures 0-4,7"),
    ),
    "site": Command("site", "write the course as a web site", ("my-course", "--open")),
    "new": Command(
        "new",
        "copy the exercises, bring them up to date, or begin a lecture of your own",
        ("", "my-course", "--update", "--update --from week5.zip", "--lecture 42 Elections"),
    ),
    "setup": Command("setup", "install all packages now, to work offline later", ("", "--quiet")),
}
"""The commands of the framework; their `home` is a module beside this one.

In an example, ``{run}`` and ``{lecture}`` stand for the options of the course's first task."""


def all_commands() -> dict[str, Command]:
    """Return the commands of the framework, then those of the lectures with their whole `home`."""
    course, commands = current_course(), dict(COMMANDS)
    for lecture in course.usable():
        for name, command in lecture.commands.items():
            package = course.package(lecture.number)
            commands.setdefault(name, command._replace(home=f"{package}.{command.home}"))
    return commands
