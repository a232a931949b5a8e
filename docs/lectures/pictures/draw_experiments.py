"""Draws the figures of the lectures: python3 docs/lectures/pictures/draw_experiments.py [N …].

The first ``sweep … --plot NAME.svg`` in the text of lecture N gives ``experiment-NN.svg``, any
other ``experiment-NN-NAME.svg``. They run the reference solution, unless the classes are given.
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

from emulators.bootstrap.dependencies import ensure  # noqa: E402

if __name__ == "__main__":
    ensure()

from emulators.cli.main import main  # noqa: E402

GIVEN, SOLVED = PROJECT / "exercises", PROJECT / "tests" / "solutions"
MEASURE_GIVEN_CLASSES = (0, 4, 5)
_SWEEP = re.compile(r"^python3 exercise_runner\.py (sweep .*)$", re.MULTILINE)


class Sweep(NamedTuple):
    """A command `sweep` in the text of a lecture: its `words` without ``--plot``, and that file."""

    lecture: int
    words: tuple[str, ...]
    plot: str
    is_first_figure: bool

    @property
    def figure(self) -> Path:
        """The file that the text shows."""
        ending = ".svg" if self.is_first_figure else f"-{self.plot}"
        return HERE / f"experiment-{self.lecture:02}{ending}"

    @property
    def exercises(self) -> Path:
        """The folder of the program that is measured."""
        return GIVEN if self.lecture in MEASURE_GIVEN_CLASSES else SOLVED


def sweeps() -> list[Sweep]:
    """Return the commands `sweep` of all lecture texts."""
    found: list[Sweep] = []
    for text in sorted(HERE.parent.glob("[0-9][0-9].md")):
        for line in _SWEEP.findall(text.read_text(encoding="utf-8")):
            words, plot = shlex.split(line, comments=True), ""
            if "--plot" in words:
                place = words.index("--plot")
                plot = words[place + 1]
                del words[place : place + 2]
            is_first = not any(other.plot and other.lecture == int(text.stem) for other in found)
            found.append(Sweep(int(text.stem), tuple(words), plot, is_first))
    return found


def draw(sweep: Sweep) -> None:
    """Do a sweep, which prints its table, and write its figure if all runs went well."""
    with TemporaryDirectory() as folder:
        file = Path(folder, sweep.plot)
        if main([*sweep.words, "--exercises", str(sweep.exercises), "--plot", str(file)]):
            sys.exit(f"{sweep.figure.name} is not drawn")
        svg = file.read_text(encoding="utf-8")
    sweep.figure.write_text(compact(svg), encoding="utf-8", newline="\n")


def compact(svg: str) -> str:
    """Return a figure without what does not show: metadata, indents, spare fonts and digits."""
    svg = re.sub(r'(?s)<metadata>.*?</metadata>|<!DOCTYPE.*?>|(?<=<g) id="[^"]*"', "", svg)
    svg = re.sub(r"<[^?>][^>]*>", _compact_tag, svg)
    return re.sub(r">\s+<", ">\n<", svg)


def _compact_tag(tag: re.Match[str]) -> str:
    text = re.sub(r' transform="rotate\(-0 [^"]*"', "", " ".join(tag[0].split()))
    text = re.sub(r"(?<='DejaVu Sans', )[^;]*?(?=sans-serif)", "", text)
    return re.sub(r"(\.\d\d)\d+", r"\1", text)


if __name__ == "__main__":
    lectures = [int(word) for word in sys.argv[1:]]
    for sweep in sweeps():
        if sweep.plot and (sweep.lecture in lectures or not lectures):
            draw(sweep)
            print(sweep.figure.relative_to(PROJECT), end="\n\n")
