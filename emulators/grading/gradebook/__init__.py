"""The gradebook of a class: results that are kept, what a person decided, and the table."""
