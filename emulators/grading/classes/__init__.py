"""Finds out which classes of a submission are unchanged, and which implement which algorithm.

Start with `stand_ins`, which chooses the class to grade.

given_classes  recognizes provided classes that a student has not changed, and tests them briefly
matching       matches a student's classes with the lecture's algorithms by given scores
stand_ins      finds the class to grade if a published one is missing, by trying the others
reached_code   finds the functions that a run calls
"""
