/** Arrows of the space-time diagram. The twin of `emulators/visualization/diagram/arrows.py`, which explains them. */

import type { Arrow } from "./description";
import { type Box, boxAround, distance, type Labels, type Point, towards } from "./diagram_labels";
import { inkOf, type VisibleEvents } from "./diagram_visible";
import type { Shape } from "./drawing";
import { areApart } from "./partitions";

export const ORDINARY = 0, GUILTY = 1, CURRENT = 2, DECISIVE = 3;
const WIDTHS = [0.1, 0.17, 0.26, 0.3];
const OPACITIES = [0.75, 0.58, 0.45, 0.35];
const IN_TRANSIT_OPACITY = 0.45;
const CONCURRENT_OPACITY = 0.13;
const MAX_OVERDUE = 24;
export const MANY_ARROWS = 50;
const MAX_WITH_HEADS = 110;
const HAIRLINE = 0.05;
const ROOT = 3.5;
const ARC = 0.5;
const CROSS = 0.28;

export interface Line {
  arrow: Arrow; fate: string; tail: Point; tip: Point; rise: number; relation: string; weight: number; opacity: number;
  hasTail: boolean; hasTip: boolean;
}

export function middleOf({ tail, tip, rise }: Line): Point {
  return [(tail[0] + tip[0]) / 2, (tail[1] + tip[1]) / 2 - rise];
}

export function linesOf(visible: VisibleEvents): Line[] {
  const { history, grid } = visible;
  const { axis } = grid;
  const arrows = new Set(visible.rows.flatMap((row) => history.arrowOf(row, axis.count) ?? []));
  if (visible.rows.length && !grid.isFitted && !axis.isDense) {
    const overdue = history.arrowsInTransit(axis.count).filter(({ start }) => grid.x(start) < axis.left);
    for (const arrow of overdue.slice(0, MAX_OVERDUE)) arrows.add(arrow);
  }
  const weights = weightsOf(visible);
  const sorted = [...arrows].sort((a, b) => a.start - b.start);
  return sorted.flatMap((arrow) => lineOf(visible, arrow, weights.get(arrow.message) ?? ORDINARY) ?? []);
}

function weightsOf({ focus, choices, step, grid, history }: VisibleEvents): Map<number, number> {
  let atHand = step.batch?.length ? step.batch : [step.event];
  if (choices.together && step.broadcast) atHand = step.broadcast.rows;
  const kinds: [number, number[]][] = [[GUILTY, focus.guilty], [CURRENT, grid.isFitted ? [] : atHand], [DECISIVE, [focus.decisive]]];
  const weights = new Map<number, number>();
  for (const [weight, rows] of kinds) {
    for (const row of rows) if (row >= 0 && row < grid.axis.count) weights.set(history.event(row).message, weight);
  }
  return weights;
}

function lineOf(visible: VisibleEvents, arrow: Arrow, weight: number): Line | null {
  const { grid } = visible;
  const isLevel = grid.y(arrow.source) === grid.y(arrow.destination);
  if (isLevel && arrow.source !== arrow.destination && weight === ORDINARY) return null;
  const end = arrow.end !== null && arrow.end < grid.axis.count ? arrow.end : null;
  let fate: string = end === null && arrow.fate !== "nobody" ? "flying" : arrow.fate;
  if (isLevel && fate === "flying" && weight === ORDINARY && isInBroadcast(visible, arrow)) return null;
  const ends = endsOf(visible, arrow, fate, end ?? arrow.start);
  if (!ends) return null;
  const [tail, tip] = ends;
  if (tip[0] <= grid.left || tail[0] >= grid.width) return null;
  if (fate === "received" && grid.isFitted && grid.y(arrow.destination) === null) fate = "flying";

  const relation = relationOf(visible, arrow, fate);
  const opacity = opacityOf(visible, end ?? arrow.start, fate, relation, weight);
  const rise = isLevel && fate === "received" ? Math.min(weight === ORDINARY ? ARC : 2 * ARC, 0.3 * grid.spacing) : 0;
  const hasTail = tail[0] >= grid.left;
  const hasTip = tip[0] <= grid.width;
  return {
    arrow, fate, rise, relation, weight, opacity, hasTail, hasTip,
    tail: hasTail ? tail : pointAt(tail, tip, grid.left),
    tip: hasTip ? tip : pointAt(tail, tip, grid.width),
  };
}

function isInBroadcast({ grid: { axis }, history }: VisibleEvents, arrow: Arrow): boolean {
  if (arrow.group !== arrow.start) return true;
  const following = arrow.start + 1 < axis.count ? history.arrowOf(arrow.start + 1, axis.count) : undefined;
  return following !== arrow && following?.group === arrow.group;
}

function endsOf(visible: VisibleEvents, arrow: Arrow, fate: string, end: number): [tail: Point, tip: Point] | null {
  const { grid } = visible;
  const tail = visible.spot(arrow.start, arrow.source, arrow.destination);
  const goal = visible.spot(end, arrow.destination, arrow.source);
  const short = Math.min(1.1, 0.3 * grid.spacing);
  if (fate === "received" && goal) return [tail ?? [goal[0] - 1.5, goal[1] - 1.5 * short], goal];
  if (!tail) return null;
  const [tailX, tailY] = tail;
  const stubX = Math.max(tailX, grid.left) + Math.min(2, 0.5 * grid.axis.column);
  if (!goal) return [tail, [stubX, tailY + short]];
  const [goalX, goalY] = goal;
  if (grid.y(arrow.source) === grid.y(arrow.destination)) return [tail, [fate === "lost" ? goalX : stubX, tailY - 0.6 * short]];
  const y = goalY - Math.sign(goalY - tailY) * Math.min(short, Math.abs(goalY - tailY) / 2);
  if (fate === "lost") return [tail, stopAtPartition(visible, arrow, tail, goal) ?? [goalX, y]];
  const nextX = grid.axis.x(visible.column(arrow.start) + 1);
  const x = tailX + (nextX - tailX) * (y - tailY) / (goalY - tailY);
  return [tail, [tailX >= grid.left ? x : Math.max(x, stubX), y]];
}

function stopAtPartition({ grid, partitions }: VisibleEvents, arrow: Arrow, [tailX, tailY]: Point, [goalX, goalY]: Point): Point | null {
  const row = arrow.end ?? 0;
  const span = partitions.find((span) =>
    span.start <= row && row < grid.axis.endOf(span) && areApart(span.partition.groups, arrow.source, arrow.destination));
  if (!span) return null;
  const borders = grid.borders(span.partition).filter((y) => Math.min(tailY, goalY) < y && y < Math.max(tailY, goalY));
  if (!borders.length) return null;
  const healed = grid.axis.endOf(span);
  const x = healed < grid.axis.count ? Math.min(goalX, Math.max(tailX + 0.1, grid.x(healed) - CROSS)) : goalX;
  return [x, borders.sort((a, b) => Math.abs(a - tailY) - Math.abs(b - tailY))[0]!];
}

function relationOf(visible: VisibleEvents, arrow: Arrow, fate: string): string {
  if (!visible.choices.relation) return "";
  if (["selected", "future"].includes(visible.relation(arrow.origin))) return "future";
  const isCause = fate === "received" && ["selected", "past"].includes(visible.relation(arrow.end ?? 0));
  return isCause ? "past" : "concurrent";
}

function opacityOf(visible: VisibleEvents, lastRow: number, fate: string, relation: string, weight: number): number {
  if (relation === "concurrent") return CONCURRENT_OPACITY;
  if (relation || weight !== ORDINARY) return 1;
  if (visible.grid.isFitted) return OPACITIES[0]!;
  if (fate === "flying") return IN_TRANSIT_OPACITY;
  const age = Math.max(0, visible.newestColumn - visible.column(lastRow));
  return OPACITIES[Math.min(age, OPACITIES.length - 1)]!;
}

const isRelated = ({ relation }: Line) => relation === "past" || relation === "future";

export function drawArrows(visible: VisibleEvents, lines: Line[], labels: Labels): Shape[] {
  const distinct = new Map(lines.map((line) => [[line.tail, line.tip, line.fate, line.relation, line.weight].join(), line]));
  const isCrowded = distinct.size > MANY_ARROWS && !visible.grid.isFitted;
  const received: Line[] = [];
  const shapes: Shape[] = [];
  for (const line of [...distinct.values()].sort((a, b) => a.weight - b.weight)) {
    const isHairline = isCrowded && line.weight === ORDINARY && !isRelated(line);
    if (isHairline && line.fate === "received") received.push(line);
    else shapes.push(...drawArrow(visible, line, labels, isHairline));
  }

  const hasHeads = distinct.size <= MAX_WITH_HEADS;
  const mesh = received.sort((a, b) => a.arrow.end! - b.arrow.end!).flatMap((line): Shape[] => {
    if (hasHeads || line.rise) return drawArrow(visible, line, labels, true);
    const { tail, tip, opacity } = line;
    labels.obstacles.push({ tail, tip, cost: opacity / 2 });
    return [{ kind: "line", at: [...tail, ...tip], ink: inkOf(line.arrow.source), width: HAIRLINE, opacity }];
  });
  return [...mesh, ...shapes];
}

function drawArrow(visible: VisibleEvents, line: Line, labels: Labels, isHairline: boolean): Shape[] {
  const { tail, tip, weight } = line;
  const isFlying = line.fate === "flying";
  const isUndelivered = line.fate === "lost" || line.fate === "nobody";
  const ink = isUndelivered || weight === DECISIVE ? "bad" : inkOf(line.arrow.source);
  const width = isHairline ? HAIRLINE : WIDTHS[Math.max(weight, isRelated(line) ? GUILTY : ORDINARY)]!;
  const opacity = isHairline && isFlying ? Math.min(line.opacity, OPACITIES.at(-1)!) : line.opacity;
  const middle = middleOf(line);
  const control: Point = line.rise ? [middle[0], middle[1] - line.rise] : tail;

  let end = tip;
  let heads: Shape[] = [];
  if (line.hasTip && isUndelivered) {
    heads = cross(tip, CROSS, ink, opacity);
    labels.taken.push(boxAround(tip, 2 * CROSS, 2 * CROSS));
  } else if (line.hasTip) {
    const gap = isFlying ? 0 : visible.radius;
    const point = towards(tip, control, weight === DECISIVE ? gap + 0.3 : gap);
    end = towards(point, control, 1.4 * visible.radius + 1.8 * width);
    const corners = head(point, end);
    const look = isFlying ? { ink, fill: "surface", width: Math.min(width, WIDTHS[ORDINARY]!) } : { fill: ink };
    heads = [{ kind: "polygon", at: corners, opacity, ...look }];
    labels.taken.push(boxOf(corners));
  }

  const cost = weight === ORDINARY ? opacity : 3;
  if (line.rise) {
    labels.obstacles.push({ tail, tip: middle, cost: cost / 2 }, { tail: middle, tip, cost: cost / 2 });
    return [{ kind: "curve", at: [...tail, ...control, ...end], ink, width, opacity }, ...heads];
  }
  labels.obstacles.push({ tail, tip, cost });
  if (line.hasTail && !isHairline && line.relation !== "concurrent") {
    labels.obstacles.push({ tail, tip: towards(tail, tip, Math.min(ROOT, distance(tail, tip))), cost: 1 });
  }
  if (end[0] <= tail[0]) return heads;
  return [{ kind: "line", at: [...tail, ...end], ink, width, opacity, dash: isFlying && !isHairline ? "dashed" : "" }, ...heads];
}

function head([x, y]: Point, [baseX, baseY]: Point): number[] {
  const acrossX = 0.4 * (y - baseY);
  const acrossY = 0.4 * (baseX - x);
  return [x, y, baseX + acrossX, baseY + acrossY, baseX - acrossX, baseY - acrossY];
}

function boxOf(corners: number[]): Box {
  const xs = corners.filter((_, index) => index % 2 === 0);
  const ys = corners.filter((_, index) => index % 2 === 1);
  return [Math.min(...xs), Math.min(...ys), Math.max(...xs) - Math.min(...xs), Math.max(...ys) - Math.min(...ys)];
}

export function cross([x, y]: Point, size: number, ink: string, opacity = 1): Shape[] {
  return [size, -size].map((rise) => ({ kind: "line", at: [x - size, y - rise, x + size, y + rise], ink, width: 0.17, opacity }));
}

export function pointAt([leftX, leftY]: Point, [rightX, rightY]: Point, x: number): Point {
  return [x, leftY + (rightY - leftY) * (x - leftX) / (rightX - leftX)];
}
