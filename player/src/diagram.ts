/** The space-time diagram as shapes. The twin of `emulators/visualization/diagram/layout.py`, which explains it. */

import type { Arrow, Focus, Span, Step, Story } from "./description";
import { answerOf, type Grid, operationText, TOP } from "./diagram_grid";
import { densities, inkOf, lanes, margins, partition, stretch, times } from "./diagram_ground";
import { along, around, type Box, Labels, onLine, type Point } from "./diagram_labels";
import { type Shape, textWidth } from "./drawing";
import { areApart, sideOf } from "./partitions";

const LEAST_LABELLED = 0.85;
const UNMARKED = ["lose", "round", "swap", "partition", "heal", "invoke", "respond", "idle", "live"];
const OF_DEVICE = ["request", "timeout", "restart", "pause", "resume"];
/** The labels of `emulators/events/wording.py`, as `test_wording.py` checks; a request has its own text. */
const DEEDS: Record<string, string> = { timeout: "time out", corrupt: "change",
  ...Object.fromEntries(["crash", "restart", "pause", "resume", "heal", "lose", "delay", "duplicate"].map((kind) => [kind, kind])) };
const WRONG = { ink: "on_color", fill: "bad", outline: "bad", bold: true };
const EARLIER = "sent earlier";
const NO_FOCUS: Focus = { rows: [], lanes: [], guilty: [], decisive: -1, folded: "", notes: [] };

export interface Choices { device: number; together: boolean; relation: ((row: number) => string) | null }
interface Line { arrow: Arrow; fate: string; tail: Point; tip: Point; rise: number; relation: string; weight: number }

export class Diagram {
  readonly shapes: Shape[] = [];
  readonly spots = new Map<number, Point>();
  private readonly bars = new Map<number, Box>();
  private readonly said = new Set<string>();
  private readonly labels: Labels;
  private readonly focus: Focus;
  private readonly radius: number;
  private readonly half: number;
  private readonly operations: Span[];

  constructor(private readonly story: Story, private readonly step: Step, readonly grid: Grid, private readonly choices: Choices) {
    const focus = this.focus = step.failure?.focus ?? NO_FOCUS;
    this.labels = new Labels([grid.left, TOP, grid.width - grid.left - 0.2, grid.bottom - TOP]);
    this.radius = Math.max(0.11, Math.min(0.3, 0.3 * grid.column, 0.2 * grid.lane));
    this.half = Math.min(1.1, Math.max(0.62, 0.27 * grid.lane));
    const spans = story.spans.filter((span) => grid.shows(span));
    const arrows = story.arrows.filter(({ start, end }) =>
      start <= grid.rows.at(-1)! && (end !== null && end < step.rows ? end : start) >= grid.rows[0]! - 2);
    const isDense = (grid.column < 0.125 || arrows.length > 1200) && grid.rows.length > 0 && !grid.isFitted;
    this.operations = spans.filter((span) => span.kind === "operation" && !isDense);
    for (const y of grid.lanes.map((device) => grid.y(device)!)) this.labels.obstacles.push([0, y, grid.width, y, 1.2]);
    const [lit, width] = [grid.isFitted ? focus.decisive : step.event, Math.max(0.4, grid.column)];
    if (grid.has(lit) && grid.x(lit) > grid.left) this.add("box", [grid.x(lit) - width / 2, TOP, width, grid.bottom - TOP, 0.35], "", "lit");
    const partitions = story.partitions.filter((span) => grid.shows(span));
    this.shapes.push(...times(grid, story), ...lanes(grid, spans, choices.device), ...partitions.flatMap((span) => [...partition(grid, span)]),
      ...isDense ? densities(grid, story) : []);
    const lines = isDense ? [] : this.lines(arrows);
    for (const line of [...lines].sort((a, b) => a.weight - b.weight)) this.arrow(line);
    for (const span of this.operations) this.bar(span);
    for (const row of isDense ? [focus.decisive] : grid.rows) this.event(row);
    this.notes();
    this.namePartitions(partitions);
    if (!isDense) this.deeds();
    this.messageLabels(lines.filter((line) => line.weight));
    if (!isDense) {
      this.cuts();
      this.captions(spans);
    }
    if (grid.column >= LEAST_LABELLED || grid.isFitted) this.messageLabels(lines.filter((line) => !line.weight));
    this.sentEarlier(lines);
    this.shapes.push(...this.labels.shapes, ...margins(grid, choices.device));
  }

  private add(kind: Shape["kind"], at: number[], ink: string, fill = "", more: Partial<Shape> = {}): void {
    this.shapes.push({ kind, at, ink, fill, ...more });
  }

  private spot(row: number, device: number | null, other: number | null): Point | null {
    const { grid } = this, y = grid.y(device);
    if (y === null || !this.step.devices[device!]) return null;
    const isWithin = this.operations.some((span) => span.device === device && span.start < row && row < grid.endOf(span));
    return [grid.x(row), !isWithin ? y : (grid.y(other) ?? 0) > y ? y + this.half : y - this.half];
  }

  // -- messages

  private lines(arrows: Arrow[]): Line[] {
    const { grid, step, focus } = this;
    const atHand = this.choices.together && step.broadcast ? step.broadcast.rows : step.batch?.length ? step.batch : [step.event];
    const weights = new Map([focus.guilty, grid.isFitted ? [] : atHand, [focus.decisive]].flatMap((rows, place) =>
      rows.filter((row) => row >= 0 && row < grid.count).map((row) => [this.story.rows[row]!.message, place + 1])));
    return arrows.filter(({ start, end }) => !grid.isFitted || grid.has(start) || grid.has(end))
      .flatMap((arrow) => this.line(arrow, weights.get(arrow.message) ?? 0) ?? []);
  }

  private line(arrow: Arrow, weight: number): Line | null {
    const { grid } = this, { source, destination, start } = arrow, { relation } = this.choices;
    const end = arrow.end !== null && arrow.end < grid.count ? arrow.end : null;
    let fate = end === null && arrow.fate !== "nobody" ? "flying" : arrow.fate;
    const goal = this.spot(end ?? start, destination, source);
    const [short, isLevel] = [Math.min(1.2, 0.3 * grid.lane), grid.y(source) === grid.y(destination)];
    let tail: Point | null = this.spot(start, source, destination) ?? (goal && fate === "received" ? [goal[0] - 1, goal[1] - 1.5 * short] : null);
    if (!tail || (isLevel && source !== destination && !weight)) return null;
    const [stub, y] = [tail[0] + 1.6 * Math.min(grid.column, 1.25), tail[1]];
    let tip: Point = !goal ? [stub, y + short] : fate === "received" ? goal : isLevel ? [end === null ? stub : goal[0], y - short] :
      fate === "lost" ? [goal[0], this.lostAt(arrow, y, goal[1])] : [stub, goal[1] - short * Math.sign(goal[1] - y)];
    if (!goal && fate === "received") fate = "flying";
    if (tip[0] <= grid.left || tail[0] >= grid.width) return null;
    const rise = y === tip[1] ? short : 0;
    tail = [Math.max(tail[0], grid.left), y];
    if (tip[0] > grid.width + 1) tip = at(tail, tip, grid.width + 1);
    return { arrow, fate, tail, tip, rise, weight, relation: !relation ? "" : ["selected", "future"].includes(relation(start)) ? "future" :
      fate === "received" && ["selected", "past"].includes(relation(end!)) ? "past" : "concurrent" };
  }

  private lostAt({ source, destination, end }: Arrow, start: number, goal: number): number {
    const { grid } = this, row = end ?? 0;
    const span = this.story.partitions.filter((span) => span.start <= row && row < grid.endOf(span) &&
      [source, destination].every((device) => sideOf(span.partition.groups, device) >= 0)).at(-1);
    const borders = span && areApart(span.partition.groups, source, destination) ? grid.borders(span.partition) : [];
    const between = borders.filter((y) => Math.min(start, goal) < y && y < Math.max(start, goal));
    return between.sort((a, b) => Math.abs(a - start) - Math.abs(b - start))[0] ?? start + 0.72 * (goal - start);
  }

  private arrow({ arrow, fate, tail, tip, rise, relation, weight }: Line): void {
    const [isWrong, isFaint] = [fate === "lost" || fate === "nobody", relation === "concurrent"];
    const ink = isWrong || weight === 3 ? "bad" : inkOf(arrow.source);
    const opacity = isFaint ? 0.15 : weight || relation || this.grid.isFitted ? 1 : 0.6;
    const width = [0.11, 0.17, 0.24, 0.3][weight || Number(!!relation && !isFaint)]!;
    const top: Point = [(tail[0] + tip[0]) / 2, (tail[1] + tip[1]) / 2 - rise];
    const before: Point = rise ? [top[0], top[1] - rise] : tail;
    const [size, head] = [2 * this.radius + 1.5 * width, towards(tip, before, this.radius + (weight === 3 ? 0.3 : 0))];
    const end = fate === "received" ? towards(head, before, 0.8 * size) : tip;
    this.add(rise ? "curve" : "line", [...tail, ...rise ? before : [], ...end], ink, "", { width, opacity, dash: fate === "flying" ? "dashed" : "" });
    if (isWrong) this.cross(tip, 0.3, ink, opacity);
    else if (fate === "flying") this.add("disc", [...tip, 0.35 * size], ink, "surface", { opacity });
    else {
      const [baseX, baseY] = towards(head, before, size);
      const [x, y] = [0.42 * (head[1] - baseY), 0.42 * (baseX - head[0])];
      this.add("polygon", [...head, baseX + x, baseY + y, baseX - x, baseY - y], "", ink, { opacity });
    }
    if (isFaint) return;
    this.labels.obstacles.push([...tail, ...rise ? top : tip, 1 + weight, ownerOf(arrow, weight)], [...tip, ...tip, 2 + 2 * weight]);
    if (rise) this.labels.obstacles.push([...top, ...tip, 1 + weight, ownerOf(arrow, weight)]);
  }

  private sentEarlier(lines: Line[]): void {
    const { left } = this.grid;
    let isSaid = false;
    for (const [y, sender] of new Map(lines.filter(({ tail }) => tail[0] <= left).map(({ tail, arrow }) => [tail[1], arrow.source]))) {
      for (const x of [left - 0.3, left]) this.add("line", [x, y - 0.35, x - 0.25, y, x, y + 0.35], inkOf(sender), "", { width: 0.12 });
      isSaid ||= !!this.labels.add(EARLIER, { ink: "muted" }, around([left + textWidth(EARLIER) / 2 + 0.3, y, 0, 0], 0.2), 0.85);
    }
  }

  private messageLabels(all: Line[]): void {
    const { isFitted } = this.grid;
    const own = ({ arrow }: Line) => Number([arrow.source, arrow.destination].includes(this.choices.device));
    const lines = all.filter((line) => line.relation !== "concurrent").sort((a, b) => b.weight - a.weight || own(b) - own(a) ||
      Math.sign(a.rise) - Math.sign(b.rise) || b.tip[0] - a.tip[0]);
    for (const { arrow, fate, weight, tail, tip, rise } of isFitted ? lines : lines.slice(0, 6)) {
      const sent = this.story.rows[arrow.start]!.text, got = fate === "received" ? this.story.rows[arrow.end!]!.text : sent;
      const [ink, text] = [inkOf(arrow.source), (weight === 3 ? "✗ " : "") + (got === sent ? sent : `${got} instead of ${sent}`)];
      const [said, owner] = [`${arrow.group} ${got}`, fate === "flying" ? undefined : ownerOf(arrow, weight)];
      const style = weight === 3 ? WRONG : weight === 2 ? { ...WRONG, fill: ink, outline: ink } : { ink, outline: ink };
      const places = rise ? around([(tail[0] + tip[0]) / 2, tail[1] - rise, 0, rise], 0.35) : along(tail, tip, this.grid.lane);
      if (!this.said.has(said) && this.labels.add(text, style, places, weight ? Infinity : isFitted ? 2.9 : 0.85, owner))
        this.said.add(said);
    }
  }

  // -- events

  private cross([x, y]: Point, size: number, ink: string, opacity = 1): void {
    for (const way of [size, -size]) this.add("line", [x - size, y - way, x + size, y + way], ink, "", { width: 0.17, opacity });
  }

  private event(row: number): void {
    if (!this.grid.has(row)) return;
    const event = this.story.rows[row]!, { kind } = event, size = this.radius, isDecisive = row === this.focus.decisive;
    const device = kind === "duplicate" || kind === "corrupt" ? event.source : event.device;
    const spot = this.spot(row, device, kind === "receive" ? event.source : event.destination);
    if (!spot || spot[0] < this.grid.left || spot[0] > this.grid.width) return;
    this.spots.set(row, spot);
    const [x, y] = spot, relation = this.choices.relation?.(row);
    const ink = ["fail", "crash", "undeliverable", "corrupt"].includes(kind) ? "bad" : inkOf(device);
    const isGuilty = this.focus.guilty.includes(row) && !isDecisive && !this.bars.has(row);
    const way = relation === "future" ? 1.4 * size : -1.4 * size;
    if (isDecisive && !this.bars.has(row)) {
      this.add("disc", [x, y, 0.6], "bad", "surface", { width: 0.17 });
      this.cross(spot, 0.25, "bad");
      this.labels.taken.push([x - 0.65, y - 0.65, 1.3, 1.3]);
    } else if (kind === "crash") this.cross(spot, 1.4 * size, ink);
    else if (event.by_person && OF_DEVICE.includes(kind)) this.add("disc", [x, y, size + 0.15], "text", "lit", { width: 0.15 });
    else if (UNMARKED.includes(kind)) { /* an arrow, a bar or the ground shows it */ }
    else if (relation === "past" || relation === "future") this.add("polygon", [x + way, y, x - way, y - way, x - way, y + way], "", ink);
    else if (relation === "concurrent") this.add("disc", [x, y, 0.8 * size], ink, "surface", { opacity: 0.5 });
    else if (!isGuilty && ["ask", "enter", "leave", "end"].includes(kind)) this.add("line", [x, y - 1.7 * size, x, y + 1.7 * size], ink);
    else if (!isGuilty && ["pick", "delay", "duplicate", "corrupt"].includes(kind)) this.add("polygon", [x, y - size, x + size, y, x, y + size, x - size, y], ink, ink);
    else this.add("disc", [x, y, size], "", ink);
    if (isGuilty || relation === "selected") this.add("disc", [x, y, size + 0.28], relation === "selected" ? "text" : "bad", "", { width: 0.13 });
    this.labels.obstacles.push([x, y - size, x, y + size, isGuilty ? 8 : 2]);
  }

  private bar(span: Span): void {
    const { grid, half, story } = this, y = grid.y(span.device)!;
    const [left, end] = stretch(grid, span), answer = answerOf(story, span, grid.count), right = answer === null ? end - 0.3 : end;
    if (right <= left) return;
    const rows = answer === null ? [span.start] : [span.start, span.end!], isWrong = rows.includes(this.focus.decisive);
    const ink = isWrong ? "bad" : inkOf(span.device);
    const [fill, letters] = answer || isWrong ? ["surface", ink] : [ink, "on_color"];
    const box: Box = [left, y - half, right - left, 2 * half], outline = { width: isWrong ? 0.25 : 0.13 }, neck = Math.max(left, right - half);
    if (answer === null) this.add("polygon", [left, y - half, neck, y - half, right, y, neck, y + half, left, y + half], ink, fill, outline);
    else this.add("box", [...box, 0.35], ink, fill, outline);
    for (const row of rows) this.bars.set(row, box);
    this.labels.taken.push(box);
    const text = (isWrong ? "✗ " : "") + operationText(story, span, grid.count);
    const room = box[2] - textWidth(text, true) - (answer === null ? half : 0);
    if (room >= 0.4) this.add("text", [left + (answer === null ? Math.min(0.6, room / 2) : room / 2), y], letters, "", { text, bold: true });
    else if (grid.isFitted || grid.column >= LEAST_LABELLED) this.labels.add(text, { ink, bold: true }, around(box, 0.1));
    if (answer === null && grid.isFitted && room > textWidth("not finished") + 2)
      this.add("text", [right - half - 0.2, y], letters, "", { text: "not finished", anchor: "end" });
    else if (answer === null && grid.isFitted) this.labels.add("not finished", { ink: "muted" }, around(box, 0.2));
  }

  private cuts(): void {
    const { grid } = this, over = Math.min(1.3, 0.4 * grid.lane), cuts = new Map<string, Point[]>();
    for (const { kind, start, device, text } of this.story.spans) {
      if (kind === "cut" && start < grid.count && grid.lanes.includes(device!) && (grid.has(start) || !grid.isFitted))
        cuts.set(text, [...cuts.get(text) ?? [], [grid.x(start), grid.y(device)!]]);
    }
    for (const [text, points] of cuts) {
      points.sort((a, b) => a[1] - b[1]).slice(1).forEach(([x, y], place) => {
        const upper: Point = [points[place]![0], points[place]![1] + over], lower: Point = [x, y - over];
        const [tail, tip] = upper[0] < x ? [upper, lower] : [lower, upper];
        if (tip[0] > grid.left && tail[0] < grid.width)
          this.add("line", [...tail[0] < grid.left ? at(tail, tip, grid.left) : tail, ...tip], "inside", "", { dash: "dashed" });
      });
      const seen = points.filter(([x]) => x >= grid.left && x <= grid.width);
      for (const [x, y] of seen) this.add("line", [x, y - over, x, y + over], "inside", "", { width: 0.25 });
      if (seen[0]) this.labels.add(text, { ink: "inside" }, around([seen[0][0], seen[0][1] - over, 0, 2 * over], 0.1));
    }
  }

  // -- words

  private notes(): void {
    const { decisive, guilty } = this.focus, notes = new Map(this.focus.notes);
    for (const row of [decisive, ...guilty])
      if (this.spots.has(row) && !this.bars.has(row) && !this.story.rows[row]!.message && !notes.has(row)) notes.set(row, this.story.words[row]!);
    for (const [row, text] of [...notes].sort(([a], [b]) => Number(b === decisive) - Number(a === decisive) || a - b)) {
      const [bar, spot, ink] = [this.bars.get(row), this.spots.get(row), row === decisive || guilty.includes(row) ? "bad" : "muted"];
      if (bar) this.labels.add(text, row === decisive ? { ink: "bad", bold: true } : { ink: "text" }, around(bar, 0.2));
      if (bar || !spot) continue;
      const [x, y] = spot, places = around([x, y - 0.6, 0, 1.2], 0.4, 0.12, 1.5, 2.8);
      const box = row === decisive ? this.labels.add(`✗ ${text}`, WRONG, places) : this.labels.add(text, { ink: "text", outline: ink }, places);
      if (!box) continue;
      const ends: [...Point, ...Point] = [x, y + 0.6 * Math.sign(box[1] - y), x, box[1] + box[3] / 2];
      this.add("line", ends, ink);
      this.labels.obstacles.push([...ends, 3]);
    }
  }

  private namePartitions(spans: Span[]): void {
    const { grid } = this;
    for (const span of spans.slice(-6).reverse()) {
      const [[left, right], borders, isHealed] = [stretch(grid, span), grid.borders(span.partition), grid.endOf(span) < grid.count];
      if (!isHealed || left > grid.left || (borders.length && right - left > 2))
        this.labels.add(span.text, { ink: "bad", bold: true, isOneLine: true }, onLine(left, right, borders[0] ?? grid.bottom),
          isHealed && !grid.isFitted ? 2.9 : Infinity);
    }
  }

  private deeds(): void {
    const { grid, story } = this, said = new Set<string>();
    for (const row of grid.rows.filter((row) => story.rows[row]!.by_person).reverse()) {
      const { kind, step, text } = story.rows[row]!, deed = kind === "request" ? text : DEEDS[kind];
      const healed = story.partitions.find(({ end }) => end === row);
      const spot = kind !== "heal" ? this.spots.get(row) :
        healed && grid.x(row) >= grid.left && [grid.x(row), grid.borders(healed.partition)[0] ?? grid.bottom] as Point;
      if (deed === undefined || !spot || said.has(`${step} ${deed}`)) continue;
      said.add(`${step} ${deed}`);
      this.labels.add(`you: ${deed}`, { ink: "text", fill: "lit", bold: true, isOneLine: true }, around([spot[0], spot[1] - 0.4, 0, 0.8], 0.1, 1.4));
    }
  }

  private captions(spans: Span[]): void {
    for (const span of spans.filter(({ kind }) => kind === "crashed")) {
      const isDeed = this.story.rows[span.start]!.by_person && this.spots.has(span.start);
      if (isDeed || (this.grid.isFitted && this.focus.guilty.includes(span.start))) continue;
      const [left, right] = stretch(this.grid, span);
      const box: Box = [left, this.grid.y(span.device) ?? 0, Math.min(right - left, textWidth(span.kind) + 2), 0];
      if (right - left > 2) this.labels.add(span.kind, { ink: "bad" }, around(box, 0.2), 3);
    }
  }
}

function ownerOf(arrow: Arrow, weight: number): number {
  return weight === 3 ? -3 : arrow.group;
}

function towards([x, y]: Point, [otherX, otherY]: Point, distance: number): Point {
  const share = distance / (Math.hypot(otherX - x, otherY - y) || 1);
  return [x + (otherX - x) * share, y + (otherY - y) * share];
}

function at([x, y]: Point, [endX, endY]: Point, wanted: number): Point {
  return [wanted, y + (endY - y) * (wanted - x) / (endX - x)];
}
