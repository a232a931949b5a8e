/** Grid of the space-time diagram. The twin of `emulators/visualization/diagram/grid.py`, which explains it. */

import { type Focus, NOBODY, type Span, type Step, type Story } from "./description";
import { LINE, wrapped } from "./diagram_labels";
import { textWidth } from "./drawing";
import { type Partition, sideOf } from "./partitions";
import { lastUpTo } from "./run";

export const OTHERS = NOBODY, COLUMN = 1.75, AFTER = 6, TOP = 1.7;
const LEGEND = "◄ could have caused it   ► could be caused by it   ○ concurrent";

export interface Viewport { width: number; height: number; first: number; column: number; is_unfolded: boolean; lane_ys?: Record<number, number> | null }

export class Grid {
  readonly width: number;
  readonly strip: string[];
  readonly left: number;
  readonly bottom: number;
  readonly lane: number;
  readonly nameSize: number;
  column: number;
  rows: number[] = [];
  count = 0;
  isFitted = false;
  private laneYs?: Record<number, number>;
  private xs: number[] = [];

  constructor(private readonly viewport: Viewport, readonly lanes: number[], readonly names: string[], strip: string[]) {
    ({ width: this.width, column: this.column } = viewport);
    this.strip = strip.flatMap((text) => wrapped(text, viewport.width - 2, 3));
    this.bottom = viewport.height - (strip.length ? LINE * this.strip.length + 1 : 0.3);
    this.lane = Math.min(9, Math.max(0.1, this.bottom - TOP) / Math.max(1, lanes.length));
    const widest = Math.max(0, ...names.map((name) => textWidth(name, true)));
    this.nameSize = this.lane > 2 && widest < 2 ? 1.3 : 1;
    this.left = 1.3 + this.nameSize * widest;
    if (lanes.every((device) => viewport.lane_ys?.[device] !== undefined)) {
      this.laneYs = viewport.lane_ys!;
      this.names = names.map(() => "");
      this.left = 0;
    }
  }

  scroll(count: number): this {
    const { first } = this.viewport;
    const end = Math.min(count, Math.trunc((this.width - this.left) / this.column + first - 0.5) + 2);
    for (let row = Math.floor(first); row < end; row++) this.rows.push(row);
    this.count = count;
    return this;
  }

  fit(story: Story, rows: number[]): this {
    [this.rows, this.count, this.isFitted] = [rows, rows.at(-1)! + 1, true];
    const gaps = rows.map((_, place) => Math.min(1, place));
    const sum = (start: number, end: number) => gaps.slice(start, end).reduce((all, gap) => all + gap, 0);
    for (const span of story.spans.filter((span) => span.kind === "operation" && this.shows(span))) {
      const [start, end] = [this.placeOf(span.start), Math.min(rows.length - 1, this.placeOf(this.endOf(span)))];
      const wanted = textWidth(operationText(story, span, this.count), true) + 2.4;
      if (start < end) gaps[end]! += Math.max(0, wanted - sum(start + 1, end + 1));
    }
    const [room, between, all] = [Math.max(1, this.width - this.left - 3.8), Math.max(1, rows.length - 1), sum(0, rows.length)];
    const [more, scale] = [Math.min(14, Math.max(0, room - all) / between), room / Math.max(room, all)];
    this.xs = rows.map((_, place) => this.left + 1.2 + scale * sum(0, place + 1) + more * place);
    this.column = Math.min(COLUMN, room / between);
    return this;
  }

  private placeOf(row: number): number {
    return lastUpTo(this.rows, row - 1, (seen) => seen) + 1;
  }

  x(row: number): number {
    if (!this.isFitted) return this.left + (row - this.viewport.first + 0.5) * this.column;
    const { rows, xs } = this;
    const after = this.placeOf(row);
    if (after === rows.length) return xs.at(-1)! + 2;
    if (!after) return row === rows[0] ? xs[0]! : this.left;
    return xs[after]! - (rows[after]! - row) / (rows[after]! - rows[after - 1]!) * (xs[after]! - xs[after - 1]!);
  }

  y(device: number | null): number | null {
    if (this.laneYs) return device !== null && this.lanes.includes(device) ? this.laneYs[device]! : null;
    const place = device === null ? -1 : this.lanes.indexOf(this.lanes.includes(device) ? device : OTHERS);
    return place < 0 ? null : (TOP + this.bottom - this.lane * this.lanes.length) / 2 + (place + 0.5) * this.lane;
  }

  borders({ groups }: Partition): number[] {
    const lanes = this.lanes.filter((lane) => sideOf(groups, lane) >= 0);
    return lanes.slice(0, -1).filter((upper, at) => sideOf(groups, upper) !== sideOf(groups, lanes[at + 1]!)).map((upper) => this.y(upper)! + this.lane / 2);
  }

  has(row: number | null): boolean {
    return row !== null && this.rows[this.placeOf(row)] === row;
  }

  endOf(span: Span): number {
    const end = Math.min(span.end ?? this.count, this.count);
    return this.isFitted && span.kind === "operation" && end < this.count ? this.rows[this.placeOf(end)]! : end;
  }

  shows(span: Span): boolean {
    if (span.device !== null && !this.lanes.includes(span.device)) return false;
    if (this.isFitted && span.kind === "operation") return this.has(span.start) || this.has(span.end);
    return (this.rows[this.placeOf(span.start)] ?? Infinity) <= this.endOf(span);
  }
}

export function focusOf(step: Step): Focus | null {
  const focus = step.is_focused ? step.failure?.focus : null;
  return focus?.rows.some((row) => row < step.rows) ? focus : null;
}

export function gridOf(story: Story, step: Step, viewport: Viewport, selected: number, hasCone: boolean): Grid {
  const [focus, strip] = [focusOf(step), hasCone ? [LEGEND] : []];
  const named = (lanes: number[]) => {
    const views = lanes.map((lane) => step.devices[lane]!);
    const isRoomy = views.every(({ name }) => textWidth(name, true) <= 0.3 * viewport.width);
    return views.map(({ name, label, flags }) => (isRoomy && name || label) + (flags.includes("liar") ? " (liar)" : ""));
  };
  if (focus && !viewport.is_unfolded) {
    const lanes = inGroups(story, focus.lanes, Math.min(Math.max(...focus.rows), step.rows - 1));
    return new Grid(viewport, lanes, named(lanes), [...strip, `▸ ${focus.folded || "Unfold"}`])
      .fit(story, focus.rows.filter((row) => row < step.rows).sort((a, b) => a - b));
  }
  if (focus) strip.push("◂ Back to the failure");
  const last = Math.trunc(viewport.first + viewport.width / viewport.column);
  const ordered = (lanes: number[]) => inGroups(story, lanes, Math.min(last, step.rows - 1));
  if (!story.others.length) {
    const lanes = ordered([...step.devices.keys()]);
    return new Grid(viewport, lanes, named(lanes), strip).scroll(step.rows);
  }
  const own = story.unfolded[Math.min(last, step.event >= 0 ? step.event : step.rows - 1) + 1]!;
  const lanes = ordered(selected < 0 || own.includes(selected) ? own : [...own, selected]);
  return new Grid(viewport, [...lanes, OTHERS], [...named(lanes), story.others[lanes.length - own.length]!], strip).scroll(step.rows);
}

function inGroups({ partitions }: Story, lanes: number[], row: number): number[] {
  const order = partitions.filter(({ start }) => start <= row).at(-1)?.lanes;
  return order ? [...lanes].sort((a, b) => order.indexOf(a) - order.indexOf(b)) : lanes;
}

export function answerOf(story: Story, { end }: Span, count: number): string | null {
  return end !== null && end < count && story.rows[end]!.kind === "respond" ? story.rows[end]!.text : null;
}

export function operationText(story: Story, span: Span, count: number): string {
  const answer = answerOf(story, span, count);
  return answer ? `${span.text}${span.text.includes(" ") ? " →" : ""} ${answer}` : span.text;
}
