"""The first start: what is installed when, and what a person reads when that fails.

Most tests start a small project with a bare Python and a stand-in for pip, without any network.
"""

import ast
import os
import re
import shutil
import signal
import stat
import subprocess
import sys
import tomllib
import venv
from pathlib import Path
from types import SimpleNamespace
from zipfile import ZipFile

import pytest
from packaging.requirements import Requirement

from emulators.support.bootstrap import dependencies, qt_plugins, virtualenv
from emulators.support.bootstrap.file_locations import PYTHON_IN_VENV, format_command_line
from emulators.support.bootstrap.required_packages import (
    AUTO_INSTALLED_PACKAGES,
    OPTIONAL_REQUIREMENTS,
    PACKAGE_GROUPS,
)
from tests.framework.command_line import PING
from tests.framework.command_line import process as run_python

ROOT = Path(__file__).resolve().parents[4]
SCRIPT = """
import signal, sys
signal.signal(signal.SIGINT, signal.default_int_handler)
from emulators.support.bootstrap.dependencies import ensure
ensure()
for name in sys.argv[1:]:
    try:
        __import__(name)
    except ImportError:
        print("no", name)
print("ran in", sys.prefix)
"""
PIP = """
import os, random, sys, sysconfig, time
from pathlib import Path

if "--version" in sys.argv:
    sys.exit()
packages = [word for word in sys.argv if ">=" in word]
with open(os.environ["CALLS"], "a") as calls:
    print(*packages, file=calls)
mode, _, name = os.environ["MODE"].partition(" ")
if mode == "hangs":
    print("Downloading thing-1.whl (99.9 MB)", flush=True)
    time.sleep(100)
if mode == "offline":
    sys.exit("ERROR: No matching distribution found (from versions: none)")
if mode == "reads":
    open(name).close()
if "PIP_TARGET" in os.environ:
    sys.exit()
if mode == "fails" and any(name in package for package in packages):
    sys.exit("error: subprocess-exited-with-error")
other = sys.argv.index("--python") + 1 if "--python" in sys.argv else 0
python = Path(sys.argv[other] if other else sys.executable)
site = Path(sysconfig.get_path("purelib", vars={"base": python.parent.parent}))
site.mkdir(parents=True, exist_ok=True)
for package in packages:
    name = package.partition(">")[0]
    (site / ({"pyzmq": "zmq"}.get(name, name) + ".py")).write_text("")
"""


class Project:
    """A folder with a script that uses the bootstrap, and a Python without any package."""

    def __init__(self, root):
        self.root = root
        self.venv = root / ".venv"
        self.calls = root / "calls"
        self.python = root / "own" / ("Scripts/python.exe" if os.name == "nt" else "bin/python")
        venv.create(root / "own", symlinks=os.name != "nt")
        shutil.copytree(
            ROOT / "emulators" / "support" / "bootstrap",
            root / "emulators" / "support" / "bootstrap",
        )
        (root / "go.py").write_text(SCRIPT)
        (root / "fake" / "pip").mkdir(parents=True)
        (root / "fake" / "pip" / "__init__.py").touch()
        (root / "fake" / "pip" / "__main__.py").write_text(PIP)

    def popen(self, *modules, mode="works"):
        fake = {"PYTHONPATH": str(self.root / "fake"), "CALLS": str(self.calls), "MODE": mode}
        return subprocess.Popen(
            [self.python, "go.py", *modules],
            cwd=self.root,
            env={**os.environ, **fake},
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )

    def start(self, *modules, mode="works"):
        with self.popen(*modules, mode=mode) as process:
            out, err = process.communicate()
        return process.returncode, out, err.splitlines()

    def installed(self):
        return self.calls.read_text().splitlines()


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path)


RUN = " ".join(AUTO_INSTALLED_PACKAGES[name][0] for name in PACKAGE_GROUPS["run"])


@pytest.mark.slow
def test_the_first_start_installs_what_a_run_needs_and_the_second_nothing(project):
    code, out, err = project.start()
    assert (code, out) == (0, f"ran in {project.venv}\n")
    assert err[0].startswith("Installing greenlet")
    assert err[0].endswith("for a run into .venv, once.")
    assert err[-1].startswith(f"{project.root / 'own'} stays as it is.")
    assert err[-1].endswith(" NAME")
    assert project.start() == (0, f"ran in {project.venv}\n", [])
    assert project.installed() == [RUN]


@pytest.mark.slow
def test_an_optional_package_is_installed_when_it_is_first_imported(project):
    project.start()
    installing = "Installing PyQt6 (90 MB to download) for the window into .venv, once."
    failed = "PyQt6 could not be installed. The installer said:"
    without = f"no PyQt6\nran in {project.venv}\n"
    there = f"ran in {project.venv}\n"
    code, out, err = project.start("PyQt6", mode="offline")
    assert (code, out, err[:2]) == (0, without, [installing, failed])
    assert project.start("PyQt6") == (0, there, [installing])


def test_an_environment_that_has_what_a_run_needs_is_used(project):
    site = next((project.root / "own").glob("[Ll]ib/**/site-packages"))
    for name in PACKAGE_GROUPS["run"]:
        (site / f"{name}.py").touch()
    assert project.start("zmq") == (
        0,
        f"ran in {project.root / 'own'}\n",
        ["Installing pyzmq (1 MB to download) for real networks into own, once."],
    )


@pytest.mark.slow
def test_a_failed_first_start_quotes_pip_and_the_next_begins_anew(project):
    code, out, err = project.start(mode="offline")
    assert (code, out) == (2, "")
    assert err[1].endswith(" could not be installed. The installer said:")
    assert err[2] == "  ERROR: No matching distribution found (from versions: none)"
    assert project.installed() == [RUN]
    assert not project.venv.exists()
    assert project.start()[0] == 0


@pytest.mark.slow
def test_the_advice_after_a_failed_first_start_names_a_python_that_remains(project):
    advice = project.start(mode="offline")[2][-1]
    python = project.python.relative_to(project.root)
    assert advice.startswith(f"For details, type: {python} -m pip download -vv ")


@pytest.mark.slow
def test_pip_finds_a_file_relative_to_the_current_folder(project):
    (project.root / "campus.pem").touch()
    assert project.start(mode="reads campus.pem")[0] == 0


@pytest.mark.very_slow
@pytest.mark.parametrize("import_path", ["", "."])
def test_files_in_the_current_folder_shadow_nothing_for_pip(tmp_path, monkeypatch, import_path):
    for name in ("pip.py", "random.py", "runpy.py"):
        (tmp_path / name).write_text("raise SystemExit('shadowed')")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONPATH", import_path)
    installer = virtualenv._find_installer(sys.executable)
    assert installer[0] == sys.executable
    assert virtualenv._run_installer([*installer, "--help"]) is None


@pytest.mark.slow
@pytest.mark.parametrize("name", ["pip.py", "random.py"])
def test_advised_pip_command_is_not_shadowed_by_a_local_file(tmp_path, monkeypatch, name):
    (tmp_path / name).write_text("raise SystemExit('shadowed')")
    monkeypatch.chdir(tmp_path)
    advice = virtualenv.format_pip_command("--help", python=sys.executable)
    subprocess.run(advice, shell=True, check=True)


@pytest.mark.parametrize("uv", [None, "uv"])
def test_advice_for_a_venv_names_its_pip_only_if_it_has_one(tmp_path, monkeypatch, uv):
    python = tmp_path / PYTHON_IN_VENV
    venv.create(tmp_path, symlinks=os.name != "nt")
    monkeypatch.setattr(virtualenv, "VENV", tmp_path)
    monkeypatch.setattr(virtualenv, "VENV_PYTHON", python)
    monkeypatch.setattr(shutil, "which", lambda _: uv)
    advice = virtualenv.format_pip_command("sympy", python=str(python))
    assert format_command_line(["--python", python]) in advice
    assert advice.startswith("uv ") == bool(uv)

    (next(tmp_path.glob("[Ll]ib/**/site-packages")) / "pip").mkdir()
    advice = virtualenv.format_pip_command("sympy", python=str(python))
    assert advice == format_command_line([python, "-m", "pip", "install", "sympy"])


@pytest.mark.very_slow
def test_a_folder_of_wheels_without_pip_gives_a_venv_with_pip(project, monkeypatch):
    pytest.importorskip("ensurepip")
    (project.root / "wheels").mkdir()
    for name in PACKAGE_GROUPS["run"]:
        with ZipFile(project.root / "wheels" / f"{name}-99-py3-none-any.whl", "w") as wheel:
            wheel.writestr(f"{name}.py", "")
            info = f"{name}-99.dist-info"
            wheel.writestr(f"{info}/METADATA", f"Metadata-Version: 2.1\nName: {name}\nVersion: 99")
            wheel.writestr(f"{info}/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true")
            wheel.writestr(f"{info}/RECORD", "")
    monkeypatch.setenv("PIP_NO_INDEX", "1")
    monkeypatch.setenv("PIP_FIND_LINKS", "wheels")
    monkeypatch.chdir(project.root)
    monkeypatch.setattr(virtualenv, "VENV", project.venv)
    monkeypatch.setattr(virtualenv, "VENV_PYTHON", project.venv / PYTHON_IN_VENV)
    virtualenv._create_venv(RUN.split(), "")
    subprocess.run([virtualenv.VENV_PYTHON, "-c", "import greenlet, msgspec, pip"], check=True)


@pytest.mark.slow
@pytest.mark.skipif(os.name == "nt", reason="Windows interrupts all processes of a terminal")
def test_a_package_whose_installation_was_interrupted_is_installed_again(project):
    project.start()
    with project.popen("zmq", mode="hangs") as process:
        assert process.stderr
        while "downloading" not in process.stderr.readline():
            pass
        next(project.venv.glob("lib/**/site-packages")).joinpath("zmq.py").write_text("half a")
        process.send_signal(signal.SIGINT)
        process.communicate()
    assert project.start("zmq")[:2] == (0, f"ran in {project.venv}\n")
    assert project.installed()[1:] == ["pyzmq>=27.3"] * 2


def through_a_zip(folder):
    archive = shutil.make_archive(str(folder.parent / "packed"), "zip", folder)
    shutil.rmtree(folder)
    shutil.unpack_archive(archive, folder)


def of_a_python_that_is_gone(folder):
    settings = folder / "pyvenv.cfg"
    if os.name == "nt":  # which names its Python there, and not in links
        settings.write_bytes(settings.read_bytes().replace(b"home = ", b"home = nowhere"))
    for program in (folder / "bin").glob("python*"):
        program.unlink()
        program.symlink_to(folder / "nowhere")


def of_an_older_python(folder):
    if os.name == "nt":
        pytest.skip("Windows has no folder of packages for each version")
    (library,) = (folder / "lib").iterdir()
    library.rename(library.with_name("python3.9"))


@pytest.mark.very_slow
@pytest.mark.parametrize("change", [through_a_zip, of_a_python_that_is_gone, of_an_older_python])
def test_an_environment_that_no_longer_works_is_mended_and_keeps_its_files(project, change):
    project.start()
    (project.venv / "mine.txt").touch()
    change(project.venv)
    assert project.start()[:2] == (0, f"ran in {project.venv}\n")
    assert (project.venv / "mine.txt").exists()


def make_venv_outdated(project, version="3.11.2"):
    """Give `.venv` another version and some files of it. Return the paths of these."""
    project.start()
    settings = project.venv / "pyvenv.cfg"
    settings.write_text(re.sub(r"version = .*", f"version = {version}", settings.read_text()))
    site = next(project.venv.glob("[Ll]ib/**/site-packages"))
    if os.name != "nt":  # Windows has no folder of packages for each version
        site = site.parent.rename(site.parent.with_name("python3.old")) / site.name
    (site / "old.py").touch()
    script = (project.venv / PYTHON_IN_VENV).with_name("pytest")
    script.touch()
    return [site / "old.py", script]


@pytest.mark.slow
@pytest.mark.parametrize("version", ["3.11.2", "3.99.0"], ids=["unsupported", "replaced in place"])
def test_renewed_venv_has_no_remains_of_the_old_one(project, version):
    if os.name == "nt" and version == "3.99.0":
        pytest.skip("on Windows, each version of Python has its own folder")
    old_files = make_venv_outdated(project, version)
    entries = sorted(project.venv.iterdir())
    code, out, err = project.start()
    assert (code, out) == (0, f"ran in {project.venv}\n")
    assert not any(file.exists() for file in old_files)
    assert sorted(project.venv.iterdir()) == entries
    assert "setup grading" in "".join(err)
    assert project.start() == (0, f"ran in {project.venv}\n", [])


@pytest.mark.slow
def test_failed_renewal_keeps_the_old_venv(project):
    make_venv_outdated(project)
    files = sorted(project.venv.rglob("*"))
    assert project.start(mode="offline")[0] == 2
    assert sorted(project.venv.rglob("*")) == files


@pytest.mark.slow
@pytest.mark.skipif(os.name == "nt", reason="a link needs a privilege")
def test_renewal_leaves_the_target_of_a_link_alone(project):
    make_venv_outdated(project)
    target = project.venv.rename(project.root / "shared")
    project.venv.symlink_to(target)
    files = sorted(target.rglob("*"))
    assert project.start()[0] == 0
    assert sorted(target.rglob("*")) == files


@pytest.mark.slow
def test_a_setting_that_sends_packages_elsewhere_is_overruled(project, monkeypatch):
    monkeypatch.setenv("PIP_TARGET", "elsewhere")
    assert project.start()[0] == 0


def test_a_path_in_which_python_makes_no_environment_is_named_with_a_way_out(project):
    folder = project.root / f"a{os.pathsep}b"
    shutil.copytree(project.root / "emulators", folder / "emulators")
    shutil.copy(project.root / "go.py", folder)
    done = subprocess.run([project.python, "go.py"], cwd=folder, capture_output=True, text=True)
    (line,) = done.stderr.splitlines()
    assert done.returncode == 2
    assert "colon: rename the folder; or to create an environment elsewhere, type: " in line


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux tells of a disk with noexec")
def test_a_disk_that_may_not_hold_programs_is_named_before_anything_is_installed(monkeypatch):
    monkeypatch.setattr(os, "statvfs", lambda path: SimpleNamespace(f_flag=os.ST_NOEXEC))
    with pytest.raises(dependencies.SetupError, match=r"\(noexec\): move the folder; or to create"):
        virtualenv._create_venv([], "")


@pytest.mark.slow
@pytest.mark.parametrize("source", ["from ._greenlet import greenlet", "raise ImportError('DLL')"])
def test_a_package_of_another_system_is_one_line(tmp_path, source):
    (tmp_path / "greenlet").mkdir()
    (tmp_path / "greenlet" / "__init__.py").write_text(source)
    done = run_python("exercise_runner.py", *PING, environment={"PYTHONPATH": str(tmp_path)})
    (line,) = done.stderr.splitlines()
    assert done.returncode == 2
    assert line.startswith("greenlet cannot be loaded (")


@pytest.mark.slow
def test_starts_at_the_same_time_install_once(project):
    both = [project.popen(), project.popen()]
    assert [process.communicate()[0] for process in both] == [f"ran in {project.venv}\n"] * 2
    assert len(project.installed()) == 1


@pytest.mark.parametrize(
    "name",
    [
        "emulators/__init__.py",
        "emulators/__main__.py",
        "emulators/support/bootstrap/__init__.py",
        "emulators/support/bootstrap/dependencies.py",
        "emulators/support/bootstrap/required_packages.py",
        "emulators/support/bootstrap/file_locations.py",
        "emulators/support/bootstrap/host.py",
        "emulators/support/bootstrap/interpreters.py",
        "emulators/support/bootstrap/restart.py",
        "tests/__main__.py",
        "exercise_runner.py",
        "exercise_runner_overlay.py",
    ],
)
def test_what_an_old_python_reads_it_can_read(name):
    ast.parse((ROOT / name).read_text(encoding="utf-8"), feature_version=(3, 7))


def test_where_the_packages_are_there_nothing_heavy_is_loaded():
    code = (
        "import sys; before = set(sys.modules)\n"
        "from emulators.support.bootstrap.dependencies import ensure; ensure()\n"
        "print(*set(sys.modules) - before)"
    )
    loaded = set(subprocess.check_output([sys.executable, "-c", code], cwd=ROOT, text=True).split())
    heavy = {
        "subprocess",
        "shutil",
        "pathlib",
        "re",
        "typing",
        "emulators.support.bootstrap.virtualenv",
    }
    assert "emulators.support.bootstrap.dependencies" in loaded
    assert not loaded & heavy


def load_packages_on(monkeypatch, platform, release, machine):
    """Return the globals of `required_packages` on another computer."""
    with monkeypatch.context() as patch:
        patch.setattr(sys, "platform", platform)
        system = SimpleNamespace(release=release, machine=machine)
        patch.setattr(os, "uname", lambda: system, raising=False)
        source = (ROOT / "emulators/support/bootstrap/required_packages.py").read_text(
            encoding="utf-8"
        )
        names = {}
        exec(source, names)
    return names


@pytest.mark.parametrize(
    ("platform", "release", "machine", "bounds"),
    [
        ("linux", "6.1.0-21-amd64", "x86_64", set()),
        ("win32", "11", "AMD64", set()),
        ("darwin", "20.6.0", "x86_64", {"PyQt6<6.8", "cryptography<49"}),
        ("darwin", "21.6.0", "arm64", {"PyQt6<6.10"}),
        ("darwin", "22.6.0", "arm64", {"PyQt6<6.12"}),
        ("darwin", "23.3.0", "arm64", {"PyQt6<6.12"}),
        ("darwin", "23.4.0", "arm64", set()),
        ("darwin", "25.0.0", "x86_64", {"cryptography<49"}),
    ],
)
def test_all_lists_of_packages_say_the_same(monkeypatch, platform, release, machine, bounds):
    computer = {"sys_platform": platform, "platform_release": release, "platform_machine": machine}
    computer["platform_system"] = "any"  # so that the lists do not leave out pynput

    def bounds_in(lines):
        requirements = [Requirement(line) for line in lines if line]
        return {
            f"{requirement.name}{bound}"
            for requirement in requirements
            if requirement.marker is None or requirement.marker.evaluate(computer)
            for bound in requirement.specifier
        }

    requirement_for = load_packages_on(monkeypatch, platform, release, machine)["requirement_for"]
    groups = {
        name: bounds_in(map(requirement_for, modules)) for name, modules in PACKAGE_GROUPS.items()
    }
    assert {bound for bound in groups["all"] if "<" in bound} == bounds

    lines = (ROOT / "requirements.txt").read_text(encoding="utf-8").splitlines()
    assert bounds_in(line.partition("#")[0] for line in lines) == groups["all"]

    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    extras = project["optional-dependencies"]
    assert bounds_in(project["dependencies"]) == groups["run"]
    rest = groups["all"] - groups["run"]
    for name in ("window", "real", "grading", "laws", "figures", "animations"):
        assert bounds_in(extras.pop(name)) == groups[name]
        rest -= groups[name]
    assert bounds_in(extras.pop("all")[1:]) == rest
    assert extras == {}


def test_an_advised_installation_keeps_an_upper_bound():
    advice = virtualenv.format_pip_command("PyQt6>=6.7,<6.10", "pyzmq>=27.3")
    assert advice.endswith(format_command_line(["PyQt6>=6.7,<6.10", "pyzmq"]))


def test_on_a_mac_the_plugins_of_qt_lose_the_hidden_flag_and_keep_others(monkeypatch, tmp_path):
    plugin = tmp_path / "PyQt6/Qt6/plugins/platforms/libqcocoa.dylib"
    plugin.parent.mkdir(parents=True)
    plugin.touch()
    (tmp_path / "PyQt6/__init__.py").touch()
    monkeypatch.syspath_prepend(tmp_path)
    flags = dict.fromkeys([plugin.parent, plugin], stat.UF_HIDDEN | stat.UF_COMPRESSED)
    mac_os = SimpleNamespace(
        stat=lambda path: SimpleNamespace(st_flags=flags[path]), chflags=flags.__setitem__
    )
    monkeypatch.setattr(qt_plugins, "os", mac_os)
    monkeypatch.setattr(qt_plugins, "sys", SimpleNamespace(platform="darwin"))
    qt_plugins.unhide_qt_plugins()
    assert set(flags.values()) == {stat.UF_COMPRESSED}


def test_one_package_that_cannot_be_built_costs_no_other(monkeypatch, capsys):
    installed = []

    def pip(packages):
        if OPTIONAL_REQUIREMENTS.intersection(packages):
            return "error: no compiler"
        installed.extend(packages)
        return None

    monkeypatch.setattr(virtualenv, "_run_installer", pip)
    requirements = ["pyzmq>=27.3", *OPTIONAL_REQUIREMENTS, "tqdm>=4.70"]
    assert virtualenv._install_most([], requirements) == ([], "")
    assert installed == ["pyzmq>=27.3", "tqdm>=4.70"]
    quote = "pynput could not be installed. The installer said:\n  error: no compiler\n"
    assert capsys.readouterr().err == quote


def test_an_installer_that_does_not_start_is_named_in_one_line(tmp_path):
    with pytest.raises(dependencies.SetupError, match=r"missing, which does not start \(.+\)"):
        virtualenv._install_most([str(tmp_path / "missing")], ["tqdm"])


def test_separate_installations_end_after_three_failures(monkeypatch):
    calls = []

    def pip(packages):
        calls.append(packages)
        return "offline"

    monkeypatch.setattr(virtualenv, "_run_installer", pip)
    requirements = ["a", "b", "c", "d", "e"]
    assert virtualenv._install_most([], requirements) == (requirements, "offline")
    assert calls == [requirements, ["a"], ["b"], ["c"]]


def test_where_nothing_may_be_installed_the_command_that_does_it_is_named(
    monkeypatch,
):
    monkeypatch.setattr(virtualenv, "IS_INSTALLED", True)
    monkeypatch.setattr(virtualenv, "_is_managed", lambda: True)
    monkeypatch.setattr(virtualenv, "VENV", Path("elsewhere"))
    with pytest.raises(dependencies.SetupError) as caught:
        virtualenv.install_packages(["PyQt6>=6.7"])
    assert str(caught.value).endswith("-m pip install --break-system-packages PyQt6")
