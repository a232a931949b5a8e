"""The cases of one submission, tested on several cores."""
