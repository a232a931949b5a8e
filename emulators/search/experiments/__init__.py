"""Experiments, as `sweep` performs them: many runs, reported as a table, growth rates and a figure.

Start with `plan`, which defines what is run, and `execution`, which runs it. The data then flows
through these modules:

1. `sampler` performs one run, and reads its `measures` with the help of `meters` and
   `device_numbers`. `jobs` does that in worker processes, and `journal` saves finished runs so that
   an interrupted experiment can resume.
2. `results` groups the samples into rows and curves, and `summary` computes confidence intervals.
3. `findings` compares each curve with the cost that the lecture declares, and asks `fit` for its
   growth rate. The statistics are in `noisy_means`, the candidate curves in `growth_curves`, and
   the fit for noise-free data in `formulas`. If the rate stays open, `advice` says what to measure.
4. `experiment` presents the outcome through `report`, `figure` and `data_files`.

Only `fit` and its helpers need numpy and scipy, and only `figure` needs matplotlib. They are
imported on demand.

A growth rate holds only for the measured sizes, and the fit has these limits:

- The sizes must span a factor of 3, or of 2 for an exact line or parabola. Without an exact
  formula, five sizes are needed.
- Growth that is lost in the noise is missed: 1000 + n with 10% noise may be called constant.
- Other functions can pass for a nearby rate. For n from 3 to 30, n + 10 log₂ n looks like √n, and
  a noisy n/(n + 4) like a logarithm. Unknown step functions, such as ⌈log₃ n⌉, count as noise.
- A statistical test sometimes fails by chance, especially with one seed and small integers.
"""

__roles__ = ("runs_program",)
