"""The public API: one entry module each for `students`, `scripts`, `lectures` and `suites`.

These define nothing, and import a name when it is first used. docs/api.md describes them.
"""
