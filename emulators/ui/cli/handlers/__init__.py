"""The terminal's handler for each command: it reads the options and prints the result.

A handler has `build_parser` and `execute`, or else a `main` that parses its own arguments.
`cli.command_table` names the handler of each command, and `keys` is a short example. The work of
`run`, `stress`, `explore`, `sweep` and `grade` is done in `emulators.commands`.
"""
