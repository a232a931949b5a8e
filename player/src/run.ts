/** A recorded run, indexed so that any step of it can be shown at once. No DOM here. */

/** One event: kind, time in microseconds, device or -1, message or -1, line of code or 0, text. */
export type EventData = [number, number, number, number, number, number];

/** A run as `emulators/page/run_data.py` writes it. Texts are kept once, and named by their number. */
export interface RunData {
  title: string;
  about: string;
  devices: number;
  /** Where each device stands, in a square of side 1. */
  places: [number, number][];
  /** The channels; null where every device reaches every other. */
  edges: [number, number][] | null;
  kinds: string[];
  /** For each kind a sentence with {device}, {message}, {from}, {to} and {text}. */
  sentences: Record<string, string>;
  events: EventData[];
  /** Sender, destination and text of each message. */
  messages: [number, number, number][];
  /** For synchronous runs: the first event of each round, and its number. */
  rounds: [number, number][];
  texts: string[];
  /** The attributes of each device at the beginning: name and value. */
  state: [number, number][][];
  /** What changes later: event, device, name, value. */
  changes: [number, number, number, number][];
  source: { file: string; first: number; lines: string[] };
  properties: { name: string; holds: boolean | null; text: string; event: number }[];
  /** The devices that are byzantine. */
  liars?: number[];
  /** At the end: who waits for whom. */
  waits: [number, number][];
  /** The verdict. Without a tone it is good or bad. */
  end: { good: boolean; tone?: "good" | "bad" | "open"; text: string; detail: string };
  /** The event to begin with, where that is not the first. */
  start?: number;
}

export interface Message {
  number: number;
  from: number;
  to: number;
  text: string;
  sent: number;
  /** The event that took the message off its way; infinity where none did. */
  gone: number;
}

export interface Attribute {
  name: string;
  value: string;
  /** The value before this step, where the step has changed it. */
  before?: string;
}

export type Flag = "inside" | "waiting" | "crashed" | "failed" | "ended" | "paused";

/** A part of a sentence; a part with a device is written in its colour. */
export interface Part {
  text: string;
  device?: number;
}

const FLAGS: Record<string, [Flag, boolean][]> = {
  ask: [["waiting", true]],
  enter: [["waiting", false], ["inside", true]],
  leave: [["inside", false]],
  crash: [["crashed", true], ["inside", false], ["waiting", false]],
  restart: [["crashed", false], ["failed", false]],
  fail: [["failed", true]],
  end: [["ended", true], ["waiting", false]],
  pause: [["paused", true]],
  resume: [["paused", false]],
};
/** Events that put a message on its way, and those that take it off. */
const BEGINS = new Set(["send", "duplicate"]);
const ENDS = new Set(["receive", "lose", "undeliverable"]);
/** Events worth a mark on the slider. */
const REMARKABLE = new Set(["enter", "crash", "restart", "fail", "failure", "partition", "heal", "lose", "cut"]);
const CHECKPOINT = 256;

/** Return the place of the last number that is at most `limit`, or -1. */
export function lastUpTo(sorted: ArrayLike<number>, limit: number): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (sorted[middle]! <= limit) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

interface History {
  name: string;
  events: number[];
  values: number[];
}

export class Run {
  readonly length: number;
  readonly messages: Message[];
  /** The numbers of the events that deserve a mark on the slider, with their kinds. */
  readonly marks: { event: number; kind: string }[] = [];
  private readonly histories: Map<number, History>[];
  private readonly transit: number[][] = [];
  private readonly flags: Map<number, Set<Flag>>[] = [];
  private readonly flagged: { event: number; device: number; kind: string }[] = [];

  constructor(readonly data: RunData) {
    this.length = data.events.length;
    this.messages = data.messages.map(([from, to, text], number) => ({
      number, from, to, text: data.texts[text] ?? "", sent: -1, gone: Infinity,
    }));
    this.histories = data.state.map((fields) => new Map(fields.map(([name, value]) =>
      [name, { name: data.texts[name]!, events: [-1], values: [value] }])));
    for (const [event, device, name, value] of data.changes) {
      const known = this.histories[device]!;
      const history = known.get(name);
      if (history) { history.events.push(event); history.values.push(value); }
      else known.set(name, { name: data.texts[name]!, events: [event], values: [value] });
    }
    this.index();
  }

  private index(): void {
    const onTheirWay = new Set<number>();
    const flags = new Map<number, Set<Flag>>();
    this.data.events.forEach((event, number) => {
      if (number % CHECKPOINT === 0) {
        this.transit.push([...onTheirWay]);
        this.flags.push(new Map([...flags].map(([device, set]) => [device, new Set(set)])));
      }
      const kind = this.kind(number);
      const message = this.messages[event[3]];
      if (message && BEGINS.has(kind)) { message.sent = number; onTheirWay.add(message.number); }
      if (message && ENDS.has(kind)) { message.gone = number; onTheirWay.delete(message.number); }
      if (kind in FLAGS) {
        this.flagged.push({ event: number, device: event[2], kind });
        apply(flags, event[2], kind);
      }
      if (REMARKABLE.has(kind)) this.marks.push({ event: number, kind });
    });
  }

  kind(event: number): string {
    return this.data.kinds[this.data.events[event]?.[0] ?? -1] ?? "";
  }

  device(event: number): number {
    return this.data.events[event]?.[2] ?? -1;
  }

  line(event: number): number {
    return this.data.events[event]?.[4] ?? 0;
  }

  message(event: number): Message | undefined {
    return this.messages[this.data.events[event]?.[3] ?? -1];
  }

  /** Return how many steps a run makes up to an event: each message sent or received is one. */
  steps(event: number): number {
    let steps = 0;
    for (let number = 0; number <= event && number < this.length; number++)
      if (["send", "receive"].includes(this.kind(number))) steps++;
    return steps;
  }

  /** Return the messages that are on their way after an event, oldest first. */
  inTransit(event: number): Message[] {
    const checkpoint = Math.floor(event / CHECKPOINT);
    const found = new Set(this.transit[checkpoint] ?? []);
    for (let number = checkpoint * CHECKPOINT; number <= event; number++) {
      const message = this.message(number);
      if (!message) continue;
      if (message.sent === number) found.add(message.number);
      if (message.gone === number) found.delete(message.number);
    }
    return [...found].map((number) => this.messages[number]!);
  }

  /** Return how the devices are after an event: inside the critical section, crashed … */
  devicesAt(event: number): Map<number, Set<Flag>> {
    const checkpoint = Math.floor(event / CHECKPOINT);
    const flags = new Map([...(this.flags[checkpoint] ?? [])].map(([d, set]) => [d, new Set(set)]));
    for (let number = checkpoint * CHECKPOINT; number <= event; number++) {
      const kind = this.kind(number);
      if (kind in FLAGS) apply(flags, this.device(number), kind);
    }
    return flags;
  }

  /** Return the intervals in which devices were inside the critical section, within a range. */
  inside(first: number, last: number): { device: number; from: number; to: number }[] {
    const began = new Map<number, number>();
    for (const [device, flags] of this.devicesAt(first)) if (flags.has("inside")) began.set(device, first);
    const found: { device: number; from: number; to: number }[] = [];
    const start = lastUpTo(this.flagged.map((one) => one.event), first) + 1;
    for (const { event, device, kind } of this.flagged.slice(start)) {
      if (event > last) break;
      if (kind === "enter") began.set(device, event);
      else if ((kind === "leave" || kind === "crash") && began.has(device)) {
        found.push({ device, from: began.get(device)!, to: event });
        began.delete(device);
      }
    }
    for (const [device, from] of began) found.push({ device, from, to: last });
    return found;
  }

  /** Return the state of a device after an event; what the event itself changed has its old value. */
  state(device: number, event: number): Attribute[] {
    const found: Attribute[] = [];
    for (const { name, events, values } of this.histories[device]?.values() ?? []) {
      const place = lastUpTo(events, event);
      const value = this.data.texts[values[place] ?? -1];
      if (value === undefined) continue;
      const changed = events[place] === event && place > 0;
      found.push({ name, value, ...(changed ? { before: this.data.texts[values[place - 1]!] ?? "" } : {}) });
    }
    return found;
  }

  lies(device: number): boolean {
    return this.data.liars?.includes(device) ?? false;
  }

  /** Return what a device is called, with a mark if it is byzantine. */
  name(device: number): string {
    return `device ${device}${this.lies(device) ? " (byzantine)" : ""}`;
  }

  /** Return what happens at an event as a sentence in parts. */
  sentence(event: number): Part[] {
    const message = this.message(event);
    const text = this.data.texts[this.data.events[event]?.[5] ?? -1] ?? "";
    const device = (index: number) => ({ text: this.name(index), device: index });
    const fill: Record<string, Part> = {
      device: device(this.device(event)),
      from: device(message?.from ?? -1),
      to: device(message?.to ?? -1),
      message: { text: message?.text ?? "" },
      text: { text },
    };
    const template = this.data.sentences[this.kind(event)] ?? "{device}: {text}";
    const parts = template.split(/(\{\w+\})/).filter(Boolean)
      .map((part) => (part.startsWith("{") ? fill[part.slice(1, -1)] : undefined) ?? { text: part });
    const first = parts[0];
    if (first) parts[0] = { ...first, text: first.text.charAt(0).toUpperCase() + first.text.slice(1) };
    return parts;
  }

  /** Return a sentence as plain text. */
  text(event: number): string {
    return this.sentence(event).map((part) => part.text).join("");
  }

  /** Return the moment of an event in words. */
  when(event: number): string {
    const { rounds, events } = this.data;
    if (rounds.length) {
      const round = rounds[lastUpTo(rounds.map(([first]) => first), event)];
      return round ? `round ${round[1]}` : "";
    }
    return `${((events[event]?.[1] ?? 0) / 1e6).toFixed(2)} s`;
  }

  /** Return the next event whose sentence contains a text, going round at the ends; -1 for none. */
  search(text: string, from: number, step: 1 | -1 = 1): number {
    const wanted = text.trim().toLowerCase();
    if (!wanted) return -1;
    for (let number = 1; number <= this.length; number++) {
      const event = (from + step * number + this.length * 2) % this.length;
      if (this.text(event).toLowerCase().includes(wanted)) return event;
    }
    return -1;
  }

  /** Return, for each device, its last event that could have influenced an event (-1 for none). */
  past(event: number): number[] {
    const known = new Array<number>(this.data.devices).fill(-1);
    known[this.device(event)] = event;
    for (let number = event; number >= 0; number--) {
      const device = this.device(number);
      const message = this.message(number);
      if (number > (known[device] ?? -1) || message?.gone !== number) continue;
      known[message.from] = Math.max(known[message.from] ?? -1, message.sent);
    }
    return known;
  }

  /** Return, for each device, its first event that an event can have influenced (infinity for none). */
  future(event: number): number[] {
    const reached = new Array<number>(this.data.devices).fill(Infinity);
    reached[this.device(event)] = event;
    for (let number = event; number < this.length; number++) {
      const device = this.device(number);
      const message = this.message(number);
      if (number < (reached[device] ?? Infinity) || message?.sent !== number) continue;
      if (message.gone < Infinity && this.kind(message.gone) === "receive") {
        reached[message.to] = Math.min(reached[message.to] ?? Infinity, message.gone);
      }
    }
    return reached;
  }
}

function apply(flags: Map<number, Set<Flag>>, device: number, kind: string): void {
  if (!flags.has(device)) flags.set(device, new Set());
  for (const [flag, on] of FLAGS[kind] ?? []) {
    if (on) flags.get(device)!.add(flag);
    else flags.get(device)!.delete(flag);
  }
}
