/** Grid of the space-time diagram. The twin of `emulators/visualization/diagram/grid.py`, which explains it. */

import { type Focus, NOBODY, type Span, type Step, type Story } from "./description";
import { FittedAxis, ScrollingAxis } from "./diagram_axis";
import { History } from "./diagram_history";
import { type Box, LINE, wrapped } from "./diagram_labels";
import { textWidth } from "./drawing";
import { type Partition, sideOf } from "./partitions";

export const OTHERS = NOBODY;
export const TOP = 1.7;
const MARGIN = 2;
const MAX_SPACING = 7;
const LASTING = ["ended", "crashed", "partition"];

export interface Viewport {
  width: number; height: number; first: number | null; zoom: number; is_unfolded: boolean; lane_ys: Record<number, number> | null;
}

export class Grid {
  readonly width: number;
  readonly strip: string[];
  readonly stripBox: Box;
  readonly bottom: number;
  readonly lanes: number[];
  readonly names: string[] = [];
  readonly spacing: number;
  readonly nameSize: number;
  readonly left: number;
  readonly axis: ScrollingAxis | FittedAxis;
  readonly isFitted: boolean;
  private readonly ys: Map<number, number>;

  constructor(readonly history: History, step: Step, viewport: Viewport, lanes: number[], strip = "", fitted: number[] | null = null) {
    const { width, height } = viewport;
    this.width = width;
    this.strip = wrapped(strip, width - 2, 3);
    this.bottom = height - (this.strip.length ? LINE * this.strip.length + 1 : 0.2);
    let stripTop = this.bottom + 0.25;

    const given = viewport.lane_ys ?? {};
    if (step.devices.length && step.devices.every(({ index }) => index in given)) {
      this.lanes = [...step.devices.keys()].sort((a, b) => given[a]! - given[b]!);
      this.ys = new Map(this.lanes.map((device) => [device, given[device]!]));
      if (this.strip.length && given[this.lanes.at(-1)!]! + 0.4 > this.bottom) {
        this.strip = wrapped(strip, width - 2, 1);
        this.bottom = height - 0.2;
        stripTop = 0.05;
      }
    } else {
      this.lanes = lanes;
      this.names = laneNames(history.story, step, lanes, width);
      this.ys = this.spreadLanes();
    }
    this.stripBox = [0.4, stripTop, width - 0.8, LINE * this.strip.length + 0.4];

    const heights = [...this.ys.values()];
    const gaps = heights.slice(1).map((lower, index) => lower - heights[index]!);
    this.spacing = Math.max(0.1, gaps.length ? Math.min(...gaps) : MAX_SPACING);
    const widest = Math.max(0, ...this.names.map((name) => textWidth(name, true)));
    this.nameSize = this.spacing > 2 && widest < 2 ? 1.3 : 1;
    this.left = this.names.length ? 1.3 + this.nameSize * widest : 0;

    this.isFitted = fitted !== null;
    this.axis = fitted ? new FittedAxis(history, fitted, this.left, width) :
      new ScrollingAxis(history, step.rows, this.left, width, viewport.zoom, viewport.first, step.event);
  }

  private spreadLanes(): Map<number, number> {
    const height = Math.max(0.1, this.bottom - TOP);
    const gaps = this.lanes.length - 1;
    const margin = Math.min(MARGIN, height / (gaps + 2));
    const spacing = Math.min(MAX_SPACING, (height - 2 * margin) / Math.max(1, gaps));
    const top = TOP + (height - spacing * gaps) / 2;
    return new Map(this.lanes.map((device, index) => [device, top + index * spacing]));
  }

  x(row: number): number {
    return this.axis.x(this.history.position(row));
  }

  y(device: number | null): number | null {
    return device === null ? null : this.ys.get(device) ?? this.ys.get(OTHERS) ?? null;
  }

  borders({ groups }: Partition): number[] {
    const lanes = this.lanes.filter((lane) => sideOf(groups, lane) >= 0);
    const uppers = lanes.slice(0, -1).filter((upper, index) => sideOf(groups, upper) !== sideOf(groups, lanes[index + 1]!));
    return uppers.map((upper) => (this.y(upper)! + this.y(this.lanes[this.lanes.indexOf(upper) + 1]!)!) / 2);
  }

  heightOf(partition: Partition): number {
    const [border] = this.borders(partition);
    if (border !== undefined) return border;
    const link = partition.cuts.find((ends) => ends.every((end) => this.ys.has(end)));
    return link ? Math.min(...link.map((end) => this.y(end)!)) + this.spacing / 2 : this.bottom - 0.7;
  }

  extent(span: Span): [left: number, right: number] {
    const end = this.axis.endOf(span);
    let right = this.width;
    if (end < this.axis.count) right = this.x(end);
    else if (!LASTING.includes(span.kind)) right = this.axis.x(this.axis.present()) + 2;
    const left = Math.min(this.width, Math.max(this.left, this.x(span.start)));
    return [left, Math.max(left, Math.min(this.width, right))];
  }
}

export function focusOf(step: Step): Focus | null {
  const focus = step.is_focused ? step.failure?.focus : null;
  return focus?.rows.some((row) => row < step.rows) ? focus : null;
}

export function gridOf(story: Story, step: Step, viewport: Viewport, selected: number): Grid {
  const history = History.of(story);
  const focus = focusOf(step);
  if (focus && !viewport.is_unfolded) {
    const rows = focus.rows.filter((row) => row < step.rows).sort((a, b) => a - b);
    return new Grid(history, step, viewport, inGroups(story, focus.lanes, rows.at(-1)!), `▸ ${focus.folded || "Unfold"}`, rows);
  }

  const last = lastRowInView(history, step, viewport);
  let lanes: number[];
  if (story.others.length) {
    const own = [...story.unfolded[(step.event >= 0 ? Math.min(last, step.event) : last) + 1]!];
    if (step.devices[selected] && !own.includes(selected)) own.push(selected);
    lanes = [...inGroups(story, own, last), OTHERS];
  } else {
    lanes = inGroups(story, [...step.devices.keys()], last);
  }
  return new Grid(history, step, viewport, lanes, focus ? "◂ Back to the failure" : "");
}

function lastRowInView(history: History, step: Step, { width, zoom, first }: Viewport): number {
  if (first === null) return step.rows - 1;
  const axis = new ScrollingAxis(history, step.rows, 0, width, zoom, first);
  return axis.columns.length ? axis.rowsIn(axis.columns.at(-1)!).at(-1)! : step.rows - 1;
}

function inGroups({ partitions }: Story, lanes: number[], row: number): number[] {
  const order = partitions.filter(({ start }) => start <= row).at(-1)?.lanes;
  return order ? [...lanes].sort((a, b) => order.indexOf(a) - order.indexOf(b)) : lanes;
}

function laneNames(story: Story, step: Step, lanes: number[], width: number): string[] {
  const views = lanes.filter((lane) => lane !== OTHERS).map((lane) => step.devices[lane]!);
  const hasRoom = views.every(({ name }) => textWidth(name, true) <= 0.3 * width);
  const names = views.map(({ name, label, flags }) => {
    const shown = hasRoom && name ? name : label;
    return flags.includes("liar") ? `${shown} (liar)` : shown;
  });
  if (lanes.includes(OTHERS)) names.push(story.others[views.length - story.unfolded[0]!.length]!);
  return names;
}
