"""A plugin that lets the tests grade in their own process, although its string hashes are random.

A script would grade in a new interpreter. That is slow, and it would not have what a test patches.
"""

from emulators.teaching.grading.parallel import parallel_grader

parallel_grader.needs_other_process = lambda: False
