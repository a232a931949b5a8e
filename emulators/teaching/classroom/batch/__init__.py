"""Grades many submissions, each isolated in a process of its own.

Start with `isolated_process`, which starts a `worker` for each submission and reads the
`worker_answer` into a `record`. `supervision` enforces the time limit. `sandbox`, `os_isolation`
with its `visible_files`, and `tamper_detection` protect the machine and the grader from student
code, together with `emulators.execution.isolation.confinement`.
"""
