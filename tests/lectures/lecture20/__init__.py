"""The helpers of `test_lecture20.py`, the suite for eventual consistency.

`runs` chooses the runs, and names the properties that they must satisfy. Most runs follow a story:
`data_type_stories` has those of tasks 1 to 3, `anti_entropy_stories` those of task 4, and
`dynamo_stories` those of task 6. `replicas` has the steps that these stories share.
"""
