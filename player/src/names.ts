/** The names of commands and outcomes, for the player and the site.
 * They repeat those of `emulators/base/outcomes.py` and of the start window's buttons.
 * `tests/framework/test_shared_names.py` keeps them equal, and reads each table as JSON. */

export const SIGNS = { "good": "✓", "bad": "✗", "open": "○" };

/** The outcomes whose name is not their value. */
export const OUTCOMES = { "nothing to judge": "nothing to check", "not judged": "not checked", "to do": "not implemented yet" };

export const COMMANDS = {
  "run": "Run", "step": "Step", "live": "Live", "explore": "Explore", "stress": "Stress", "watch": "Watch",
  "grade": "Grade", "grade_all": "Grade all", "output": "Output"
};
