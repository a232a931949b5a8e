/** The space-time diagram as shapes. The twin of `emulators/visualization/diagram/layout.py`, which explains it. */

import type { Step } from "./description";
import { Annotations } from "./diagram_annotations";
import { drawArrows, type Line, linesOf, middleOf } from "./diagram_arrows";
import { ScrollingAxis } from "./diagram_axis";
import { type Bar, barsOf, cutsOf, drawBar, drawCut, drawPoint, rowsByPoint, spotsOf } from "./diagram_events";
import { type Grid, TOP } from "./diagram_grid";
import { densities, headings, highlight, lanes, names, partition, strip } from "./diagram_ground";
import { distance, isInside, Labels, type Point, towards } from "./diagram_labels";
import { type Choices, VisibleEvents } from "./diagram_visible";
import type { Shape } from "./drawing";

const REACH = 0.5;
const COVERING_A_LANE = 1.5;
const COVERING_A_PARTITION = 0.4;

export class Diagram {
  readonly shapes: Shape[] = [];
  readonly spots: Map<number, Point>;
  private readonly lines: Line[];
  private readonly bars: Bar[];
  private readonly labels: Labels;

  constructor(step: Step, readonly grid: Grid, choices: Choices) {
    const visible = new VisibleEvents(step, grid, choices);
    this.lines = linesOf(visible);
    this.spots = spotsOf(visible, this.lines);
    this.bars = barsOf(visible);
    const cuts = cutsOf(visible);

    const left = grid.left + 0.1;
    const labels = this.labels = new Labels([left, TOP, grid.width - left - 0.1, grid.bottom - TOP]);
    const { shapes } = this;
    this.drawBackground(visible);
    for (const points of cuts.values()) shapes.push(...drawCut(visible, points, labels));
    for (const bar of this.bars) {
      shapes.push(drawBar(bar));
      labels.taken.push(bar.box);
    }
    shapes.push(...drawArrows(visible, this.lines, labels));
    for (const [point, rows] of rowsByPoint(this.spots)) shapes.push(...drawPoint(visible, point, rows, labels));

    new Annotations(visible, labels, this.lines, this.spots, this.bars).write(cuts);
    shapes.push(...labels.leaders, ...labels.shapes, ...names(grid, choices.device), ...strip(grid));
  }

  private drawBackground(visible: VisibleEvents): void {
    const { grid, shapes, labels } = this;
    shapes.push(...highlight(visible), ...headings(visible), ...lanes(visible));
    for (const line of visible.partitions.flatMap((span) => [...partition(grid, span)])) {
      shapes.push(line);
      labels.obstacles.push({ tail: line.at.slice(0, 2) as Point, tip: line.at.slice(2) as Point, cost: COVERING_A_PARTITION });
    }
    if (grid.axis instanceof ScrollingAxis && grid.axis.isDense) shapes.push(...densities(visible, grid.axis));
    for (const device of grid.lanes) {
      const y = grid.y(device)!;
      labels.obstacles.push({ tail: [0, y], tip: [grid.width, y], cost: COVERING_A_LANE });
    }
  }

  /** Return the events that a click can mean: those of the point, the operation or the end of the arrow there, else of the nearest point. */
  rowsAt(point: Point): number[] {
    const [spot, rows] = nearest(rowsByPoint(this.spots), ([spot]) => distance(spot, point)) ?? [null, []];
    if (spot && distance(spot, point) <= REACH) return rows;
    const bar = this.bars.find(({ box }) => isInside([...point, 0, 0], box));
    if (bar) return bar.rows;
    const line = nearest(this.lines, (line) => distanceToArrow(point, line));
    if (!line || distanceToArrow(point, line) > REACH) return rows;
    const isNearTip = distance(point, line.tip) < distance(point, line.tail);
    return [isNearTip && line.fate !== "flying" ? line.arrow.end ?? line.arrow.start : line.arrow.start];
  }
}

function nearest<T>(items: T[], distanceOf: (item: T) => number): T | undefined {
  const distances = items.map(distanceOf);
  return items[distances.indexOf(Math.min(...distances))];
}

function distanceToArrow(point: Point, line: Line): number {
  const middle = middleOf(line);
  return Math.min(distanceToSegment(point, line.tail, middle), distanceToSegment(point, middle, line.tip));
}

function distanceToSegment(point: Point, start: Point, end: Point): number {
  const length = distance(start, end) || 1;
  const along = ((point[0] - start[0]) * (end[0] - start[0]) + (point[1] - start[1]) * (end[1] - start[1])) / length;
  return distance(point, towards(start, end, Math.max(0, Math.min(length, along))));
}
