/**
 * The names of commands and outcomes, for the player and the site.
 *
 * They repeat those of `emulators/support/base/outcomes.py` and of the start window's buttons.
 * `tests/framework/test_shared_names.py` keeps them equal. It reads each table as JSON, so the keys must be quoted and
 * there must be no trailing comma.
 */

export const SIGNS = { "good": "✓", "bad": "✗", "open": "○" };

/** The outcomes whose displayed name differs from their value. */
export const OUTCOMES = {
  "nothing to judge": "nothing to check",
  "not judged": "not checked",
  "to do": "not implemented yet"
};

export const COMMANDS = {
  "run": "Run",
  "step": "Step",
  "live": "Live",
  "explore": "Explore",
  "stress": "Stress",
  "watch": "Watch",
  "grade": "Grade",
  "grade_all": "Grade all",
  "output": "Output"
};

/** What this computer calls the modifier of shortcuts such as Undo. Node, which runs some tests, has no navigator. */
export const COMMAND_KEY = /^(Mac|iP)/.test(globalThis.navigator?.platform) ? "Cmd" : "Ctrl";
