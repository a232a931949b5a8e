"""What a graded program may do to the computer on which it runs.

Start with `access_rules`. In the sandbox of a class, `confinement` enforces them. In the user's own
process, `local_confinement` does, which listens through `audit_hook`. Both give the program a
`working_folder`, and the latter a `program_copy` if it changes its own folder. A run with
the option `sandbox`, which includes every replay of a graded run, uses the latter too.
"""

__roles__ = ("takes_suite_calls",)
