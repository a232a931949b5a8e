"""Updates a student's folder to newer course files without losing the student's work.

Start with `plan`, which decides what happens to each file by comparing three versions of it: the
one that the student was given, the one in the `student_folder` now, and the new one from one of the
`sources`. `merge` combines changes from both sides, and `transaction` writes the result.
"""
