"""Stress: an adversary that knows no algorithm looks for a run that breaks a promise.

model            what the adversary may do, and in which runs
trial            one run, and what is wrong with it
survey           how fast an algorithm is, measured in a calm run and in one without arrivals
timed_adversary  faults in a run with one clock, which heals in the end; `lies` are some of them
walk             steps of devices with clocks of their own, where delays have no bound; `walk_style`
novelty          which events are rare; `constellations`: which states are
search           `series` of runs, spread as `jobs` over a worker pool
shrink           shrinks a failing run; `draws` and `moves` are what it changes
finds            the shortest run that fails again, by its `size`
answer           what was tried and found, in words; `story` tells a run
"""
