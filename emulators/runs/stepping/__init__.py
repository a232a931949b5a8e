"""A run in steps: the stepper, what a person types to act in it, and where it stops."""
