"""Why: traces a replay of a run, and follows a failure or a value back to the program's lines."""
