"""Grades a submission by running it against the test cases of a lecture's suite.

A case is one sentence that must hold for a submission, and is worth some points. It is checked in
many runs, or in all schedules up to a limit. The shortest run that violates it is the evidence.

To follow one submission from its suite to its points, read these in order:

- `cases` defines test cases and loads suites.
- `grader` decides which case is tested when, and `classes` which class is graded as what.
  `given_classes` shortens the tests of provided classes that the student has not changed.
- `submission` is the object that a case receives, and `student_program` its view of the file. It
  builds the `series` of runs and the searches that the case asks for, which `stories` may direct.
- `execution` performs each run, and `failures` chooses and describes the one that is shown.
- `verdicts` turns the `outcome` of a case into points.

`parallel` spreads the cases over several cores, `pytest_hooks` runs them under pytest, `locating`
searches for the faulty line, and `mutants` tests the suites themselves. `reports` shows the result.
What a program may do is limited by `emulators.execution.isolation`, and a whole class is the job of
`emulators.teaching.classroom`.

The suites of the lectures are in tests/lectures. The properties that they use are in
emulators/execution/properties and lectures.
"""

__roles__ = ("takes_suite_calls",)
