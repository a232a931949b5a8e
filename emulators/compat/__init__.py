"""Keeps programs, suites and lectures that were written for earlier releases working.

Start with `import_hook`, which resolves former module paths and names. The other modules hold
functions and classes that only such older code still imports.
"""
