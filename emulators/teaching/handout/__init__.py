"""Builds the students' copy of a course, as a folder or as a website.

Start with `student_files`.

student_files     assembles a handout
file_selection    selects the files that are handed out; everything else stays private
hidden_cases      removes the hidden cases from a suite
leaks             refuses files that would reveal code of hidden cases
hidden_data       refuses data files that only hidden cases read
markdown          finds the links, anchors and code in a text
links             resolves the links in the texts, and finds dead ones
front_pages       generates files for the handout, such as its README
bonus_notice      says in a lecture's text where a course gives bonus points
template_points   refuses a template that is a solution, of its lecture or of another
suite_checks      tests a course's own suites with its solutions and mutants
missing_files     refuses a lecture that uses files which students would not get
task_texts        extracts the tasks from the text of a lecture
template_lines    finds the line of a template at which the work on a task begins
site_tasks        pairs tasks with their cases, for a website and the start window
site_content      collects what a website shows of the lectures
site_python       packs Python for browsers together with the course
site_edition      versions the files of a website, and writes their folder
folder            writes the files over those of an earlier handout
"""
