"""A reader who follows a page from top to bottom: saves its files, and types its commands."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

from tests.manual.pages import blocks_of, is_part_of

_CLOSE_WINDOW = str(Path(__file__).with_name("close_window.py"))
_INSTALLS_OR_TESTS = (
    *("pip", "sudo", "source", "npm", "bash", "python3 -m pip", "python3 exercise_runner.py setup"),
    *("python3 tests", "python3 docs", "python3 benchmarks", "python3 .ci/wine.py"),
)
"""Commands that change the machine, or that `.ci/run` and the tests of the first start run."""
_WITHOUT_WINDOW = {"--no-gui", "--to", "--html", "--record"}


class Reader:
    """A person with a terminal in a folder."""

    def __init__(self, folder):
        self.folder = folder
        self.printed = ""

    def follow(self, page, provided=""):
        """Do what a page says, including the blocks that need what is `provided`."""
        blocks = blocks_of(page)
        for block, following in zip(blocks, [*blocks[1:], None], strict=True):
            if "file" in block.options or "append" in block.options:
                self._save(block)
            elif block.options.get("needs", provided) != provided:
                continue
            elif block.language in ("console", "sh", "bash"):
                typed = following.text if following and "input" in following.options else ""
                outputs = [self.type(words, block.status, typed) for words in block.commands()]
                self.printed = "".join(outputs)
            elif block.language == "python" and not block.options:
                self.write("example.py", block.text)
                self.printed = self.type(["python3", "example.py"])
            elif block.language == "text" and not block.options:
                assert is_part_of(block.text, self.printed), f"{block.place}:\n{self.printed}"
            elif block.language != "none":
                assert "input" in block.options, f"{block.place} is not tested"

    def write(self, name, text):
        file = self.folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.unlink(missing_ok=True)  # it may be a link to the file of another test
        file.write_text(text, encoding="utf-8")

    def read(self, name):
        return (self.folder / name).read_text(encoding="utf-8")

    def type(self, words, status=0, typed=""):
        """Run a command, and return what it prints."""
        words = ["python3" if word == ".venv/bin/python" else word for word in words]
        match words:
            case _ if f"{' '.join(words)} ".startswith((*(f"{s} " for s in _INSTALLS_OR_TESTS),)):
                pass
            case ["cd", name]:
                self.folder = self.folder / name
            case ["mkdir", name]:
                (self.folder / name).mkdir()
            case ["cp" | "mv" as program, source, target]:
                move = shutil.copy if program == "cp" else shutil.move
                move(self.folder / source, self.folder / target)
            case ["cat", name]:
                return self.read(name)
            case ["pytest", *arguments]:
                return self._python(["-m", "pytest", *arguments], status, typed)
            case ["python3", *arguments]:
                return self._python(arguments, status, typed)
            case _:
                raise AssertionError(f"the reader does not know the command {words}")
        return ""

    def start(self, arguments):
        """Start Python with some arguments."""
        environment = {name: value for name, value in os.environ.items() if "PYTEST" not in name}
        environment.pop("COLUMNS", None)  # The pages show reports at their default width.
        environment |= {"NO_COLOR": "1", "PYTHONIOENCODING": "utf-8", "PYTHONHASHSEED": "0"}
        environment |= {"QT_QPA_PLATFORM": "offscreen", "XDG_CONFIG_HOME": str(self.folder)}
        wrapper = [_CLOSE_WINDOW] * _opens_window(arguments)
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        command = [sys.executable, *wrapper, *arguments]
        return subprocess.Popen(
            command, cwd=self.folder, env=environment, encoding="utf-8", **pipes
        )

    def _python(self, arguments, status, typed):
        with self.start(arguments) as process:
            try:
                printed, _ = process.communicate(typed, timeout=240)
            finally:
                process.kill()
        assert process.returncode == status, f"{' '.join(arguments)}\n{printed}"
        return printed

    def _save(self, block):
        name = block.options.get("file") or block.options["append"]
        if "append" in block.options:
            self.write(name, f"{self.read(name)}\n\n{block.text}")
        elif block.language == "diff":
            self.write(name, _changed(self.read(name), block))
        else:
            self.write(name, block.text)


def _opens_window(arguments):
    shows = {"exercise_runner_overlay.py", "watch", "stepping", "--gui"}
    return bool(shows & {*arguments}) and not _WITHOUT_WINDOW & {*arguments}


def _changed(text, diff):
    for change in diff.text.split("@@\n"):
        lines = change.splitlines(keepends=True)
        old, new = ("".join(line[1:] for line in lines if line[0] != sign) for sign in "+-")
        assert text.count(old) == 1, f"{diff.place} does not fit the file"
        text = text.replace(old, new)
    return text
