"""A notebook gives its device classes with what they need, and the files that its cells write."""

import json

import pytest

from emulators.teaching.classroom.downloads.paths import read_submission

FILE = "exercise1.py"
WORK = "class Gossip(Device):\n    def value(self):\n        return STEPS\n"
RUNNER = "from emulators.AsyncEmulator import AsyncEmulator"


@pytest.fixture
def found(tmp_path):
    """Hands in a notebook with some cells, and returns what is to be graded of it."""

    def found(*cells):
        made = [{"cell_type": "code", "source": cell.splitlines(True)} for cell in cells]
        (tmp_path / "a.ipynb").write_text(json.dumps({"cells": made}))
        return read_submission(tmp_path, FILE)

    return found


def text(entry, name=FILE):
    return dict(entry.files)[name].decode()


def value(source):
    names = {"Device": object}
    exec(source, names)
    return names["Gossip"]().value()


@pytest.mark.parametrize(
    "change",
    [
        "STEPS.extend([1])",
        "STEPS.insert(0, [2]); STEPS.reverse()",
        "STEPS[0].append(1)",
        "STEPS[0][:] = [1]",
        "del STEPS[0]",
        "for row in STEPS:\n    row += [1]",
        "for n, row in enumerate(STEPS):\n    row.append(n)",
        "while STEPS:\n    last = STEPS.pop()",
        "other = STEPS\nother.clear()",
        "import heapq\nheapq.heappush(STEPS, [1])",
        "def fill():\n    STEPS.append(1)\ndef setup():\n    fill()\nsetup()",
        "def fill(rows):\n    rows.append(1)\nprint(fill(STEPS))",
        "def reset():\n    global STEPS\n    STEPS = 1\nreset()",
        "def steps():\n    return STEPS\nrows = steps()\nrows.append(1)",
        "add = STEPS.append\nadd(1)",
        "add = lambda: STEPS.append(1)\nadd()",
        "class Setup:\n    def go(self):\n        STEPS.append(1)\nsetup = Setup()\nsetup.go()",
        "def step(f):\n    STEPS.append(f())\n@step\ndef one():\n    return 1",
        "class A:\n    def __init_subclass__(cls):\n        STEPS.append(1)\nclass B(A): ...",
        "[STEPS.append(n) for n in range(2)]",
        "setattr(Gossip, 'value', lambda self: 1)",
        "for kind in (Gossip,):\n    kind.value = lambda self: 1",
        "def patch(kind):\n    kind.value = lambda self: 1\npatch(Gossip)",
        "STEPS.append(Gossip.__name__)",
        "globals()['STEPS'] = 1",
        "match 1:\n    case STEPS: ...",
        "n = 1\ndef f(n=n):\n    return n\nSTEPS = f()",
    ],
)
def test_a_class_sees_what_it_would_in_the_notebook(change, found):
    cells = ("STEPS = [[]]", WORK, change)
    assert value(text(found(*cells))) == value("\n".join(cells)) != [[]]


@pytest.mark.parametrize(
    "trial",
    [
        f"{RUNNER}\ntrial = AsyncEmulator(len(STEPS), Gossip)\ntrial.run()\nSTEPS.append(trial)",
        f"{RUNNER}\nfor n in (2, 3):\n    trial = AsyncEmulator(n, Gossip).run()",
        f"def trial():\n    {RUNNER}\n    STEPS.clear()\n    AsyncEmulator(2, Gossip)\ntrial()",
        "import plots\ntrial = run(Gossip)\nplots.show(trial, STEPS)",
        "trial = Gossip(0, 1, None)\ntrial.value()",
        "import matplotlib.pyplot as trial\ntrial.plot(STEPS)",
        "print('trial', STEPS.count(1))",
        "await trial(STEPS)",
        "import unknown\nclass trial(unknown.Case): ...",
        "class trial:\n  a = 1\n b = 2",
    ],
)
def test_a_trial_is_left_out_and_named(trial, found):
    entry = found("STEPS = []\nfor n in range(2):\n    STEPS.append(n)", WORK, trial)
    assert ("trial" in text(entry), value(text(entry))) == (False, [0, 1])
    assert "a.ipynb" in entry.remark
    assert any(line.strip()[:10] in entry.remark for line in trial.splitlines())


def test_a_cell_that_fails_does_not_keep_the_classes_from_loading(found):
    assert value(text(found("STEPS = []", WORK, "STEPS.pop()"))) == []


def test_magic_commands_are_left_out_and_the_code_that_they_run_is_not(found):
    cells = ("%pip install x\nlen?\n%time STEPS = []", "%%bash\nls", "%%time\nSTEPS += [1]", WORK)
    assert value(text(found(*cells))) == [1]


@pytest.mark.parametrize(
    ("lines", "name", "content"),
    [
        (["%%writefile t.py"], "t.py", "0\n"),
        (["%%file t.py", "%%file t.py"], "t.py", "1\n"),
        (
            ["%%writefile t.py", "%%writefile -a ./t.py", "%%file t.py --append"],
            "t.py",
            "0\n1\n2\n",
        ),
        (["%%writefile -a t.py", "%%writefile u.py", "%%writefile t.py"], "t.py", "2\n"),
        (['\n%%writefile "my t.txt" '], "my t.txt", "0\n"),
        (["%%capture\n%%writefile 'tools/t.py'"], "tools/t.py", "0\n"),
        (["%%writefile ../t.py"], "t.py", "0\n"),
    ],
)
@pytest.mark.parametrize("work", [WORK, f"%%writefile {FILE}\n{WORK}"], ids=["cell", "file"])
def test_written_files_go_with_the_work(lines, name, content, work, found):
    cells = (f"{line}\n{number}" for number, line in enumerate(lines))
    assert text(found(*cells, work), name) == content


@pytest.mark.parametrize("beside", ["a = 1\n", "a = 1\nb = 2\n"], ids=["before", "after"])
def test_a_cell_appends_once_to_a_file_that_was_handed_in(beside, found, tmp_path):
    (tmp_path / "tools.py").write_text(beside)
    entry = found("%%writefile -a tools.py\nb = 2", f"import tools\n{WORK}    b = tools.b")
    assert text(entry, "tools.py") == "a = 1\nb = 2\n"


def test_the_files_beside_a_notebook_go_with_the_file_that_it_writes(found, tmp_path):
    (tmp_path / "sizes.txt").write_text("3")
    assert text(found(f"%%writefile {FILE}\n{WORK}"), "sizes.txt") == "3"


@pytest.mark.parametrize(
    "first", ["%%writefile my work.py", "%%script python"], ids=["file", "script"]
)
def test_a_notebook_in_which_no_program_is_found_needs_a_look(first, found, snapshot):
    entry = found(f"{first}\n{WORK}")
    assert (entry.undecided, entry.files) == (True, ())
    assert entry.problem == snapshot


def test_what_a_notebook_runs_as_the_main_program_counts_unless_it_is_a_trial(found):
    main = "if __name__ == '__main__':\n    STEPS.extend([1])\n    AsyncEmulator(2, Gossip)"
    assert value(text(found(RUNNER, "STEPS = []", WORK, main))) == [1]


def test_a_variable_of_the_environment_is_set_as_in_the_notebook(found, monkeypatch):
    monkeypatch.setenv("STEPS", "0")
    assert value(text(found("%env STEPS=1", "import os\nSTEPS = os.environ['STEPS']", WORK))) == "1"
