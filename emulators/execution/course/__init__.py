"""Courses: the types that declare a lecture, and the code that finds and compares a course's files.

The lectures themselves are in a course's `lectures` folder (docs/how-to/courses.md). Start with
`declaration`, which defines what a lecture can declare, and `catalog`, which loads declarations.

- Loading a declaration: `importing`, `settings`, `declaration_check`, `declared_names` and
  `course_errors`.
- Interpreting it: `property_registry`, `roles`, `workloads`, `key_moments`, `layout`, `laws` and
  `earlier_templates`.
- Comparing a student's files with what was handed out: `edited_lectures` and the package
  `templates`.
- Handing out files: `manifest`, `manual`, `editor_settings`, `ignored_files`, `module_copies`,
  `provided_exercises` and the package `update`.
- Tracking the files that a result depends on: `used_files`.
"""

from emulators.execution.course import importing as importing  # installs the import hook
