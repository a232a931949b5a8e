"""The public API: one entry module each for `students`, `scripts`, `lectures` and `suites`.

These modules define nothing themselves, and import each name when it is first used. The API
reference is generated from their docstrings, in the order of `__all__`; the comments in that list
become its captions. Start with `students`, the smallest; `lazy_exports` does the importing.
"""
