"""The project's own rules. pyproject.toml and .importlinter configure the tools."""

import ast
import re
import subprocess
import sys
from collections import Counter
from configparser import ConfigParser
from functools import partial
from graphlib import TopologicalSorter
from importlib import import_module
from pathlib import Path

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from tests.untouched import find_changed_exercises
from tests.windows_lacks import need_rust

ROOT = Path(__file__).resolve().parents[2]
MACHINE_PATH = re.compile(rb"/(?<![\w.~-]/)(?:work|root)/")  # quick to search: it begins with "/"
CONTRACTS = ConfigParser()
CONTRACTS.read(ROOT / ".importlinter", "utf-8")
LAYER_LINES = CONTRACTS["importlinter:contract:layers"]["layers"].strip().splitlines()
LAYERS = [re.findall(r"\w+", line) for line in reversed(LAYER_LINES)]
GROUPS = ("ui", "teaching", "search", "views", "execution", "engine", "support")
"""The folders that hold nothing but packages."""
NAMES_A_MODULE = re.compile(r"\bemulators(?:\.([\w.]+)| import ([\w, ]+))")
PUT_TOGETHER = re.compile(
    r"[\w.]*(import_module|__import__|run_module)\((f?'\.|.*'emulators\.?['{%])"
)
"""A call that imports a module of ours whose layer cannot be read in it."""
ONLY_NAMES_MODULES = {"lineage.py", "device_classes.py", "byzantine_table.py"}
"""They compare the names of modules with a student's imports, or store them, and import none."""
LOADS_NOTHING = "api"
"""Importing an entry module imports no layer; test_api.py shows that."""
SOLVED = [
    "--config",
    f"extend-exclude = {[f'exercises/{name}' for name in find_changed_exercises()]}",
]
"""A student writes as a student likes."""


def run_tool(*command):
    """Run a module of this Python in the project's folder; what it finds is the failure."""
    tool = subprocess.run(
        [sys.executable, "-m", *command],
        cwd=ROOT,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    assert tool.returncode == 0, tool.stdout


def project_files():
    """List every file that git has or would take, as a path from the project's folder."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    try:
        output = subprocess.check_output(command, cwd=ROOT, text=True, stderr=subprocess.DEVNULL)
    except OSError, subprocess.CalledProcessError:
        pytest.skip("git is missing, as under Wine, or this is no checkout")
    return sorted(name for name in set(output.split("\0")) if (ROOT / name).is_file())


def test_ruff_finds_nothing():
    need_rust("ruff")
    run_tool("ruff", "check", "--quiet", *SOLVED)


@pytest.mark.slow
def test_every_file_is_formatted():
    need_rust("ruff")
    run_tool("ruff", "format", "--check", "--quiet", "--diff", *SOLVED)


@pytest.mark.slow
def test_emulators_are_typed_strictly():
    run_tool("mypy", "--strict")


def test_imports_go_down_only():
    need_rust("grimp")
    code = "from importlinter.cli import lint_imports_command as lint; lint(['--no-cache'])"
    lint = subprocess.run([sys.executable, "-c", code], cwd=ROOT, capture_output=True, text=True)
    assert lint.returncode == 0, lint.stdout + lint.stderr


def layer_of(name):
    """Return the height of a folder or module of `emulators` in the contract; -1 if it has none."""
    return next((height for height, names in enumerate(LAYERS) if name in names), -1)


def package_of(name):
    """Return the package of a module, such as ``engine.kernel`` or ``commands``."""
    parts = name.split(".")
    return ".".join(parts[:2] if parts[0] in GROUPS else parts[:1])


def hidden_imports(source, is_higher):
    """List the lines with a string that names a higher layer, or may do so when it is imported."""
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    found = []
    for node in nodes:
        if isinstance(node, ast.Constant) and node not in docstrings:
            named = " ".join(map(" ".join, NAMES_A_MODULE.findall(str(node.value))))
            packages = set(map(package_of, re.findall(r"\w+(?:\.\w+)*", named))) - {LOADS_NOTHING}
            found += [node.lineno for package in packages if is_higher(package)]
        elif isinstance(node, ast.Call) and PUT_TOGETHER.match(ast.unparse(node)):
            found.append(node.lineno)
    return found


def is_above(package, other, imports=()):
    """Return whether a package is in a higher layer, or in the same one and imports the other."""
    height, other_height = (layer_of(name.partition(".")[0]) for name in (package, other))
    return height > other_height or (height == other_height and (package, other) in imports)


@pytest.mark.slow
def test_no_string_imports_a_higher_layer():
    import grimp

    graph = grimp.build_graph("emulators", cache_dir=None)
    packages = {module: package_of(module.partition(".")[2]) for module in graph.modules}
    imports = {
        (packages[module], packages[imported])
        for module in graph.modules
        for imported in graph.find_upstream_modules(module)
        if packages[module] != packages[imported]
    }
    found = []
    for file in (ROOT / "emulators").rglob("*.py"):
        path = file.relative_to(ROOT / "emulators")
        if path.name not in ONLY_NAMES_MODULES:
            package = package_of(".".join(path.with_suffix("").parts))
            is_higher = partial(is_above, other=package, imports=imports)
            found += [f"{path}:{line}" for line in hidden_imports(file.read_bytes(), is_higher)]
    assert found == [], "let the higher layer hand down what is needed"


@pytest.mark.parametrize(
    "source",
    [
        'import_module("emulators.views.export.html_page")',
        'importlib.import_module(f"emulators.{name}")',
        'import_module("emulators." + name)',
        'import_module("..page", __package__)',
        '__import__("emulators", fromlist=["page"])',
        'code = f"{CHILD} from emulators.execution.runs.device_process import main"',
        'code = "from emulators import errors, ui"',
    ],
)
def test_an_import_by_a_string_is_found(source):
    assert hidden_imports(source, partial(is_above, other="engine.simulation")) == [1]


@pytest.mark.slow
def test_the_engine_names_no_lecture():
    """Neither a number, nor a file, nor a class that a lecture declares stands in its code."""
    names = {name for lecture in BUILTIN_COURSE.values() for name in lecture.algorithms}
    names |= {*(lecture.file for lecture in BUILTIN_COURSE.values() if lecture.file), "ex9data"}
    names -= {"Device", "WorkerDevice", "Server", "Store", "Election"}  # plain words
    numbered = re.compile(r"lecture[ =!<>\"_]{0,5}(?!42\b)\d")
    files = [*(ROOT / "emulators").rglob("*.py"), *(ROOT / "web" / "site" / "src").rglob("*.py")]
    found = []
    for file in files:
        text = file.read_text("utf-8")
        mentions = [*names.intersection(re.findall(r"\w+", text)), *numbered.findall(text.lower())]
        found += [f"{file.relative_to(ROOT)}: {mention}" for mention in mentions]
    assert not found, "\n".join(found)


@pytest.mark.slow
@pytest.mark.parametrize(
    "reading",
    [
        r"ast\.parse\(|symtable\.symtable\(|decode_source\b|linecache\.(getlines|checkcache)",
        r"[\"']__slots__[\"'](?!:)|\.__slots__|getattr_static",
    ],
    ids=["source", "slots"],
)
def test_only_inspection_reads_a_programs(reading):
    files = [*(ROOT / "emulators").rglob("*.py"), *(ROOT / "lectures").rglob("*.py")]
    outside = (
        file for file in files if file.parent != ROOT / "emulators" / "engine" / "inspection"
    )
    found = [file for file in outside if re.search(reading, file.read_text("utf-8"))]
    assert found == [], "use emulators/engine/inspection/"


@pytest.mark.slow
def test_no_modules_import_each_other_in_a_circle():
    import grimp

    graph = grimp.build_graph("emulators", cache_dir=None)
    imports = {module: graph.find_modules_directly_imported_by(module) for module in graph.modules}
    assert set(TopologicalSorter(imports).static_order()) == graph.modules


@pytest.mark.parametrize("group", GROUPS)
def test_a_folder_describes_its_packages_and_has_their_tests(group):
    packages = {file.parent.name for file in ROOT.glob(f"emulators/{group}/*/__init__.py")}
    described = re.findall(r"(?m)^- `(\w+)`:", import_module(f"emulators.{group}").__doc__)
    tested = {file.parent.name for file in ROOT.glob(f"tests/framework/{group}/*/test_*.py")}
    assert set(described) == packages == tested


@pytest.mark.slow
def test_no_two_paths_differ_in_case_only():
    paths = {Path(name) for name in project_files()}
    paths |= {parent for path in paths for parent in path.parents}
    folded = Counter(str(path).casefold() for path in paths)
    assert [path for path, count in folded.items() if count > 1] == []


@pytest.mark.slow
def test_no_text_names_a_path_of_one_machine():
    found = []
    for name in project_files():
        content = (ROOT / name).read_bytes()
        if b"\0" not in content and MACHINE_PATH.search(content):
            found.append(name)
    assert found == []
