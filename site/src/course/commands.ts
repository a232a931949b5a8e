/** Commands in a text: their words, and what a button for one says and does. */

/** What the site makes of a command. `lacking` says why it cannot be done here. */
export type Offer =
  | { kind: "run"; label: string; words: string[] }
  | { kind: "watch" | "check"; label: string }
  | { kind: "none"; lacking: string };

const PROGRAM = /^\s*(?:\$ *)?(?:(?:python3?|py) +)?exercise[_-]runner(?:\.py)? +(.+)$/;

/** The words of a command, as a shell makes them. */
export function words(command: string): string[] {
  const found = Array.from(command.matchAll(/#.*|(?:"[^"]*"|'[^']*'|\S)+/g), ([word]) => word);
  return found.filter((word) => !word.startsWith("#")).map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"));
}

/** What follows the name of the program in a line, if that is a command. */
export const commandIn = (line: string): string | null => PROGRAM.exec(line)?.[1]?.trim() ?? null;

/** The value of an option; empty if it is not given. */
type Option = (name: string) => string;

const INSTALLATION: Offer = { kind: "none", lacking: "needs an installation" };
const SOLUTIONS: Offer = { kind: "none", lacking: "needs the solutions" };

const devices = (option: Option) => (option("devices") ? ` with ${option("devices")} device${option("devices") === "1" ? "" : "s"}` : "");

/** By the first word of a command: the label of its button, or what is offered instead. Others are a lecture's own. */
const COMMANDS: Record<string, Offer | ((option: Option) => string)> = {
  run: (option) => (option("type") === "stepping" ? "Play the network" : `Run ${option("algorithm")}`.trim() + devices(option)),
  explore: () => "Try all orders",
  stress: () => "Try to break it",
  sweep: () => "Measure many runs",
  watch: { kind: "watch", label: "Watch" },
  grade: { kind: "check", label: "Check all tasks" },
  export: INSTALLATION, handout: INSTALLATION, join: INSTALLATION, keys: INSTALLATION, new: INSTALLATION, setup: INSTALLATION, site: INSTALLATION,
};

export function offerFor(command: string): Offer {
  const given = words(command).flatMap((word) => /^(--[\w-]+)=(.*)$/.exec(word)?.slice(1) ?? word);
  const option: Option = (name) => (given.includes(`--${name}`) && given[given.indexOf(`--${name}`) + 1]) || "";
  if (option("exercises")) return SOLUTIONS;
  if (option("type") === "process" || option("submissions")) return INSTALLATION;
  const name = given[0]?.startsWith("-") === false ? given[0] : "run";
  const known = Object.hasOwn(COMMANDS, name) ? COMMANDS[name]! : () => `Run ${name}`;
  if (typeof known !== "function") return known;
  return { kind: "run", label: known(option), words: given.map((word, index) => (given[index - 1] === "--type" && word === "stepping" ? "async" : word)) };
}
