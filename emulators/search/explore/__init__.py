"""A model checker for ordinary blocking programs. It searches all schedules for a violation.

A device is a coroutine that is suspended whenever it needs something from outside. So the search
can run it step by step, recognize equal states, and continue each state with every possible message
and random draw. docs/design/model-checker.md explains the design.

Start with `run_search`, the entry point, and then read `explorer`, which carries out one search.
`transition` defines the vocabulary that all parts share.

- The question: `search_options`, `situation`, `promised_checks`, `fault_model`, `byzantine_values`,
  `budget` and `work_limit`. `goals` asks the opposite one: whether some schedule gets somewhere.
- The work: `device` turns each device into an automaton, `monitors` does the same for the
  properties, `system_builder` combines them, `search` visits the combined states, and
  `counterexample` replays and shrinks a path to a violation.
- The result: `answer` holds the verdict, `untried` lists what it does not cover, and `report`
  formats it as text or JSON.
"""

__roles__ = ("runs_program", "suspends_devices", "holds_run")
