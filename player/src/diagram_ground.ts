/** Ground of the space-time diagram. The twin of `emulators/visualization/diagram/background.py`, which explains it. */

import type { Span, Story } from "./description";
import { type Grid, OTHERS, TOP } from "./diagram_grid";
import { LINE } from "./diagram_labels";
import { type Shape, textWidth } from "./drawing";

export function inkOf(device: number | null): string {
  return device === null || device < 0 ? "muted" : `device ${device}`;
}

export function stretch(grid: Grid, span: Span): [number, number] {
  const [end, left] = [grid.endOf(span), Math.max(grid.left, grid.x(span.start))];
  const right = end < grid.count ? grid.x(end) : ["ended", "crashed", "partition"].includes(span.kind) ? grid.width : grid.x(end - 1) + 2;
  return [left, Math.max(left, Math.min(grid.width, right))];
}

export function* times(grid: Grid, story: Story): Generator<Shape> {
  const every = grid.column >= 0.5 || grid.isFitted ? 1 : Math.ceil(7 / grid.column);
  const ticks = grid.rows.filter((_, place) => place % every === 0)
    .filter((row, place, rows) => !place || story.times[row] !== story.times[rows[place - 1]!])
    .map((row) => [Math.max(grid.left, grid.x(row) - grid.column / 2), story.times[row]!] as const);
  const [lastX, last] = ticks.at(-1) ?? [0, ""], reserved = Math.min(lastX + 0.25, grid.width - textWidth(last) - 0.2);
  let free = 0;
  for (const [place, [x, whole]] of ticks.entries()) {
    const after = ticks[place + 1]?.[0] ?? grid.width;
    const isTight = x + textWidth(whole) + 0.5 > after;
    if (isTight && x === grid.left && !grid.isFitted && ticks[1]) continue;
    const text = isTight && free ? whole.replace("round ", "") : whole;
    let start = Math.min(x + 0.25, grid.width - textWidth(text) - 0.2);
    if (!free && isTight) start = Math.max(0.2, Math.min(start, after - textWidth(text) - 0.5));
    const isWritten = after === grid.width || (free <= start && start <= reserved - textWidth(text) - 0.4);
    if (isWritten) {
      free = start + textWidth(text) + 0.6;
      yield { kind: "text", at: [start, TOP / 2], ink: "muted", text };
    }
    if (x > grid.left && (isWritten || whole.startsWith("round")))
      yield { kind: "line", at: [x, isWritten && start > x ? 0.3 : TOP, x, grid.bottom], ink: "lane", width: 0.07, dash: "dashed" };
  }
}

export function* lanes(grid: Grid, spans: Span[], selected: number): Generator<Shape> {
  const height = Math.min(1.2, grid.lane / 2);
  for (const device of grid.lanes) {
    const [y, ink] = [grid.y(device)!, device === selected && device !== OTHERS ? inkOf(device) : "lane"];
    let { left } = grid;
    for (const span of spans.filter((span) => span.device === device)) {
      const [begin, end] = stretch(grid, span);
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
  const [left, right] = stretch(grid, span), pen = { kind: "line", ink: "bad", width: 0.13, dash: "dashed" } as const;
  for (const y of grid.borders(span.partition)) yield { ...pen, at: [left, y, right, y] };
  for (const ends of left > grid.left ? span.partition.cuts : [])
    if (ends.every((end) => grid.lanes.includes(end))) yield { ...pen, at: ends.flatMap((end) => [left, grid.y(end)!]) };
}

export function densities(grid: Grid, story: Story): Shape[] {
  const size = Math.ceil(0.25 / grid.column);
  const parts: [x: number, counts: number[]][] = [];
  for (let edge = Math.floor(grid.rows[0]! / size) * size; edge <= grid.rows.at(-1)!; edge += size) {
    const counts = grid.lanes.map(() => 0);
    for (const { device } of story.rows.slice(edge, Math.min(grid.count, edge + size)))
      if (device !== null) counts[(grid.lanes.indexOf(device) + counts.length) % counts.length]!++;
    parts.push([Math.max(grid.left, grid.x(edge + (size - 1) / 2)), counts]);
  }
  const most = Math.max(1, ...parts.flatMap(([, counts]) => counts));
  return grid.lanes.map((device, place) => {
    const side = (sign: number) => parts.map(([x, counts]) => [x, grid.y(device)! + sign * 0.36 * grid.lane * counts[place]! / most]);
    return { kind: "polygon", at: [...side(-1), ...side(1).reverse()].flat(), fill: inkOf(device) };
  });
}

export function* margins(grid: Grid, selected: number): Generator<Shape> {
  for (let place = 0; place < grid.lanes.length; place += Math.ceil(1 / grid.lane)) {
    const device = grid.lanes[place]!, y = grid.y(device)!;
    if (device === selected && device !== OTHERS) yield { kind: "box", at: [0.2, y - 0.75, grid.left - 0.6, 1.5, 0.3], ink: "text" };
    yield { kind: "text", at: [grid.left - 0.7, y], ink: inkOf(device), text: grid.names[place], bold: device !== OTHERS, anchor: "end",
      size: grid.nameSize };
  }
  const top = grid.bottom + 0.25;
  if (grid.strip.length) yield { kind: "box", at: [0.4, top, grid.width - 0.8, LINE * grid.strip.length + 0.4, 0.35], fill: "line", opacity: 0.55 };
  for (const [number, text] of grid.strip.entries()) yield { kind: "text", at: [1, top + 0.2 + LINE * (number + 0.5)], ink: "text", text };
}
