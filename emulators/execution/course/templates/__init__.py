"""Compares a student's file with the course's template.

Grading must tell a student's own work from provided code, without running either. First it finds
out which template the file is based on:

- `unedited` recovers the text that a template had before the student worked in it.
- `detection` tells this course's templates from those of the original course.
- `choice` asks `detection` only if neither an option nor the course names the template.

Then it compares the file with that template:

- `unchanged` finds the functions and classes that are still as the student got them, and `stubs`
  the tasks. `open_functions` tells which functions a template leaves to the student.
- `borrowed` finds the classes that merely name one which another lecture provides.
- `provided_code` finds the provided parts that have changed, and decides which changes matter.
- `harness` undoes the changes to the code that tests a solution, such as its clients. `inputs`
  does so for the values that a constructor draws at random, and `renaming` for names.

Definitions are compared by their fingerprints (`emulators.engine.inspection.fingerprints`), so
comments and formatting never count as a change.

This package builds on `catalog`, `manifest` and `earlier_templates`, which must not import it.

Limits of the second test, which puts the template's harness back:

- ``"*"`` leaves out the finished methods and the base classes of a class with a `todo`, because a
  correct solution may adapt them. Such a class may also drop a base class that is in the harness,
  or be replaced by a class with another name if only its method is in the harness.
- An input is not restored if it is changed in place, replaced with a `property`, or set by a helper
  that `run` also uses, and `random.seed` is not undone. Correct programs do these things too.
- A draw in a branch, in a loop or in a provided module is not an input, because the template has no
  single expression to put back.
- A subclass's method stays if it calls the harness's version outside any `try` or `with`.
- The original course's tasks get no second test, since we have only hashes of its templates.
- Only the lecture's exercise file is compared, and not other provided files such as server.py.
- A patch through an alias, `globals()` or a star import goes unnoticed, because the comparison
  follows names and not values.
"""
