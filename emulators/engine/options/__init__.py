"""Options of commands and runs, each declared once as a field of a dataclass.

The command-line flags, the help text, the columns of a sweep and the header of a recording are all
derived from that declaration. Start reading at `declaration`.

- `declaration`: `option` declares a field, and `options_of` reads the declarations back.
- `run_options`: the options of a run.
- `values`: converters that validate the value of an option.
- `value_lists`: lists and ranges of values, for sweeps.
- `single_value`: refuses a second value for an option.
"""
