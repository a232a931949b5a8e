"""Parses command lines, and defines the options that several commands share.

Start with `parser`. `run_options` adds the flags of the commands that perform runs, and
`suggestions` finds what a mistyped word probably means.
"""
