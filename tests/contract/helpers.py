"""What the tests of this folder share with the two scripts that record their data."""

import io
import json
import re
import shlex
from collections import defaultdict
from pathlib import Path
from unittest import mock

import msgspec

from tests.framework.command_line import ROOT, command

FOLDER = Path(__file__).resolve().parent
PUBLISHED = FOLDER / "published"
ARCHIVE = FOLDER / "stored.tar.xz"
RELEASES = msgspec.toml.decode((FOLDER / "versions.toml").read_bytes())
VERSIONS = list(RELEASES.values())
GRADE_CLASS = "grade --lecture 1 --submissions handed-in --seeds 1 --jobs 1"


def split_line(line):
    """Return the words of a command line, and what is typed after ``<``, with ``;`` for Enter."""
    words, _, typed = line.partition(" < ")
    return shlex.split(words), typed.replace(";", "\n")


def run(line):
    """Run a command line in this process, and in the current folder."""
    words, typed = split_line(line)
    with mock.patch("sys.stdin", io.StringIO(typed)):
        return command(*words)


def read_table(name):
    """Return the lines of a published file, by the heading above them, which is in brackets."""
    text = (PUBLISHED / name).read_text("utf-8")
    _comment, *parts = re.split(r"(?m)^\[(.+)\]$", text)
    return {
        heading: body.strip().splitlines()
        for heading, body in zip(parts[::2], parts[1::2], strict=True)
    }


def collect_json_keys(line):
    """Run a command line that writes JSON. Return the keys by path, such as ``.rows[].rounds``."""
    printed = run(line.replace("SOLUTIONS", shlex.quote(str(ROOT / "tests/solutions")))).out
    keys = defaultdict(set)

    def visit(value, path):
        if isinstance(value, list):
            for item in value:
                visit(item, f"{path}[]")
        elif isinstance(value, dict):
            for key, item in value.items():
                keys[path or "."].add(key)
                visit(item, f"{path}.{key}")

    visit(json.loads(Path("out.json").read_bytes() if "out.json" in line else printed), "")
    return keys


def format_parameters(member):
    """Return the parameters of a function in the API reference, as in ``(a, b=..., *, c=...)``."""
    if not member.is_function:
        return ""
    parameters = []
    for parameter in member.parameters:
        kind = parameter.kind.name
        if kind == "keyword_only" and not any(text.startswith("*") for text in parameters):
            parameters.append("*")
        if kind.startswith("var_"):
            parameters.append(f"{'*' if kind == 'var_positional' else '**'}{parameter.name}")
        elif parameter.name not in ("self", "cls"):
            parameters.append(parameter.name if parameter.required else f"{parameter.name}=...")
    return f"({', '.join(parameters)})"
