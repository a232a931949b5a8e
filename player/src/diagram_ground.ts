/** Background of the space-time diagram. The twin of `emulators/visualization/diagram/background.py`, which explains it. */

import type { Span } from "./description";
import type { ScrollingAxis } from "./diagram_axis";
import { type Grid, OTHERS, TOP } from "./diagram_grid";
import { LINE } from "./diagram_labels";
import { inkOf, type VisibleEvents } from "./diagram_visible";
import { type Shape, textWidth } from "./drawing";

const BUCKET = 0.25;
const HEADING_GAP = 0.5;
const ROUND = /^round [0-9]+$/;
const DOTS = 1.05;

interface Heading { left: number; right: number; column: number; text: string }

export function* highlight(visible: VisibleEvents): Generator<Shape> {
  const { grid, history, current } = visible;
  if (!grid.axis.has(current)) return;
  const isPoint = (row: number) => history.event(row).device !== null && history.event(row).kind !== "lose";
  const rows = grid.isFitted ? [] : visible.rows.filter((row) => isPoint(row) && visible.column(row) === visible.column(current));
  const xs = [current, ...rows].map((row) => grid.x(row));
  const margin = Math.max(0.2, Math.min(1.8, 0.2 * grid.axis.column));
  const left = Math.max(grid.left, Math.min(...xs) - margin);
  const right = Math.min(grid.width, Math.max(...xs) + margin);
  yield { kind: "box", at: [left, TOP, right - left, grid.bottom - TOP, 0.45], fill: "lit" };
}

export function* headings(visible: VisibleEvents): Generator<Shape> {
  const { grid, history } = visible;
  if (grid.strip.length && grid.stripBox[1] < TOP) return;
  const every = grid.isFitted ? 1 : Math.ceil(2 / grid.axis.column);
  const columns = grid.axis.columns.filter((_, index) => index % every === 0);
  const current = grid.axis.has(visible.current) ? visible.column(visible.current) : null;
  if (current !== null) columns.unshift(current);
  const written = new Map<string, Heading>();
  for (const column of columns) {
    const text = timeOf(visible, column);
    const isCurrent = column === current;
    let x = grid.axis.x(column);
    if (grid.isFitted) x = Math.min(...history.columns[column]!.filter((row) => grid.axis.has(row)).map((row) => grid.x(row)));
    const half = textWidth(text, isCurrent) / 2;
    if (written.has(text) || (x < grid.left && !isCurrent) || 2 * half > grid.width) continue;
    x = Math.max(half + 0.1, Math.min(x, grid.width - half - 0.1));
    const isFree = [...written.values()].every(({ left, right }) => x + half + HEADING_GAP < left || right + HEADING_GAP < x - half);
    if (!isFree) continue;
    written.set(text, { left: x - half, right: x + half, column, text });
    yield { kind: "text", at: [x, TOP / 2], ink: isCurrent ? "text" : "muted", text, bold: isCurrent, anchor: "middle" };
  }
  yield* skippedRounds([...written.values()]);
}

function timeOf({ history, grid }: VisibleEvents, column: number): string {
  const rows = history.columns[column]!;
  const first = rows.find((row) => history.position(row) >= 0 && row < grid.axis.count) ?? rows[0]!;
  return history.story.times[first]!;
}

function* skippedRounds(written: Heading[]): Generator<Shape> {
  const rounds = written.filter(({ text }) => ROUND.test(text)).sort((a, b) => a.left - b.left);
  for (const [index, after] of rounds.slice(1).entries()) {
    const before = rounds[index]!;
    const elapsed = Number(after.text.split(" ")[1]) - Number(before.text.split(" ")[1]);
    if (elapsed > after.column - before.column && after.left - before.right > DOTS) {
      yield { kind: "text", at: [(before.right + after.left) / 2, TOP / 2], ink: "muted", text: "…", anchor: "middle" };
    }
  }
}

export function* lanes({ grid, spans, choices }: VisibleEvents): Generator<Shape> {
  const height = Math.min(0.9, grid.spacing / 2);
  for (const device of grid.lanes) {
    const y = grid.y(device)!;
    const ink = device === choices.device && device !== OTHERS ? inkOf(device) : "lane";
    let { left } = grid;
    for (const span of spans.filter((span) => span.device === device)) {
      const [begin, end] = grid.extent(span);
      if (span.kind === "inside") {
        yield { kind: "box", at: [begin, y - height / 2, Math.max(0.1, end - begin), height, 0.35], fill: "inside", opacity: 0.45 };
      } else if (span.kind === "crashed" || span.kind === "ended") {
        yield { kind: "line", at: [left, y, Math.max(left, begin), y], ink, width: 0.12 };
        yield { kind: "line", at: [begin, y, end, y], ink: span.kind === "crashed" ? "bad" : ink, width: 0.12, dash: "dotted" };
        left = Math.max(left, end);
      }
    }
    if (left < grid.width) yield { kind: "line", at: [left, y, grid.width, y], ink, width: device === OTHERS ? 0.45 : 0.12 };
  }
}

export function* partition(grid: Grid, span: Span): Generator<Shape> {
  const [left, right] = grid.extent(span);
  const pen = { kind: "line", ink: "bad", width: 0.13, dash: "dashed" } as const;
  for (const y of grid.borders(span.partition)) yield { ...pen, at: [left, y, right, y] };
  for (const ends of span.partition.cuts) {
    if (left > grid.left && ends.every((end) => grid.lanes.includes(end))) yield { ...pen, at: ends.flatMap((end) => [left, grid.y(end)!]) };
  }
}

export function densities({ grid, history }: VisibleEvents, axis: ScrollingAxis): Shape[] {
  const size = Math.ceil(BUCKET / axis.column);
  const end = axis.columns.at(-1)! + 1;
  const parts: [x: number, counts: number[]][] = [];
  for (let start = Math.floor(axis.columns[0]! / size) * size; start < end; start += size) {
    const stop = Math.min(end, start + size);
    const last = stop < axis.total ? history.firstRows[stop]! : axis.count;
    const counts = grid.lanes.map(() => 0);
    for (const { device } of history.story.rows.slice(history.firstRows[start], last)) {
      const lane = device === null ? -1 : grid.lanes.indexOf(grid.lanes.includes(device) ? device : OTHERS);
      if (lane >= 0) counts[lane]!++;
    }
    for (const position of size === 1 ? [start, stop - 0.4] : [(start + stop) / 2]) {
      parts.push([Math.max(grid.left, Math.min(grid.width, axis.x(position))), counts]);
    }
  }
  const highest = Math.max(1, ...parts.flatMap(([, counts]) => counts));
  const reach = Math.min(1.2, 0.36 * grid.spacing);
  return grid.lanes.map((device, lane) => {
    const side = (sign: number) => parts.map(([x, counts]) => [x, grid.y(device)! + sign * reach * counts[lane]! / highest]);
    return { kind: "polygon", at: [...side(-1), ...side(1).reverse()].flat(), fill: inkOf(device), opacity: 0.4 };
  });
}

export function* names(grid: Grid, selected: number): Generator<Shape> {
  for (let index = 0; index < grid.names.length; index += Math.ceil(LINE / grid.spacing)) {
    const device = grid.lanes[index]!;
    const y = grid.y(device)!;
    if (device === selected && device !== OTHERS) yield { kind: "box", at: [0.2, y - 0.75, grid.left - 0.6, 1.5, 0.3], ink: "text" };
    yield {
      kind: "text", at: [grid.left - 0.7, y], ink: inkOf(device), text: grid.names[index], bold: device !== OTHERS, anchor: "end",
      size: grid.nameSize,
    };
  }
}

export function* strip({ strip: lines, stripBox }: Grid): Generator<Shape> {
  const [x, y] = stripBox;
  if (lines.length) yield { kind: "box", at: [...stripBox, 0.35], fill: "line", opacity: 0.55 };
  for (const [number, text] of lines.entries()) yield { kind: "text", at: [x + 0.6, y + 0.2 + LINE * (number + 0.5)], ink: "text", text };
}
