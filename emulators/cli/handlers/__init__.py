"""The commands in a terminal: each reads its options, and prints a result."""
