"""The helpers of `test_lecture12.py`, the suite for AODV.

`runs` chooses the runs and their limits, and `checks` says what must hold in each of them. `steps`
has the parts of cases that look at several runs together. `loop_search` sets up competing route
discoveries, and tries every order of their messages. `lone_discovery` has the stories in which
only a reply can bring a route, or nothing can.
"""
