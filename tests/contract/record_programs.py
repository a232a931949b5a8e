"""Writes `published`: what the manual of this checkout shows. See README.md."""

import os
import re
import shutil
import tempfile
from textwrap import wrap

from docs.tools.api_entries import ApiIndex
from docs.tools.command_page import capture_parser
from emulators import __version__
from emulators.api import students, suites
from emulators.teaching.grading.pytest_hooks.options import OPTIONS
from emulators.ui.cli.command_table import collect_commands
from tests.contract.helpers import PUBLISHED, collect_json_keys, format_parameters, read_table
from tests.framework.command_line import ROOT, command
from tests.manual.pages import LECTURE_PAGES, PAGES, blocks_of, text_of

IMPORT = re.compile(r"^ *from ((?:emulators|lectures)\S*) import (\([^)]*\)|.*)", re.MULTILINE)
SKIPPED_PAGES = ("benchmarks/", "docs/design/", "docs/reference/api/")
RUNS_A_PROGRAM = re.compile(r"exercise_runner.py (?!setup)|^```python")


def write_table(name, description, table):
    parts = [f"{description}, in version {__version__}."]
    parts += ["\n".join([f"[{heading}]", *lines]) for heading, lines in table.items()]
    (PUBLISHED / name).write_text("\n\n".join(parts) + "\n", "utf-8", newline="\n")


def list_templates():
    return [ROOT / "exercises/demo.py", *ROOT.glob("exercises/exercise*.py")]


def list_imports(index):
    """Return the names that the API exports, or that a page, an example or a template imports."""
    names = {}
    for entry in index.entries:
        if not entry.namespace and not entry.caption.startswith("Related"):
            names.setdefault(f"emulators.api.{entry.page}", set()).add(entry.name)
    files = [*list_templates(), *ROOT.glob("docs/examples/**/*.py")]
    texts = [file.read_text("utf-8") for file in files] + [text_of(page) for page in PAGES]
    for text in texts:
        for module, imported in IMPORT.findall(text):
            code = re.sub(r"#.*| as \w+", "", imported)
            names.setdefault(module, set()).update(re.findall(r"\w+", code))
    # The manual names these two kinds only in its prose.
    for name in students.__all__:
        module = getattr(students, name).__module__
        if module.count(".") == 1:  # as in `emulators.Device`
            names.setdefault(module, set()).add(name)
    names["emulators.network.byzantine"] = set(suites.byzantine.__all__)
    return {module: wrap(" ".join(sorted(names[module])), 100) for module in sorted(names)}


def list_members(index):
    """Return the functions and the members of classes that the API reference shows."""
    table = {}
    for entry in index.primary_by_path.values():
        lines = table.setdefault(entry.page, [])
        if not entry.definition.is_module:
            lines.append(entry.name + format_parameters(entry.definition))
        for name in entry.member_names:
            if name in entry.definition.all_members:
                member = entry.definition.all_members[name]
                lines.append(f"{entry.name}:{name}{format_parameters(member)}")
    return table


def list_flags():
    """Return the flags that `--help-all` shows, by command."""
    flags = {"pytest": set(OPTIONS)}
    for name in collect_commands():
        parser = capture_parser(name)
        shown = re.findall(r"--\w[\w-]*", re.sub(r"-\n +", "-", parser.format_full_help()))
        flags[name] = parser.actions_by_flag.keys() & shown
    return {
        name: wrap(" ".join(sorted(flags[name])), 100, break_on_hyphens=False) for name in flags
    }


def list_json_keys():
    """Return the keys that the command lines of the present file write."""
    table = {}
    for line in read_table("json_keys.txt"):
        keys = collect_json_keys(line)
        table[line] = [f"{path}: {', '.join(sorted(keys[path]))}" for path in sorted(keys)]
    return table


def copy_examples():
    """Copy the example files, and the blocks of each page that a reader saves or types."""
    ignore = shutil.ignore_patterns("__pycache__")
    shutil.copytree(ROOT / "docs/examples", PUBLISHED / "examples", ignore=ignore)
    (PUBLISHED / "pages").mkdir()
    for page in PAGES:
        if page in LECTURE_PAGES or page.startswith(SKIPPED_PAGES):
            continue
        blocks = []
        for block in blocks_of(page):
            is_output = block.language in ("text", "none") and not block.options
            if not is_output and "needs" not in block.options:
                options = [f"{key}={value}".rstrip("=") for key, value in block.options.items()]
                blocks.append(f"```{' '.join([block.language, *options])}\n{block.text}```\n")
        if any(RUNS_A_PROGRAM.search(block) for block in blocks):
            name = page.removeprefix("docs/").replace("/", "-")
            (PUBLISHED / "pages" / name).write_text("\n".join(blocks), "utf-8", newline="\n")


def main():
    index = ApiIndex()
    write_table("imports.txt", "The names to import from each module", list_imports(index))
    write_table("api.txt", "What each page of the API reference shows", list_members(index))
    write_table("flags.txt", "The flags of each command", list_flags())
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        write_table("json_keys.txt", "The keys in the JSON of each command", list_json_keys())
        os.chdir(ROOT)

    for name in ("templates", "scaffold", "examples", "pages"):
        shutil.rmtree(PUBLISHED / name, ignore_errors=True)
    (PUBLISHED / "templates").mkdir()
    for file in list_templates():
        shutil.copy(file, PUBLISHED / "templates")
    (PUBLISHED / "scaffold").mkdir()
    command("new", "--lecture", 42, "The largest number", "--course", PUBLISHED / "scaffold")
    copy_examples()


if __name__ == "__main__":
    main()
