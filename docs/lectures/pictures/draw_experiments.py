"""Draws the figures of the lectures: python3 docs/lectures/pictures/draw_experiments.py [N …].

The first ``sweep … --plot NAME.svg`` in the text of lecture N becomes ``experiment-NN.svg``, and
each later one ``experiment-NN-NAME.svg``. A sweep runs the reference solution, unless the lecture's
template already provides the algorithms.
"""

import re
import shlex
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
PROJECT = HERE.parents[2]
sys.path.insert(0, str(PROJECT))

from emulators.support.bootstrap.dependencies import ensure  # noqa: E402

if __name__ == "__main__":
    ensure()

from emulators.ui.cli.main import main  # noqa: E402

TEMPLATES = PROJECT / "exercises"
SOLUTIONS = PROJECT / "tests" / "solutions"
LECTURES_WITH_PROVIDED_ALGORITHMS = (0, 4, 5)
_SWEEP_COMMAND = re.compile(r"^python3 exercise_runner\.py (sweep .*)$", re.MULTILINE)

_INVISIBLE_MARKUP = re.compile(r'(?s)<metadata>.*?</metadata>|<!DOCTYPE.*?>|(?<=<g) id="[^"]*"')
_TAG = re.compile(r"<[^?>][^>]*>")
_ZERO_ROTATION = re.compile(r' transform="rotate\(-0 [^"]*"')
_FALLBACK_FONTS = re.compile(r"(?<='DejaVu Sans', )[^;]*?(?=sans-serif)")
_DIGITS_AFTER_HUNDREDTHS = re.compile(r"(?<=\.\d\d)\d+")


class Sweep(NamedTuple):
    """A `sweep` command in the text of a lecture.

    `plot` is the file name after ``--plot``, or empty. `arguments` are all other arguments.
    """

    lecture: int
    arguments: tuple[str, ...]
    plot: str
    is_first_figure: bool

    @property
    def figure(self) -> Path:
        """The file that the text shows."""
        suffix = ".svg" if self.is_first_figure else f"-{self.plot}"
        return HERE / f"experiment-{self.lecture:02}{suffix}"

    @property
    def exercises(self) -> Path:
        """The folder of the program that is measured."""
        return TEMPLATES if self.lecture in LECTURES_WITH_PROVIDED_ALGORITHMS else SOLUTIONS


def find_sweeps() -> list[Sweep]:
    """Return the `sweep` commands in the texts of all lectures."""
    sweeps = []
    for page in sorted(HERE.parent.glob("[0-9][0-9].md")):
        is_first_figure = True
        for command in _SWEEP_COMMAND.findall(page.read_text(encoding="utf-8")):
            arguments, plot = _split_off_plot(command)
            sweeps.append(Sweep(int(page.stem), arguments, plot, is_first_figure))
            if plot:
                is_first_figure = False
    return sweeps


def _split_off_plot(command: str) -> tuple[tuple[str, ...], str]:
    """Return a command's arguments without ``--plot FILE``, and that file or an empty string."""
    arguments = shlex.split(command)
    plot = ""
    if "--plot" in arguments:
        position = arguments.index("--plot")
        plot = arguments[position + 1]
        del arguments[position : position + 2]
    return tuple(arguments), plot


def draw_figure(sweep: Sweep) -> None:
    """Run a sweep, which prints its table, and write its figure. Exit if the sweep fails."""
    with TemporaryDirectory() as folder:
        file = Path(folder, sweep.plot)
        status = main([*sweep.arguments, "--exercises", str(sweep.exercises), "--plot", str(file)])
        if status != 0:
            sys.exit(f"{sweep.figure.name} is not drawn")
        svg = file.read_text(encoding="utf-8")
    sweep.figure.write_text(minify_svg(svg), encoding="utf-8", newline="\n")


def minify_svg(svg: str) -> str:
    """Remove metadata, indentation, fallback fonts and excess digits from a figure."""
    svg = _INVISIBLE_MARKUP.sub("", svg)
    svg = _TAG.sub(_minify_tag, svg)
    return re.sub(r">\s+<", ">\n<", svg)


def _minify_tag(match: re.Match[str]) -> str:
    tag = " ".join(match.group().split())
    tag = _ZERO_ROTATION.sub("", tag)
    tag = _FALLBACK_FONTS.sub("", tag)
    return _DIGITS_AFTER_HUNDREDTHS.sub("", tag)


if __name__ == "__main__":
    lectures = [int(argument) for argument in sys.argv[1:]]
    for sweep in find_sweeps():
        is_selected = not lectures or sweep.lecture in lectures
        if sweep.plot and is_selected:
            draw_figure(sweep)
            print(sweep.figure.relative_to(PROJECT), end="\n\n")
