"""Reads students' objects and source code without running their code.

A student's property or ``__getattr__`` may fail, loop or change the run, and importing a file
executes it. So the rest of the framework inspects programs through this package.

- Objects: start with `attributes`. `own_attributes` leaves out what our base classes store, and
  `safe_evaluation` evaluates expressions in a running program. `tolerant_readers` is the exception
  to the rule: it does call accessors, on behalf of properties and test cases. `read_only` keeps
  such calls from changing the run.
- Source: start with `source`, which reads and parses files. `syntax_trees` links running code to
  its syntax tree. `device_classes`, `lineage`, `class_source` and `imported_files` find out what a
  file defines and imports.
- Suspended functions: `frames` reads their variables, and `value_stack`, with `code_analysis`, the
  state of their loops.
- Cutting a program down to what some names need: `slicing`, which builds on `name_usage`.
- Comparing two loaded programs: `comparison`. Recognizing known code without loading it, such as
  that of a template: `file_parts` and `fingerprints`.
- Classes that are defined in a script or notebook: `script_extraction`, `copy_differences`,
  `definition_versions` and `referenced_classes`.
- Other styles of writing a program: `call_spelling` and `generated_messages`.
- The errors of programs that may be due to the grader's computer: `surroundings`.

To port `value_stack` to a new version of Python, add an entry to `_LOCALS_OFFSETS`, and run the
tests in tests/framework/search/explore with "python" or "suspended" in their names. If they fail,
compare the offsets with `_PyInterpreterFrame` in CPython's headers. Then check how values lie on
the stack: a reference has two tag bits, and since 3.15 a ``for`` loop keeps two values there. Last,
check `dis` for new instructions that jump, call, return or produce no result.
"""
