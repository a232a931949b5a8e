"""Handout: the students' copy of a course, for a folder or a web site.

student_files     which files go out; everything else stays
hidden_cases      a suite without its hidden cases
leaks             what other files would give away of the hidden cases
markdown          the links, anchors and code of a text
links             texts whose links all lead somewhere
front_pages       the files that are written for a handout, such as its README
template_points   whether a template is a solution, of its lecture or of another
missing_files     files that a lecture uses, and that would stay behind
task_texts        the tasks in the text of a lecture
template_lines    where in a template the work on a task begins
site_tasks        tasks with their cases, for a web site and the start window
site_content      what a web site shows of them
site_python       Python for browsers, packed with the course
site_edition      the files of a web site as one edition, and their folder
folder            writes the files over those of an earlier handout
"""
