/**
 * Lays out the space-time diagram, with a lane for each device and an arrow for each message.
 *
 * The result is a list of shapes, which spacetime.ts renders. `emulators/views/visualization/diagram/layout.py` does
 * the same for the window, and tests/diagram.test.ts checks that the two agree shape by shape. Lengths are in em.
 */

import { minBy } from "./collections";
import type { Arrow, Step } from "./description";
import { EventLabeler, type DiagramContent } from "./diagram_event_labels";
import { ArrowPainter } from "./diagram_arrow_shapes";
import { getMidpoint, layOutArrows, type PlacedArrow } from "./diagram_arrows";
import { ScrollingAxis } from "./diagram_axis";
import {
  drawBanner, drawDensities, drawHeadings, drawHighlight, drawLane, drawLaneNames, listPartitionLines,
} from "./diagram_background";
import {
  clusterEvents, drawBar, drawCluster, drawSnapshotCut, layOutBar, locateEvents, locateSnapshotCuts,
} from "./diagram_events";
import { buildCountLabel, collectArrowsByColumn, drawFans } from "./diagram_fans";
import { type Grid, HEADING_HEIGHT } from "./diagram_grid";
import { LabelPlacer } from "./diagram_labels";
import { type DiagramOptions, VisibleEvents } from "./diagram_visible";
import { drawPartitionBorder, type Shape } from "./drawing";
import { containsPoint, measureDistance, measureDistanceToSegment, type Point } from "./geometry";
import { drawGroupBand, findGroup } from "./partitions";

/** How far from an event or an arrow a click still hits it. */
const CLICK_TOLERANCE = 0.5;
const LABEL_MARGIN = 0.1;

export class Diagram {
  /** All shapes, from back to front. */
  readonly shapes: Shape[] = [];
  readonly content: DiagramContent;
  private readonly labelPlacer: LabelPlacer;
  private readonly fannedArrows: Map<number, Arrow[]>;

  constructor(step: Step, readonly grid: Grid, options: DiagramOptions) {
    const visible = new VisibleEvents(step, grid, options);
    const arrows = layOutArrows(visible);
    this.content = {
      arrows,
      eventPoints: locateEvents(visible, arrows),
      bars: visible.operations.map((operation) => layOutBar(visible, operation)),
      snapshotCuts: locateSnapshotCuts(visible),
    };
    this.fannedArrows = collectArrowsByColumn(visible);
    const left = grid.left + LABEL_MARGIN;
    const width = grid.width - left - LABEL_MARGIN;
    this.labelPlacer = new LabelPlacer([left, HEADING_HEIGHT, width, grid.bottom - HEADING_HEIGHT]);

    // Drawing tells the label placer what to avoid, so the labels come last.
    this.drawBackground(visible);
    this.drawContent(visible);
    new EventLabeler(visible, this.labelPlacer, this.content).labelAll();
    for (const [column, sent] of this.fannedArrows) this.labelPlacer.placeLabel(buildCountLabel(visible, column, sent));
    this.shapes.push(...this.labelPlacer.shapes, ...drawLaneNames(grid, options.selectedDevice), ...drawBanner(grid));
  }

  private drawBackground(visible: VisibleEvents): void {
    const { grid, shapes, labelPlacer } = this;
    shapes.push(...drawHighlight(visible, this.content.eventPoints), ...drawHeadings(visible));
    for (const device of grid.lanes) {
      shapes.push(...drawLane(visible, device));
      const y = grid.getLaneY(device);
      labelPlacer.addObstacle([[0, y], [grid.width, y]]);
    }
    for (const span of visible.partitions) {
      const extent = grid.getExtent(span);
      for (const device of grid.lanes) {
        const group = findGroup(span.partition.groups, device);
        if (group >= 0) shapes.push(drawGroupBand(group, extent, grid.getLaneY(device), grid.laneSpacing));
      }
      for (const [start, end] of listPartitionLines(grid, span)) {
        shapes.push(drawPartitionBorder(start, end));
        labelPlacer.addObstacle([start, end]);
      }
    }
    for (const [column, arrows] of this.fannedArrows) shapes.push(...drawFans(visible, column, arrows));
    if (grid.axis instanceof ScrollingAxis && grid.axis.isDense && this.fannedArrows.size === 0) {
      shapes.push(...drawDensities(grid, grid.axis));
    }
  }

  private drawContent(visible: VisibleEvents): void {
    const { grid, shapes, labelPlacer } = this;
    const { arrows, eventPoints, bars, snapshotCuts } = this.content;
    for (const points of snapshotCuts.values()) shapes.push(...drawSnapshotCut(grid, points, labelPlacer));
    for (const bar of bars) {
      shapes.push(drawBar(bar));
      labelPlacer.occupyBox(bar.box);
    }
    shapes.push(...new ArrowPainter(visible, labelPlacer, arrows).drawAll());
    for (const cluster of clusterEvents(eventPoints)) shapes.push(...drawCluster(visible, cluster, labelPlacer));
  }

  /**
   * Return the rows of the events that a click can mean. These are the events, the operation or the nearer end of the
   * arrow under the pointer. If the click hits none of them, they are the nearest events.
   */
  findRowsAt(point: Point): number[] {
    const { arrows, eventPoints, bars } = this.content;
    const cluster = minBy(clusterEvents(eventPoints), (candidate) => measureDistance(candidate.point, point));
    if (cluster && measureDistance(cluster.point, point) <= CLICK_TOLERANCE) return cluster.rows;
    const bar = bars.find(({ box }) => containsPoint(box, point));
    if (bar) return bar.rows;
    const arrow = minBy(arrows, (candidate) => measureDistanceToArrow(point, candidate));
    if (arrow && measureDistanceToArrow(point, arrow) <= CLICK_TOLERANCE) return [findRowOfNearerEnd(arrow, point)];
    return cluster?.rows ?? [];
  }
}

/** Return the distance from a point to an arrow. An arc is approximated by two segments. */
function measureDistanceToArrow(point: Point, arrow: PlacedArrow): number {
  const midpoint = getMidpoint(arrow);
  const distanceToFirstHalf = measureDistanceToSegment(point, [arrow.tail, midpoint]);
  const distanceToSecondHalf = measureDistanceToSegment(point, [midpoint, arrow.tip]);
  return Math.min(distanceToFirstHalf, distanceToSecondHalf);
}

/**
 * Return the row of the event at the end of an arrow that is nearer to a point. An arrow in transit has only a start.
 */
function findRowOfNearerEnd({ arrow, fate, tail, tip }: PlacedArrow, point: Point): number {
  if (fate === "flying" || arrow.end === null) return arrow.start;
  return measureDistance(point, tip) < measureDistance(point, tail) ? arrow.end : arrow.start;
}
