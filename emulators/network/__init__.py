"""What scenario files refer to by name: the built-in `scenarios`, and the `byzantine` classes."""
