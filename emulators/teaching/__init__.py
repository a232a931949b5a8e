"""Points and grades, and what an instructor hands out and gets back.

What a lecture declares is needed by every run, and so is in `execution.course`.

- `grading`: one submission's test cases, points and reports, also through pytest.
- `classroom`: a whole class, from the download through the sandbox to the gradebook.
- `handout`: the students' copy of a course, as a folder or as a website.
"""
