"""Feedback on a student's program, which the web site and the start window both show."""
