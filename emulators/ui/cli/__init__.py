"""The command line: parses the arguments, runs a command, and prints its result.

Start with `main`, which looks a command up in `command_table` and calls its module in `handlers`.
`stepping` is the interactive stepper, `options` has the parser, and `terminal` the output that all
commands share. `main` and these four folders import each other only in that order. `host` lets the
website and the start window run the same commands.
"""
