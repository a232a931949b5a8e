"""The command line: parses the arguments, runs a command, and prints its result.

Start with `main`, which finds the command's module in `handlers`. `options` has the parser,
`terminal` the output that all commands share, and `stepping` the interactive stepper. `host` lets
the website and the start window run the same commands.
"""
