"""Hints and warnings for students, each based on evidence from the run or from their code.

A wrong hint is worse than none, so a function returns an empty string when the cause is in doubt.

Start with `error_hints`, which picks the hint for an exception. It asks `exceptions` to inspect the
student's code, with help from `unknown_names` and `missing_values`. All three see the failed
statement through `failing_line`.

The other modules report mistakes that raise no exception: `address_checker` finds messages with a
wrong address, `shared_variables` finds state that devices share, and `suspicious_lines` finds
statements that do not do what they seem to do. `uncalled_methods` finds a forgotten ``()``.
"""
