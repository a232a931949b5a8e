"""The start window: a student's tasks, their checks, and the runs of the program.

start_window    does what the user asks for
window_layout   puts the parts in their places
student_work    a lecture's tasks, with the results of one program
checker         checks a program in a process that is kept ready
file_watcher    tells when a program has been saved
job_process     a process that does a job, and is ended with all that it has started
lecture_list    the lectures with their points
task_bar        the tasks of a lecture with their state
task_page       the text of a task, and its checks
result_card     a verdict with its chain, and the button that opens its run
run_form        the options of a run
run_tabs        starts commands, each in a tab
run_view        the verdict of one command; output_view has what it prints
text_view       a text of the course; markdown_html converts it
editor          opens a file in the user's editor
style           the look of all these
"""
