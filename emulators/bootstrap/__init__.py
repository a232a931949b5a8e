"""First start of the framework; only Python's standard library is used here."""
