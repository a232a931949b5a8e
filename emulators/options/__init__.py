"""Options, each declared once: flags, help, sweeps and the header of a recording follow."""
