"""One run of a lecture's program, from its options to its verdict.

- `runs`: loads a program, runs, replays or steps it, and forms the verdict.
- `properties`: what a run must satisfy, such as mutual exclusion or linearizability.
- `course`: finds a course's lectures, templates and settings, and updates a student's copy.
- `isolation`: keeps a graded program, and a replay of it, from the user's files.
- `processes`: runs each device in a real operating-system process.
- `workers`: the pools of processes that share many runs or test cases.
"""
