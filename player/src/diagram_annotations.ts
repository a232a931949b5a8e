/** Texts in the space-time diagram. The twin of `emulators/visualization/diagram/annotations.py`, which explains them. */

import { CURRENT, DECISIVE, type Line, MANY_ARROWS, middleOf, ORDINARY } from "./diagram_arrows";
import type { Bar } from "./diagram_events";
import type { Grid } from "./diagram_grid";
import type { History } from "./diagram_history";
import {
  along, around, boxAround, either, type Label, type Labels, type Places, type Point, type Style, WIDEST, within, words,
} from "./diagram_labels";
import { inkOf, MIN_LABELLED_COLUMN, type VisibleEvents } from "./diagram_visible";
import { textWidth } from "./drawing";

/** The labels of `emulators/events/wording.py`, as `test_wording.py` checks; a request has its own text. */
const DEEDS: Record<string, string> = { timeout: "time out", corrupt: "change",
  ...Object.fromEntries(["crash", "restart", "pause", "resume", "heal", "lose", "delay", "duplicate"].map((kind) => [kind, kind])) };
const WRONG: Style = { ink: "on_color", fill: "bad", outline: "bad", bold: true };
const PARTITION: Style = { ink: "bad", bold: true, isOneLine: true };
const ACTION: Style = { ink: "text", fill: "lit", bold: true };
const LEGEND = "◄ past · ► future · ○ concurrent";
const SHARES = [0, 0.25, 0.5, 0.75, 1];
const MAX_AT_HAND = 3;
const MAX_OF_A_KIND = 6;
const MAX_TRIES = 10;
const MAX_TRIES_IF_CROWDED = 4;
const CALM = 6;
const MAX_BROADCASTS = 3;
const MAX_SINGLES = 2;
const IF_TOLERABLE = 3;
const IF_POSSIBLE = 6;
const A_FAINT_LINE = 0.3;
const A_FEW_LINES = 3;

function near(point: Point, reach: number, cost = 0): Places {
  return around(boxAround(point, 0, 2 * reach), [0.12, 0.75], cost);
}

export class Annotations {
  private readonly grid: Grid;
  private readonly history: History;
  private readonly hasRoom: boolean;
  private readonly optional: Pick<Label, "maxCost" | "maxCovering">;
  private readonly isCrowded: boolean;
  private readonly written = new Map<string, number[]>();
  private readonly sends = new Map<string, Line[]>();
  private messageCount = 0;

  constructor(
    private readonly visible: VisibleEvents, private readonly labels: Labels, lines: Line[],
    private readonly spots: Map<number, Point>, private readonly bars: Bar[],
  ) {
    this.grid = visible.grid;
    this.history = visible.history;
    this.optional = { maxCost: IF_TOLERABLE, maxCovering: this.grid.isFitted ? Infinity : A_FAINT_LINE };
    this.isCrowded = lines.length > MANY_ARROWS;
    this.hasRoom = this.grid.isFitted || this.grid.axis.column >= MIN_LABELLED_COLUMN;
    for (const line of lines.filter(({ relation }) => relation !== "concurrent")) {
      const point = `${line.arrow.source} ${this.history.position(line.arrow.start)}`;
      if (!this.sends.has(point)) this.sends.set(point, []);
      this.sends.get(point)!.push(line);
    }
  }

  write(cuts: Map<string, Point[]>): void {
    this.legend();
    const crowdedBars = this.bars.filter((bar) => !this.writeInto(bar));
    this.failureNotes();
    const unlabelled = this.messagesAtHand();
    this.partitions();
    this.actions();
    for (const bar of crowdedBars.reverse()) this.writeBeside(bar);
    this.snapshots(cuts);
    this.crashes();
    if (this.hasRoom) this.otherMessages(unlabelled);
  }

  // -- messages

  private textOf({ arrow, fate }: Line): string {
    const sent = this.history.event(arrow.start).text;
    const got = fate === "received" ? this.history.event(arrow.end!).text : sent;
    return got === sent ? sent : `${got} instead of ${sent}`;
  }

  private textWithSender(line: Line): string {
    const sender = this.visible.step.devices[line.arrow.source];
    return sender ? `${this.textOf(line)}, from ${sender.name || sender.label}` : this.textOf(line);
  }

  private placesOf(line: Line, wantsPoint: boolean): Places {
    const isAtPoint = wantsPoint && line.hasTail;
    const onArrow = line.rise ? around([...middleOf(line), 0, line.rise], [0.25, 0.9]) : along(line.tail, line.tip, isAtPoint ? 0.8 : 0);
    return isAtPoint ? either(near(line.tail, 0.35), onArrow) : onArrow;
  }

  private writeMessage(line: Line, label: Label): boolean {
    if (!this.labels.add(label)) return false;
    const key = this.repeatKey(label.text, line);
    this.written.set(key, [...this.written.get(key) ?? [], this.visible.column(line.arrow.start)]);
    this.messageCount++;
    return true;
  }

  private repeatKey(text: string, line: Line): string {
    return `${this.grid.isFitted ? this.visible.column(line.arrow.start) : 0} ${text}`;
  }

  private messagesAtHand(): Line[][] {
    const unlabelled: Line[][] = [];
    const weighty: [line: Line, isUniform: boolean][] = [];
    for (const lines of this.sends.values()) {
      const isUniform = new Set(lines.map((line) => this.textOf(line))).size === 1;
      const chosen = lines.filter(({ weight }) => weight !== ORDINARY);
      for (const line of chosen) weighty.push([line, isUniform]);
      if (!chosen.length) {
        unlabelled.push(lines);
      } else if (this.grid.isFitted && !isUniform) {
        const texts = new Set(chosen.map((line) => this.textOf(line)));
        for (const line of lines) if (!texts.has(this.textOf(line))) unlabelled.push([line]);
      }
    }

    const current = this.visible.current >= 0 ? this.history.event(this.visible.current).message : 0;
    const isCurrent = (line: Line) => Number(line.arrow.message === current);
    weighty.sort(([a], [b]) => b.weight - a.weight || isCurrent(b) - isCurrent(a));
    const done = new Set<string>();
    for (const [line, isUniform] of weighty) {
      let text = this.textOf(line);
      const ink = inkOf(line.arrow.source);
      const key = `${line.weight === CURRENT ? 0 : line.arrow.group} ${text}`;
      if (done.has(key) || (done.size >= MAX_AT_HAND && !this.grid.isFitted)) continue;
      done.add(key);
      let style: Style = { ink, outline: ink };
      if (line.weight === DECISIVE) [text, style] = [`✗ ${text}`, WRONG];
      else if (line.weight === CURRENT) style = { ink: "on_color", fill: ink, outline: ink, bold: true };
      this.writeMessage(line, { text, style, places: this.placesOf(line, isUniform), anchor: middleOf(line) });
    }
    return unlabelled;
  }

  private otherMessages(points: Line[][]): void {
    const { device } = this.visible.choices;
    const broadcasts = (lines: Line[]) => Number(lines.length > 1 && lines[0]!.hasTail);
    const involves = (lines: Line[]) => Number(lines.some(({ arrow }) => arrow.source === device || arrow.destination === device));
    points.sort((a, b) => broadcasts(b) - broadcasts(a) || involves(b) - involves(a) || b[0]!.arrow.start - a[0]!.arrow.start);
    const maxTries = this.isCrowded ? MAX_TRIES_IF_CROWDED : MAX_TRIES;
    let tries = 0;
    for (const [text, lines, isWholePoint] of points.flatMap((lines) => this.textsOf(lines))) {
      const first = lines[0]!;
      const isBroadcast = lines.length > 1 && isWholePoint && first.hasTail;
      const isEnough = this.messageCount >= CALM && !isBroadcast;
      if (!this.grid.isFitted && (isEnough || tries >= maxTries)) return;
      const columns = this.written.get(this.repeatKey(text, first)) ?? [];
      if (isBroadcast && columns.length < MAX_BROADCASTS) {
        tries++;
        this.labelBroadcast(text, lines, columns.length > 0);
      } else if (!isBroadcast && columns.length < MAX_SINGLES && !columns.includes(this.visible.column(first.arrow.start))) {
        tries++;
        this.labelSingle(text, lines.at(-1)!, isWholePoint);
      }
    }
  }

  private textsOf(lines: Line[]): [text: string, lines: Line[], isWholePoint: boolean][] {
    if (!this.grid.isFitted && !lines[0]!.hasTail) {
      const late = lines.filter(({ tail, tip }) => tip[0] - tail[0] > this.grid.axis.column).at(-1);
      return late ? [[this.textWithSender(late), [late], false]] : [];
    }
    const byText = new Map(lines.map((line) => [this.textOf(line), line]));
    if (byText.size === 1) return [[this.textOf(lines[0]!), lines, true]];
    const common = commonWords([...byText.keys()]);
    if (common && !this.grid.isFitted) return [[`${common} …`, lines, true]];
    return [...byText].map(([text, line]) => [text, [line], false]);
  }

  private labelBroadcast(text: string, lines: Line[], isRepeated: boolean): void {
    const line = lines[0]!;
    const style = { ink: inkOf(line.arrow.source), bold: true };
    const fan = [...lines].sort((a, b) => a.tip[1] - b.tip[1]);
    const edges = this.isCrowded ? [] : [fan[0]!, fan.at(-1)!];
    const places = either(near(line.tail, 0.35), ...edges.map(({ tail, tip }) => along(tail, tip, 0.8)));
    const label = { text, style, places, ...isRepeated ? this.optional : { maxCost: IF_POSSIBLE } };
    if (this.writeMessage(line, label) || isRepeated || words(text).length < 2) return;
    this.writeMessage(line, { ...label, text: `${withoutPunctuation(words(text)[0]!)} …` });
  }

  private labelSingle(text: string, line: Line, isAtPoint: boolean): void {
    this.writeMessage(line, { text, style: { ink: inkOf(line.arrow.source) }, places: this.placesOf(line, isAtPoint), ...this.optional });
  }

  // -- operations

  private barText({ span, isWrong }: Bar): string {
    const text = this.history.operationText(span, this.grid.axis.count);
    return isWrong ? `✗ ${text}` : text;
  }

  private writeInto(bar: Bar): boolean {
    const { box } = bar;
    const [left, top, width, height] = box;
    const text = this.barText(bar);
    if (textWidth(text, true) > WIDEST) return false;
    const isUnfinished = bar.answer === null;
    const style = { ink: bar.isFilled ? "on_color" : bar.ink, fill: "", bold: true, isOneLine: true };
    const right = left + width - (isUnfinished ? 0.6 : 0.1);
    const y = top + height / 2;
    const places = within(left + 0.1, right, y, isUnfinished ? [0, 0.1, 0.5] : [0.5, 1, 0]);
    if (!this.labels.add({ text, style, places, inside: box })) return false;
    if (isUnfinished && this.grid.isFitted) {
      const label = { text: "not finished", style: { ...style, bold: false }, places: within(left, right, y, [1]), inside: box };
      if (!this.labels.add(label)) this.labels.add({ text: "not finished", style: { ink: "muted" }, places: around(box, [0.15]) });
    }
    return true;
  }

  private writeBeside(bar: Bar): void {
    if (!this.hasRoom) return;
    const places = around(bar.box, [0.15, 0.8]);
    const isNeeded = this.grid.isFitted || bar.rows.includes(this.visible.current);
    const anchor = isNeeded ? topOf(bar) : undefined;
    this.labels.add({ text: this.barText(bar), style: { ink: bar.ink, bold: true }, places, maxCost: IF_POSSIBLE, anchor });
    if (bar.answer === null && this.grid.isFitted) this.labels.add({ text: "not finished", style: { ink: "muted" }, places });
  }

  // -- events

  private failureNotes(): void {
    const { decisive, guilty } = this.visible.focus;
    const bars = new Map(this.bars.flatMap((bar) => bar.rows.map((row) => [row, bar])));
    const notes = new Map(this.visible.focus.notes);
    for (const row of [decisive, ...guilty]) {
      const needsNote = this.spots.has(row) && !bars.has(row) && !this.history.event(row).message;
      if (needsNote && !notes.has(row)) notes.set(row, this.history.story.words[row]!);
    }
    for (const [row, text] of [...notes].sort(([a], [b]) => Number(b === decisive) - Number(a === decisive) || a - b)) {
      const bar = bars.get(row);
      const spot = this.spots.get(row);
      if (bar) {
        const style = row === decisive ? { ink: "bad", bold: true } : { ink: "text" };
        this.labels.add({ text, style, places: around(bar.box, [0.2]), anchor: topOf(bar) });
      } else if (spot) {
        const note = { text, style: { ink: "text", outline: guilty.includes(row) ? "bad" : "muted" } };
        this.labels.add({ ...row === decisive ? { text: `✗ ${text}`, style: WRONG } : note, places: near(spot, 0.7), anchor: spot });
      }
    }
  }

  private partitions(): void {
    const { grid } = this;
    for (const span of this.visible.partitions.slice(-MAX_OF_A_KIND).reverse()) {
      const [left, right] = grid.extent(span);
      const isHealed = grid.axis.endOf(span) < grid.axis.count;
      if (isHealed && left <= grid.left && (!grid.borders(span.partition).length || right - left < 2)) continue;
      const start: Point = [left, grid.heightOf(span.partition)];
      const places = either(within(left + 0.5, right - 0.3, start[1], SHARES), near(start, 0.3, 0.5));
      const urgency = isHealed && !grid.isFitted ? { maxCost: IF_TOLERABLE } : { anchor: start };
      this.labels.add({ text: span.text, style: PARTITION, places, ...urgency });
    }
  }

  private actions(): void {
    const maxCovering = this.isCrowded ? Infinity : A_FEW_LINES;
    const done = new Set<string>();
    for (const [row, spot] of [...this.spots].reverse()) {
      const { kind, step, text, by_person } = this.history.event(row);
      const action = kind === "request" ? text : DEEDS[kind];
      if (!by_person || action === undefined || done.has(`${step} ${action}`)) continue;
      const urgency = done.size >= MAX_AT_HAND && !this.grid.isFitted ? { maxCost: IF_POSSIBLE } : { anchor: spot, maxCovering };
      done.add(`${step} ${action}`);
      this.labels.add({ text: `you: ${action}`, style: ACTION, places: near(spot, 0.5), ...urgency });
    }
  }

  private snapshots(cuts: Map<string, Point[]>): void {
    for (const [text, points] of cuts) {
      const seen = points.filter(([x]) => this.grid.left <= x && x <= this.grid.width);
      this.labels.add({ text, style: { ink: "inside", bold: true }, places: either(...seen.map((point) => near(point, 0.9))) });
    }
  }

  private crashes(): void {
    const { grid } = this;
    for (const span of this.visible.spans.filter(({ kind }) => kind === "crashed")) {
      const isNoted = grid.isFitted && this.visible.focus.guilty.includes(span.start);
      const isAction = this.history.event(span.start).by_person && this.spots.has(span.start);
      const [left, right] = grid.extent(span);
      if (right - left <= 2 || isNoted || isAction) continue;
      const start: Point = [left + Math.min(2.5, (right - left) / 2), grid.y(span.device)!];
      this.labels.add({ text: "crashed", style: { ink: "bad" }, places: near(start, 0.1), maxCost: IF_POSSIBLE });
    }
  }

  private legend(): void {
    if (!this.visible.choices.relation) return;
    const [left, top, width, height] = this.labels.area;
    const places = either(...[top + height - 0.65, top + 0.65].map((y) => within(left, left + width, y, SHARES)));
    this.labels.add({ text: LEGEND, style: { ink: "text", fill: "line", isOneLine: true }, places });
  }
}

function topOf({ box: [left, top, width] }: Bar): Point {
  return [left + width / 2, top];
}

function withoutPunctuation(text: string): string {
  return text.replace(/[,:;]+$/, "");
}

function commonWords(texts: string[]): string {
  const [first, ...others] = texts.map(words);
  const difference = first!.findIndex((word, index) => others.some((other) => other[index] !== word));
  const common = (difference < 0 ? first! : first!.slice(0, difference)).join(" ");
  return withoutPunctuation(common.split(/ ?[([{]/)[0]!);
}
