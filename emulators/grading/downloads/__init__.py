"""Reads a class's download from a course system, and finds each student's program in it.

Start with `download`, which recognizes the system with the readers in `systems`. `contents` lists
one student's files, and `work_detection` chooses the file to grade.
"""
