"""Parses command lines, and defines the options that several commands share.

Start with `parser`. `flags` and `run_options` add the shared flags, `parsed_options` acts on their
values, and `suggestions` finds what a mistyped word probably means.
"""
