"""Reads a class's download from a course system, and finds each student's program in it.

Start with `download`, which recognizes the system with the readers in `systems`, and returns a
`HandIn` for each student. `work_detection` then chooses the file to grade. The other modules serve
these two:

archives           presents folders and archives as one kind of tree
hand_in            groups the uploads by student and attempt
named_rows         reads the tables that come with a download
contents           lists the files of one attempt
extraction         takes the programs out of these files, with `sources` and `notebooks`
statement_effects  finds the variables that each statement of a notebook may change
programs           rates how well a program fits the lecture
packaging          gives a program its helper modules and data, with `renaming` and `file_names`
paths              reads a single submission from a path
"""
