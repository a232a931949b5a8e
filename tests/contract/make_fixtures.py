"""Makes fixtures.zip: files as commit 1392694 writes them, and the files that they were made from.

`python -m tests.contract.make_fixtures` clones that commit into a temporary folder and runs the
command lines of commands.toml there. It is needed again only when these get another line.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.contract.published import COMMANDS, FIXTURES, FOLDER, answer, without_folder, words_of

COMMIT = "1392694"
LIAR = """\
from emulators.scenarios.byzantine import Liar


class Forgetful(Liar):
    def sends(self, message):
        return [] if message.destination == 2 else [message]
"""
LATENCIES = """\
latency = { model = "constant", value = "0.1s" }
link = [
    { from = 0, to = 1, latency = { model = "uniform", low = "0.1s", high = "0.3s" } },
    { from = 0, to = 2, latency = { model = "exponential", mean = "0.1s" } },
    { from = 0, to = 3, latency = { model = "normal", mean = "0.1s", deviation = "0.02s" } },
    { from = 0, to = 4, latency = { model = "sometimes", delay = 3, probability = 0.5, \
otherwise = 1 } },
    { from = 0, to = [5, 6], latency = "1r:3r", fifo = true },
]
"""
EXAMPLE = re.compile(
    r"^```python\n(.*?)^```\n(?:\n*```text\n(.*?)^```$)?", re.MULTILINE | re.DOTALL
)


def main() -> None:
    """Write fixtures.zip."""
    with tempfile.TemporaryDirectory() as temporary:
        clone = Path(temporary) / "clone"
        folder = Path(temporary) / "files"
        subprocess.run(
            ["git", "clone", "-q", "--no-checkout", FOLDER.parents[1], clone], check=True
        )
        subprocess.run(["git", "-C", clone, "checkout", "-q", COMMIT], check=True)
        give(clone, folder)

        def run(line: str) -> subprocess.CompletedProcess[str]:
            words, typed = words_of(line, folder)
            return subprocess.run(
                [sys.executable, clone / "exercise_runner.py", *words],
                cwd=folder,
                env={**os.environ, "PYTHONHASHSEED": "0"},
                input=typed,
                capture_output=True,
                text=True,
                encoding="utf-8",
            )

        for name, line in (COMMANDS["recordings"] | COMMANDS["files"]).items():
            run(line)
            recording = (folder / "new.jsonl").read_bytes()
            (folder / f"{name}.jsonl").write_bytes(without_folder(recording, folder))
            (folder / "new.jsonl").unlink()
        answers = {}
        for name, line in COMMANDS["answers"].items():
            ran = run(line)
            answers[name] = {"status": ran.returncode, "json": answer(ran.stdout, folder)}
        write(folder / "answers.json", json.dumps(answers, indent=1, ensure_ascii=False))
        run(COMMANDS["class"]["a class"])
        with ThreadPoolExecutor() as together:
            list(together.map(run, COMMANDS["parts"].values()))
        pack(folder)


def give(clone: Path, folder: Path) -> None:
    """Put the files into the folder that the command lines name."""
    shutil.copytree(clone / "tests" / "solutions", folder / "solutions")
    shutil.copytree(clone / "tests" / "framework" / "data" / "calls", folder / "calls")
    (folder / "given").mkdir()
    for name in ("demo", "exercise1", "exercise4", "exercise5"):
        shutil.copy(clone / "exercises" / f"{name}.py", folder / "given")
    for kind in ("given", "solutions"):
        write(
            folder / "handed-in" / kind / "exercise1.py",
            (folder / kind / "exercise1.py").read_text(),
        )
    write(folder / "own" / "demo.py", (FOLDER / "own_exercise.py").read_text(encoding="utf-8"))
    shutil.copy(clone / "exercises" / "bank.txt", folder)
    page = (clone / "docs" / "networks.md").read_text(encoding="utf-8")
    (scenario,) = re.findall(r"^```toml\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)
    write(folder / "scenario.toml", scenario)
    write(folder / "latency.toml", LATENCIES)
    write(folder / "liar.toml", 'byzantine = [{ device = 0, class = "liar:Forgetful" }]\n')
    write(folder / "given" / "liar.py", LIAR)
    write(folder / "edges.txt", "0 1\n1 2\n2 3\n3 0\n0 2\n1 3\n")
    write(folder / "hosts.toml", 'devices = ["127.0.0.1:45550", "127.0.0.1:45551"]\n')
    for number, (code, shown) in enumerate(examples(clone / "docs"), start=1):
        write(folder / "examples" / f"{number:02}.py", code)
        write(folder / "examples" / f"{number:02}.txt", shown)
    for name in ("one", "two"):
        write(folder / "books" / f"{name}.txt", f"the words of book {name}\n" * 9)


def examples(documents: Path) -> Iterator[tuple[str, str]]:
    """Return the programs that the documents show, each with what it prints."""
    for file in sorted(documents.glob("*.md")):
        found = EXAMPLE.findall(file.read_text(encoding="utf-8"))
        yield from ((code, shown) for code, shown in found if shown)


def write(file: Path, text: str) -> None:
    """Write a text as it is the same everywhere."""
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text, encoding="utf-8", newline="\n")


def pack(folder: Path) -> None:
    """Write the files of the folder into one archive, but what is made anew each time."""
    made = {"__pycache__", "grading", "results", "new-keys"}
    with zipfile.ZipFile(FIXTURES, "w", zipfile.ZIP_DEFLATED, compresslevel=9) as archive:
        for file in sorted(folder.rglob("*")):
            if file.is_file() and made.isdisjoint(file.parts):
                archive.write(file, file.relative_to(folder))


if __name__ == "__main__":
    main()
