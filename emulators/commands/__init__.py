"""The commands, each as a function from a request to a result.

The terminal, the website, the start window, notebooks and scripts all build a request and present
its result. Start with the base classes in `request`, `result` and `listener`, and then read
`run_request` and `run`. The other commands follow the same pattern: the options of `stress` are in
`stress_request`, and so on. `script_functions` wraps the commands for use from Python.
"""
