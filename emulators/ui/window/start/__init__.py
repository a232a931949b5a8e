"""The start window, which shows a student's tasks, checks them, and starts runs of the program.

The student's program never runs in the window's own process. Start reading at `start_window`.

start_window    handles the user's actions
window_layout   arranges the parts of the window
key_table       the keys of the window
student_work    the program of each lecture, with its tasks and results
checker         checks a program in a process that was started in advance
locator         searches for a faulty line in another process, and has the button for that
job_process     a process for one job, which is ended together with its children
lecture_list    the lectures with their points
task_bar        the tasks of a lecture with their status
task_page       the text of a task and its checks; case_summary describes each check
result_card     a verdict with its explanation, and the button that opens its run
run_form        the options of a run
run_tabs        starts commands, each in a tab
run_view        the verdict of one command; output_view shows what it prints
text_view       a text of the course; markdown_html converts it
editor          opens a file in the user's editor
style           the style sheet, and the small widgets that all of these share
"""
