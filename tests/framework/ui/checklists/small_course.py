"""A course of one lecture with two tasks, whose checks take no time."""

RIGHT = """from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Teller(Device):
    def run(self):
        for other in self.medium.ids:
            if other != self.index:
                self.medium.send(MessageStub(self.index, other))
        self.heard = 0
        while self.heard < self.number_of_devices - 1:
            self.medium.wait_for_message()
            self.heard += 1

class Listener(Teller):
    def print_result(self):
        print(self.heard)
"""
WRONG = RIGHT.replace("self.heard += 1", "self.heard += 1 // (3 - self.number_of_devices)")
"""It fails with three devices, and so only in the second case."""
SUITE = '''from emulators.api.suites import case

@case("Teller", task="1")
def test_two(submission):
    """It works with two."""
    submission.runs(devices=(2,), seeds=1).satisfy("none")

@case("Teller", task="1", points=2, needs=[test_two])
def test_three(submission):
    """It works with three."""
    submission.runs(devices=(3,), seeds=1).satisfy("none")

@case("Listener", task="2", needs=[test_three])
def test_listens(submission):
    """It listens."""
    submission.runs(devices=(2,), seeds=1).satisfy("none")

@case("Listener", task="2", bonus=True)
def test_more(submission):
    """It listens more."""
    submission.runs(devices=(2,), seeds=2).satisfy("none")
'''
TEXT = """# Telling

## Tasks

### 1. Tell: `Teller`

Tell everybody.

```
python3 exercise_runner.py grade --lecture 42
python3 exercise_runner.py --lecture 42 --algorithm Teller --devices 2
```

<details><summary>Hint</summary>Use a loop.</details>

### 2. Listen: `Listener`

Listen well.
"""


def write_course(folder):
    """Write the course; return the path of its exercise file."""
    for name, text in {
        "course.toml": "lectures = [42]\n",
        "exercises/exercise42.py": RIGHT,
        "tests/lectures/test_lecture42.py": SUITE,
        "docs/lectures/42.md": TEXT,
    }.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")
    return folder.resolve() / "exercises" / "exercise42.py"
