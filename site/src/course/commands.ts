/** Commands in a text: their words, and what a button for one says and does. */

import { COMMANDS } from "../../../player/src/names.js";

/** What the site makes of a command: a button, or a few words on why it has none. */
export type Offer =
  | { kind: "run" | "watch" | "check"; label: string; words: string[] }
  | { kind: "none"; reason: string };

const PROGRAM = /^\s*(?:\$ *)?(?:(?:python3?|py) +)?exercise[_-]runner(?:\.py)? +(.+)$/;

const pieces = (command: string) => Array.from(command.matchAll(/#.*|(?:"[^"]*"|'[^']*'|\S)+/g), ([piece]) => piece);

/** The words of a command, as a shell makes them. */
export const words = (command: string): string[] =>
  pieces(command).filter((piece) => !piece.startsWith("#")).map((piece) => piece.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"));

/** What follows the name of the program in a line; null if the line is no command. */
export const commandIn = (line: string): string | null => PROGRAM.exec(line)?.[1]?.trim() ?? null;

/** The options of a command with their values, in their order. */
type Options = [name: string, value: string][];

const valueOf = (options: Options, name: string) => options.findLast(([given]) => given === name)?.[1] ?? "";

/** What tells one run from another, by the option that asks for it. */
const CIRCUMSTANCES: Record<string, (value: string) => string> = {
  "--devices": (value) => `${value} device${value === "1" ? "" : "s"}`,
  "--network": (value) => `the network ${value}`,
  "--set": (value) => value,
  "--latency": () => "delays",
  "--loss": () => "lost messages",
  "--duplicate": () => "duplicated messages",
  "--crash": () => "a crash",
  "--cut": () => "a cut link",
  "--byzantine": () => "a Byzantine device",
};

function labelOfRun(options: Options): string {
  const type = valueOf(options, "--type");
  if (type === "stepping") return COMMANDS.step;
  const circumstances = new Set(options.flatMap(([name, value]) => CIRCUMSTANCES[name]?.(value) ?? []));
  return [
    valueOf(options, "--check") ? "Run and check" : COMMANDS.run, valueOf(options, "--algorithm"), type === "sync" && "in rounds",
    circumstances.size && `with ${new Intl.ListFormat("en-GB").format(circumstances)}`,
  ].filter(Boolean).join(" ");
}

/** The commands that have a button, by their first word. */
const BUTTONS = new Map<string, { kind: "run" | "watch" | "check"; label(options: Options): string }>([
  ["run", { kind: "run", label: labelOfRun }],
  ["explore", { kind: "run", label: () => COMMANDS.explore }],
  ["stress", { kind: "run", label: () => COMMANDS.stress }],
  ["sweep", { kind: "run", label: (options) => `Sweep ${valueOf(options, "--algorithm")}` }],
  ["watch", { kind: "watch", label: () => COMMANDS.watch }],
  ["grade", { kind: "check", label: () => COMMANDS.grade_all }],
]);
/** The commands and options that work with files or processes of a computer. */
const INSTALLED = new Set(["export", "handout", "join", "keys", "new", "setup", "site", "--course", "--submissions", "--replay", "--type process", "--type zeromq"]);

/** Decide by the words of a command. Its author can deny it a button with a comment `# needs …`,
 * and name its button with a comment that begins with a capital letter. */
export function offerFor(command: string): Offer {
  const given = words(command).flatMap((word) => /^(--[\w-]+)=(.*)$/.exec(word)?.slice(1) ?? word);
  const options = given.flatMap((word, index): Options => (word.startsWith("--") ? [[word, given[index + 1] ?? ""]] : []));
  const name = given[0]?.startsWith("-") === false ? given[0] : "run";
  const comment = /^# *(.*)/.exec(pieces(command).at(-1) ?? "")?.[1] ?? "";
  const reason = /^needs .*/.exec(comment)?.[0]
    ?? (valueOf(options, "--exercises") ? "needs the solutions" : undefined)
    ?? ([name, ...options.flatMap((option) => [option[0], option.join(" ")])].some((word) => INSTALLED.has(word)) ? "needs an installation" : undefined);
  if (reason) return { kind: "none", reason };
  const button = BUTTONS.get(name); // any other command is a lecture's own
  return {
    kind: button?.kind ?? "run",
    label: /^\p{Lu}.*/u.exec(comment)?.[0] ?? button?.label(options).trim() ?? `Run ${name}`,
    words: given.map((word, index) => (given[index - 1] === "--type" && word === "stepping" ? "async" : word)),
  };
}
