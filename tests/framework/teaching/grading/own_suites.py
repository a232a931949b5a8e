"""Grades right and wrong programs with a suite that a test writes for the example lecture."""

import textwrap

from emulators.api.suites import Submission
from emulators.execution.course.catalog import using_course
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader

HEAD = """\
from emulators.api.lectures import Property, about
from emulators.api.suites import Failed, case, every_case, graded_run

def runs(submission, **options):
    return submission.runs(**{"devices": (3,), "seeds": 1, **options})

def is_safe(devices):
    return all(device.largest > 0 for device in devices)

"""
RUN = "    def run(self) -> None:\n"
END = "\n    def print_result"
EDITS = {
    "right": (RUN, RUN),
    "wrong": (END, f"        self.largest = -1\n{END}"),
    "silent": (RUN, f"{RUN}        return\n"),
    "unwritten": (RUN, f"{RUN}        raise NotImplementedError\n"),
    "asserting": (RUN, f"{RUN}        assert self.index < 0\n"),
    "overwriting": (RUN, f"{RUN}        self.number = self.largest = 99\n"),
    "constant": (RUN, f"        self.number = self.largest = 99\n{RUN}        self.largest = 99\n"),
}


class ExampleCourse:
    """What `new --lecture 42` writes, with a folder for each of the `EDITS` to its solution."""

    def __init__(self, folder):
        self.folder = folder
        self.suite = folder / "tests/lectures/test_lecture42.py"
        solution = (folder / "tests/solutions/exercise42.py").read_text("utf-8")
        for name, (old, new) in EDITS.items():
            assert old in solution
            (folder / name).mkdir()
            (folder / name / "exercise42.py").write_text(solution.replace(old, new), "utf-8")

    def write_case(self, body, above="", options=""):
        header = f'@case("Largest"{options})\ndef test_it(submission):\n    """It holds."""\n'
        body = textwrap.indent(textwrap.dedent(body), "    ")
        self.suite.write_text(f"{HEAD}{textwrap.dedent(above)}\n{header}{body}\n", "utf-8")

    def grade(self, program):
        """Return the verdict on the first case."""
        with using_course(self.folder):
            submission = Submission(42, self.folder / program, out=self.folder / "out", pages=False)
            return next(Grader(load_cases(42), submission).grade_all())
