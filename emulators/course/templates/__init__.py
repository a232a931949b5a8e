"""Compares a student's file with the template that it started from.

Grading must tell a student's own work from provided code, without running either. First it finds
out which template the file is based on:

- `editions` recovers the texts that a template has had, and picks the closest one.
- `detection` tells this course's templates from those of the original course.
- `choice` asks `detection` only if neither an option nor the course names the template.

Then it compares the file with that template:

- `unchanged` finds the functions, classes and stubs that are still as the student got them.
- `provided_code` finds the provided parts that have changed, and decides which changes matter.
- `harness` undoes the changes to the code that tests a solution, such as its clients. `inputs`
  does so for the values that a constructor draws at random, and `renaming` for names.

Definitions are compared by their fingerprints (`emulators.inspection.fingerprints`), so comments
and formatting never count as a change.

This package builds on `catalog`, `manifest` and `earlier_templates`, which must not import it.
"""
