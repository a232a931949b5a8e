/** Parses the example commands in a lecture's text, and decides which button each one gets. */

import { COMMANDS } from "../../../player/src/names.js";
import { formatList } from "../phrases.js";

type ButtonKind = "run" | "watch" | "check";

/** What the site offers for a command: a button, or the reason why it has none. */
export type CommandOffer =
  { kind: ButtonKind; label: string; words: string[] } | { kind: "none"; reason: string };

/** An option of a command, with the word that follows it. */
interface CommandOption {
  name: string;
  value: string;
}

/** Matches a line such as `$ python3 exercise_runner.py ARGUMENTS`, and captures the arguments. */
const COMMAND_LINE = /^\s*(?:\$ *)?(?:(?:python3?|py) +)?exercise[_-]runner(?:\.py)? +(.+)$/;
/** Matches a comment, or a word that may contain quoted parts. */
const SHELL_TOKEN = /#.*|(?:"[^"]*"|'[^']*'|\S)+/g;
const QUOTED_PART = /"([^"]*)"|'([^']*)'/g;
const OPTION_WITH_VALUE = /^(--[\w-]+)=(.*)$/;

/** The commands and options that need the files or processes of a real computer. */
const NEEDS_INSTALLATION = new Set([
  "export",
  "handout",
  "join",
  "keys",
  "new",
  "setup",
  "site",
  "--course",
  "--submissions",
  "--replay",
  "--type process",
  "--type zeromq",
]);

/** How the label of a Run button describes each option that sets one run apart from another. */
const OPTION_PHRASES: Record<string, (value: string) => string> = {
  "--devices": (value) => (value === "1" ? "1 device" : `${value} devices`),
  "--network": (value) => `the network ${value}`,
  "--set": (value) => value,
  "--latency": () => "delays",
  "--loss": () => "lost messages",
  "--duplicate": () => "duplicated messages",
  "--crash": () => "a crash",
  "--cut": () => "a cut link",
  "--byzantine": () => "a Byzantine device",
  "--show-all": () => "all messages listed",
};

/** Return what follows `exercise_runner.py` in a line, or null if the line is no such command. */
export function extractCommand(line: string): string | null {
  return COMMAND_LINE.exec(line)?.[1]?.trim() ?? null;
}

/** Split a command into words as a shell does: without its quotes, and without its comment. */
export function splitCommand(command: string): string[] {
  return tokenize(command)
    .filter((token) => !token.startsWith("#"))
    .map((token) => token.replace(QUOTED_PART, "$1$2"));
}

/**
 * Decide which button a command gets. Its author can deny it a button with a comment such as
 * `# needs a bank`, or set the label with a comment that begins with a capital letter.
 */
export function getCommandOffer(command: string): CommandOffer {
  const words = splitCommand(command).flatMap(separateOptionValue);
  const options = parseOptions(words);
  const name = getCommandName(words);
  const comment = extractComment(command);

  const reason = comment.startsWith("needs ") ? comment : findObstacle(name, options);
  if (reason) return { kind: "none", reason };

  const button = getDefaultButton(name, options);
  const startsWithCapital = /^\p{Lu}/u.test(comment);
  const label = startsWithCapital ? comment : button.label;
  return { kind: button.kind, label, words: replaceStepping(words) };
}

function tokenize(command: string): string[] {
  return command.match(SHELL_TOKEN) ?? [];
}

/** Return the text of a command's `# comment`, or an empty string if it has none. */
function extractComment(command: string): string {
  const lastToken = tokenize(command).at(-1) ?? "";
  return lastToken.startsWith("#") ? lastToken.replace(/^# */, "") : "";
}

/** Split `--name=value` into two words. Any other word stays whole. */
function separateOptionValue(word: string): string[] {
  const match = OPTION_WITH_VALUE.exec(word);
  return match ? match.slice(1) : [word];
}

/** Return the subcommand that some words begin with. Without one, the command is `run`. */
function getCommandName(words: string[]): string {
  const firstWord = words[0];
  return firstWord === undefined || firstWord.startsWith("-") ? "run" : firstWord;
}

/** Pair each word that begins with `--` with the word after it. */
function parseOptions(words: string[]): CommandOption[] {
  const options = [];
  for (const [index, word] of words.entries()) {
    if (word.startsWith("--")) options.push({ name: word, value: words[index + 1] ?? "" });
  }
  return options;
}

/** Return the last value that an option is given, or an empty string if it is missing. */
function getOptionValue(options: CommandOption[], name: string): string {
  return options.findLast((option) => option.name === name)?.value ?? "";
}

/** Return why a command cannot work in a browser, or null if it can. */
function findObstacle(commandName: string, options: CommandOption[]): string | null {
  if (getOptionValue(options, "--exercises")) return "needs the solutions";
  const features = [commandName];
  for (const { name, value } of options) {
    features.push(name, `${name} ${value}`);
  }
  const needsInstallation = features.some((feature) => NEEDS_INSTALLATION.has(feature));
  return needsInstallation ? "needs an installation" : null;
}

/** Return the button for a command whose author has not chosen a label. */
function getDefaultButton(
  commandName: string,
  options: CommandOption[],
): { kind: ButtonKind; label: string } {
  switch (commandName) {
    case "run":
      return { kind: "run", label: describeRun(options).trim() };
    case "explore":
      return { kind: "run", label: COMMANDS.explore };
    case "stress":
      return { kind: "run", label: COMMANDS.stress };
    case "sweep": {
      const algorithms = getOptionValue(options, "--algorithm").split(",");
      return { kind: "run", label: `Sweep ${formatList(algorithms)}`.trim() };
    }
    case "watch":
      return { kind: "watch", label: COMMANDS.watch };
    case "grade":
      return { kind: "check", label: COMMANDS.grade_all };
    default: // a command that the lecture defines
      return { kind: "run", label: `Run ${commandName}` };
  }
}

/** Return a label such as "Run Gossip with 3 devices and lost messages". */
function describeRun(options: CommandOption[]): string {
  const networkType = getOptionValue(options, "--type");
  if (networkType === "stepping") return COMMANDS.step;

  let label = getOptionValue(options, "--check") ? "Run and check" : COMMANDS.run;
  const algorithm = getOptionValue(options, "--algorithm");
  if (algorithm) label += ` ${algorithm}`;
  if (networkType === "sync") label += " in rounds";

  const phrases = new Set<string>();
  for (const { name, value } of options) {
    const describeOption = OPTION_PHRASES[name];
    if (describeOption) phrases.add(describeOption(value));
  }
  if (phrases.size > 0) label += ` with ${formatList(phrases)}`;
  return label;
}

/** Turn `--type stepping` into `--type async`. The site's player can step through any run. */
function replaceStepping(words: string[]): string[] {
  return words.map((word, index) => {
    const isSteppingType = word === "stepping" && words[index - 1] === "--type";
    return isSteppingType ? "async" : word;
  });
}
