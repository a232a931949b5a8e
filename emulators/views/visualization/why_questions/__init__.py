"""Turns what the user types or clicks into a question for `emulators.views.explanation`.

Start with `inquiry`, which asks about a stepper's current position. `question_parser` finds the
subject of the question, and puts a subject back into words. `retelling` words an answer for a
class, which does not see the code.
"""
