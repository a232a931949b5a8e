"""Properties: observers that check a run, and say whether it was correct and, if not, why.

Start with `property`, the base class of all properties. `textbook` and `linearizability` have the
built-in ones, and `factories` turns an argument of ``--check`` into a property.

During a run, `guard` catches the exceptions of a property and computes its verdict
(`property_verdict`, `violation`), and `dispatcher` delivers each event to all properties of the
run. `run_watcher` adds the `change` and `quiet` events, by comparing `snapshots` of the devices.
`describe_violations` turns the verdicts into text.
"""

__roles__ = ("checks_properties",)
