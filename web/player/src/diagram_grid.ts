/**
 * The grid of the space-time diagram: its lanes with their names, its axis, and the banner that folds or unfolds a
 * failure. The Python counterpart is `emulators/views/visualization/diagram/grid.py`.
 */

import { clamp, pairwise, sortNumbers } from "./collections";
import { type Focus, NOBODY, type Span, type Step, type Story } from "./description";
import { FittedAxis, MIN_LABELED_COLUMN_WIDTH, ScrollingAxis } from "./diagram_axis";
import { type EventIndex, getEventIndex } from "./diagram_event_index";
import { LINE_HEIGHT } from "./diagram_labels";
import type { Box } from "./geometry";
import { areSeparated, isInAnyGroup, type Partition } from "./partitions";
import { BOLD, measureText, wrapText } from "./text_layout";

/** In a run with many devices, the lane of all those that have none of their own. */
export const SHARED_LANE = NOBODY;
/** The height of the column headings. The lanes begin below them. */
export const HEADING_HEIGHT = 1.7;
/** The space for a label above the first lane and below the last one. */
const LANE_MARGIN = 2;
const MAX_LANE_SPACING = 7;
/** All labels of a run with two devices have to share one gap. */
const MAX_SPACING_OF_TWO_LANES = 12;
const BOTTOM_MARGIN = 0.2;
const MAX_BANNER_LINES = 3;
/** Names of at most about two characters are enlarged by this factor, if the lanes are far enough apart. */
const SHORT_NAME_SIZE = 1.3;
const NAME_PADDING = 1.3;
/** The share of the diagram's width that the name of a lane may take. */
const MAX_NAME_SHARE = 0.3;
/** These spans reach to the right edge until an event ends them. Others stop shortly after the latest event. */
const OPEN_ENDED_SPANS = ["ended", "crashed", "paused", "partition"];
const UNFINISHED_SPAN_OVERHANG = 2;

/** The size of a diagram in em, and the part of the run that it shows. The fields are named as in Python. */
export interface Viewport {
  width: number;
  height: number;
  /** The first column in view, or null to show the newest ones. */
  first: number | null;
  zoom: number;
  /** Whether a failure is shown among all events even if its causes then do not fit into view. */
  is_unfolded: boolean;
  /** If the lanes continue the rows of a table, the y of each device's row. */
  lane_ys: Record<number, number> | null;
}

interface GridContent {
  /** The devices that have a lane, from top to bottom. */
  lanes: number[];
  bannerText: string;
  /** If given, only these rows are shown, spread over the whole width. */
  fittedRows?: number[];
}

interface Banner {
  /** Empty if there is no banner. */
  lines: string[];
  box: Box;
  /** The y at which the area of the lanes ends. */
  lanesBottom: number;
}

export class Grid {
  readonly width: number;
  /** The area of the lanes starts at `left`, after their names, and ends at `bottom`. */
  readonly left: number;
  readonly bottom: number;
  readonly banner: Banner;
  /** The devices that have a lane, from top to bottom. */
  readonly lanes: number[];
  /** Empty if a table beside the diagram names the lanes. */
  readonly laneNames: string[] = [];
  readonly laneSpacing: number;
  readonly nameSize: number;
  axis: ScrollingAxis | FittedAxis;
  readonly isFitted: boolean;
  private readonly laneYs: Map<number, number>;

  constructor(readonly eventIndex: EventIndex, step: Step, viewport: Viewport, content: GridContent) {
    const { width } = viewport;
    this.width = width;
    this.banner = layOutBottomBanner(content.bannerText, viewport);
    const tableYs = findTableYs(step, viewport);
    if (tableYs) {
      this.laneYs = tableYs;
      // The lanes of a table cannot move, so a banner that would cover one takes the place of the headings.
      const coversLane = Math.max(...tableYs.values()) + 0.4 > this.banner.lanesBottom;
      if (content.bannerText && coversLane) this.banner = layOutTopBanner(content.bannerText, viewport);
    } else {
      this.laneYs = spreadLanes(content.lanes, this.banner.lanesBottom);
      this.laneNames = nameLanes(step, content.lanes, width);
    }
    this.lanes = [...this.laneYs.keys()];
    this.bottom = this.banner.lanesBottom;
    this.laneSpacing = measureLaneSpacing([...this.laneYs.values()]);

    const nameWidth = Math.max(0, ...this.laneNames.map((name) => measureText(name, BOLD)));
    this.nameSize = this.laneSpacing > 2 && nameWidth < 2 ? SHORT_NAME_SIZE : 1;
    this.left = this.laneNames.length > 0 ? NAME_PADDING + this.nameSize * nameWidth : 0;

    this.isFitted = content.fittedRows !== undefined;
    this.axis = content.fittedRows
      ? new FittedAxis(eventIndex, content.fittedRows, this.left, width)
      : createScrollingAxis(eventIndex, step, viewport, this.left);
  }

  getEventX(row: number): number {
    return this.axis.positionToX(this.eventIndex.getPosition(row));
  }

  /** Return the y of a device's lane, which may be the shared one, or null if the device is not shown. */
  findLaneY(device: number | null): number | null {
    if (device === null) return null;
    return this.laneYs.get(device) ?? this.laneYs.get(SHARED_LANE) ?? null;
  }

  /** Return the y of the lane of a device that is known to be shown. */
  getLaneY(device: number | null): number {
    return this.findLaneY(device)!;
  }

  /** Return whether a device has a lane of its own. */
  hasLane(device: number): boolean {
    return this.laneYs.has(device);
  }

  /** Return the y of each line that separates the lanes of a partition's groups, from top to bottom. */
  findPartitionBorders({ groups }: Partition): number[] {
    const groupedLanes = this.lanes.filter((lane) => isInAnyGroup(groups, lane));
    const borders: number[] = [];
    for (const [upperLane, lowerLane] of pairwise(groupedLanes)) {
      if (!areSeparated(groups, upperLane, lowerLane)) continue;
      // Lanes that are in no group may lie between the two.
      const nextLane = this.lanes[this.lanes.indexOf(upperLane) + 1]!;
      borders.push((this.getLaneY(upperLane) + this.getLaneY(nextLane)) / 2);
    }
    return borders;
  }

  /** Return the y at which a partition is labeled: on its first border, else on a cut link, else at the bottom. */
  getPartitionLabelY(partition: Partition): number {
    const [firstBorder] = this.findPartitionBorders(partition);
    if (firstBorder !== undefined) return firstBorder;
    const cutLink = partition.cuts.find((ends) => ends.every((device) => this.hasLane(device)));
    if (!cutLink) return this.bottom - 0.7;
    const upperY = Math.min(...cutLink.map((device) => this.getLaneY(device)));
    return upperY + this.laneSpacing / 2;
  }

  /** Return whether a span ends within the events that the diagram covers. */
  hasEnded(span: Span): boolean {
    return this.axis.getEndRow(span) < this.axis.rowCount;
  }

  /** Return the horizontal extent of a span, clipped to the area of the lanes. */
  getExtent(span: Span): [left: number, right: number] {
    const left = Math.min(this.width, Math.max(this.left, this.getEventX(span.start)));
    return [left, clamp(this.getEndX(span), left, this.width)];
  }

  private getEndX(span: Span): number {
    const { axis } = this;
    if (this.hasEnded(span)) return this.getEventX(axis.getEndRow(span));
    if (OPEN_ENDED_SPANS.includes(span.kind)) return this.width;
    return axis.positionToX(axis.getLatestPosition()) + UNFINISHED_SPAN_OVERHANG;
  }
}

/**
 * Return the grid for a step. The selected device gets a lane of its own, even among many devices.
 *
 * A failure keeps the usual grid if its causes are in view. Otherwise the view goes back to the first cause, with
 * narrower columns if necessary. Only as a last resort are other events folded.
 */
export function createGrid(story: Story, step: Step, viewport: Viewport, selectedDevice: number): Grid {
  const eventIndex = getEventIndex(story);
  const lastRow = estimateLastVisibleRow(eventIndex, step, viewport);
  const lanes = chooseLanes(story, step, lastRow, selectedDevice);
  const grid = new Grid(eventIndex, step, viewport, { lanes, bannerText: "" });
  const focus = findFocus(step);
  if (!focus) return grid;

  const rows = sortNumbers(focus.rows.filter((row) => row < step.rows));
  const columns = rows.map((row) => eventIndex.getColumn(row));
  const firstCause = rows[columns.indexOf(Math.min(...columns))]!;
  const createAxis = (zoom: number, first: number | null) =>
    createScrollingAxis(eventIndex, { ...step, event: firstCause }, { ...viewport, zoom, first }, grid.left);
  const zoom = Math.min(1, createAxis(1, null).computeZoomToFit(Math.max(...columns) - Math.min(...columns)));
  const axis = createAxis(zoom, null);
  if (!axis.isDense && axis.columnWidth >= MIN_LABELED_COLUMN_WIDTH) {
    grid.axis = createAxis(zoom * viewport.zoom, viewport.first);
    return grid;
  }

  if (viewport.is_unfolded) return new Grid(eventIndex, step, viewport, { lanes, bannerText: "◂ Back to the failure" });
  const shownArrows = new Set(rows.map((row) => eventIndex.findArrow(row, step.rows)));
  const count = story.arrows.filter((arrow) => arrow.start <= rows.at(-1)! && !shownArrows.has(arrow)).length;
  const hint = count > 0 ? `Folded: ${count.toLocaleString("en")} ${count === 1 ? "message" : "messages"}` : "Unfold";
  return new Grid(eventIndex, step, viewport, { lanes, bannerText: `▸ ${hint}`, fittedRows: rows });
}

/** Return the part of the run that explains the failure, if this step concentrates on a failure. */
export function findFocus(step: Step): Focus | null {
  const focus = step.failure?.focus;
  if (!step.is_focused || !focus) return null;
  return focus.rows.some((row) => row < step.rows) ? focus : null;
}

function createScrollingAxis(eventIndex: EventIndex, step: Step, viewport: Viewport, left: number): ScrollingAxis {
  return new ScrollingAxis(eventIndex, {
    rowCount: step.rows,
    left,
    right: viewport.width,
    zoom: viewport.zoom,
    firstColumn: viewport.first,
    currentRow: step.event,
  });
}

/**
 * Estimate the last row in view, as if the lane names took no space. The exact row cannot be known yet: it depends on
 * the width of the names, and the choice of lanes in turn depends on this row.
 */
function estimateLastVisibleRow(eventIndex: EventIndex, step: Step, viewport: Viewport): number {
  const newestRow = step.rows - 1;
  if (viewport.first === null) return newestRow;
  const axis = createScrollingAxis(eventIndex, step, viewport, 0);
  const lastColumn = axis.visibleColumns.at(-1);
  return lastColumn === undefined ? newestRow : axis.listRowsInColumn(lastColumn).at(-1)!;
}

/** Return the lanes from top to bottom, for a view that ends at `lastRow`. Among many devices, most share one lane. */
function chooseLanes(story: Story, step: Step, lastRow: number, selectedDevice: number): number[] {
  const hasSharedLane = story.others.length > 0;
  if (!hasSharedLane) return [...step.devices.keys()];
  const currentRow = step.event >= 0 ? Math.min(lastRow, step.event) : lastRow;
  // `unfolded` lists the devices that have their own lane, by the number of events so far.
  const devices = [...(findFocus(step)?.lanes ?? story.unfolded[currentRow + 1]!)];
  if (step.devices[selectedDevice] && !devices.includes(selectedDevice)) devices.push(selectedDevice);
  return [...sortNumbers(devices), SHARED_LANE];
}

/** Return the y of each device's table row, from top to bottom, or null unless all devices have one. */
function findTableYs(step: Step, { lane_ys: ys }: Viewport): Map<number, number> | null {
  if (!ys || step.devices.length === 0 || !step.devices.every(({ index }) => index in ys)) return null;
  const lanes = [...step.devices.keys()].sort((a, b) => ys[a]! - ys[b]!);
  return new Map(lanes.map((device) => [device, ys[device]!]));
}

/** Return the y of each lane, evenly spaced and centered between the headings and `bottom`. */
function spreadLanes(lanes: number[], bottom: number): Map<number, number> {
  const height = Math.max(0.1, bottom - HEADING_HEIGHT);
  const gapCount = lanes.length - 1;
  const margin = Math.min(LANE_MARGIN, height / (gapCount + 2));
  const maxSpacing = gapCount === 1 ? MAX_SPACING_OF_TWO_LANES : MAX_LANE_SPACING;
  const spacing = Math.min(maxSpacing, (height - 2 * margin) / Math.max(1, gapCount));
  const top = HEADING_HEIGHT + (height - spacing * gapCount) / 2;
  return new Map(lanes.map((device, index) => [device, top + index * spacing]));
}

/** Return the smallest distance between neighboring lanes. It is always positive. */
function measureLaneSpacing(laneYs: number[]): number {
  if (laneYs.length < 2) return MAX_LANE_SPACING;
  const gaps = pairwise(laneYs).map(([upperY, lowerY]) => lowerY - upperY);
  return Math.max(0.1, Math.min(...gaps));
}

/** Return the text in front of each lane: the names of the devices, or their short labels if a name is too wide. */
function nameLanes(step: Step, lanes: number[], diagramWidth: number): string[] {
  const devices = lanes.filter((lane) => lane !== SHARED_LANE).map((lane) => step.devices[lane]!);
  const namesFit = devices.every(({ name }) => measureText(name, BOLD) <= MAX_NAME_SHARE * diagramWidth);
  const names = devices.map(({ name, label, flags }) => {
    const text = namesFit && name ? name : label;
    return flags.includes("liar") ? `${text} (liar)` : text;
  });
  if (lanes.includes(SHARED_LANE)) names.push(`${step.devices.length - devices.length} others`);
  return names;
}

/** Lay out a banner below the lanes. With an empty text, it takes no space. */
function layOutBottomBanner(text: string, { width, height }: Viewport): Banner {
  const lines = wrapText(text, width - 2, MAX_BANNER_LINES);
  const reservedHeight = lines.length > 0 ? LINE_HEIGHT * lines.length + 1 : BOTTOM_MARGIN;
  const lanesBottom = height - reservedHeight;
  return { lines, box: createBannerBox(lines, lanesBottom + 0.25, width), lanesBottom };
}

/** Lay out a banner of one line in place of the column headings. */
function layOutTopBanner(text: string, { width, height }: Viewport): Banner {
  const lines = wrapText(text, width - 2, 1);
  return { lines, box: createBannerBox(lines, 0.05, width), lanesBottom: height - BOTTOM_MARGIN };
}

function createBannerBox(lines: string[], top: number, diagramWidth: number): Box {
  const margin = 0.4;
  return [margin, top, diagramWidth - 2 * margin, LINE_HEIGHT * lines.length + margin];
}
