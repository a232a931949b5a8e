/** The picture of the network: devices, channels, and the messages on their way. */

import type { Flag, Message, Run } from "./run";
import { around, arrowHead, type Box, colour, common, draw, fitted, overlaps, type Point, textWidth } from "./svg";

const SIDE = 520;
const MARGIN = 74;
/** More devices than this are drawn without channels and words. */
const MANY = 60;
/** More messages than this are arrow heads, but for the one at hand: nobody reads so many at once. */
const MOST_LABELS = 9;

const STATES: [Flag, string][] = [
  ["crashed", "crashed"], ["failed", "failed"], ["inside", "inside"], ["waiting", "waits"],
  ["paused", "paused"], ["ended", "done"],
];

export class NetworkView {
  constructor(private readonly svg: SVGSVGElement, private readonly run: Run,
    private readonly select: (device: number) => void, private readonly destroy: ((message: Message) => void) | null) {
    svg.setAttribute("viewBox", `0 0 ${SIDE} ${SIDE}`);
  }

  private place(device: number): Point {
    const [x, y] = this.run.data.places[device] ?? [0.5, 0.5];
    return [MARGIN + x * (SIDE - 2 * MARGIN), MARGIN + y * (SIDE - 2 * MARGIN)];
  }

  private get radius(): number {
    return Math.max(5, Math.min(32, 300 / this.run.data.devices ** 0.75 / 1.6 + 6));
  }

  show(event: number, selected: number, end: boolean): void {
    const { devices } = this.run.data;
    const flags = this.run.devicesAt(event);
    const boxes: Box[] = [];
    const lines = draw("g", {});
    const discs = draw("g", {});
    const texts = draw("g", {});
    this.drawChannels(lines);
    for (let device = 0; device < devices; device++) {
      this.drawDevice(discs, boxes, device, flags.get(device) ?? new Set(),
        device === this.run.device(event) && !end, device === selected);
    }
    if (end) this.drawWaits(texts, boxes);
    else this.drawMessages(texts, boxes, event);
    this.svg.replaceChildren(lines, discs, texts);
  }

  private drawChannels(group: SVGElement): void {
    const { devices, edges } = this.run.data;
    const line = (a: number, b: number) => {
      const [[x1, y1], [x2, y2]] = [this.place(a), this.place(b)];
      group.append(draw("line", { x1, y1, x2, y2, class: "channel" }));
    };
    if (edges) edges.forEach(([a, b]) => line(a, b));
    else if (devices <= 12) {
      for (let a = 0; a < devices; a++) for (let b = 0; b < a; b++) line(a, b);
    }
  }

  private drawDevice(group: SVGElement, boxes: Box[], device: number, flags: Set<Flag>,
    active: boolean, selected: boolean): void {
    const [x, y] = this.place(device);
    const radius = this.radius;
    const inside = flags.has("inside");
    const stopped = flags.has("crashed") || flags.has("failed");
    const main = stopped ? "var(--bad)" : inside ? "var(--inside)" : colour(device);
    const node = draw("g", { class: "device" });
    node.addEventListener("click", () => this.select(device));
    if (inside) node.append(draw("circle", { cx: x, cy: y, r: radius * 1.4, fill: main, opacity: 0.2 }));
    if (selected) node.append(draw("circle", { cx: x, cy: y, r: radius + 6, class: "selected" }));
    node.append(draw("circle", {
      cx: x, cy: y, r: radius, stroke: main, "stroke-width": active ? 5 : 3,
      fill: stopped ? "var(--card)" : inside || active ? main : "var(--card)",
      "stroke-dasharray": flags.has("waiting") ? "7 5" : "none",
      opacity: flags.has("ended") && !active ? 0.55 : 1,
    }));
    if (stopped) {
      const d = radius * 0.5;
      node.append(draw("path", { d: `M${x - d} ${y - d}L${x + d} ${y + d}M${x + d} ${y - d}L${x - d} ${y + d}`,
        stroke: "var(--bad)", "stroke-width": 2.5, opacity: 0.5 }));
    }
    if (radius > 9) {
      const size = Math.min(24, radius * 0.78);
      node.append(draw("text", { x, y: y + size * 0.36, "text-anchor": "middle", "font-size": size,
        "font-weight": 700, class: (inside || active) && !stopped ? "on-colour" : "" }, String(device)));
    }
    group.append(node);
    boxes.push(around(x, y, radius * 2, radius * 2));
    const word = [this.run.lies(device) && "byzantine", STATES.find(([flag]) => flags.has(flag))?.[1]].filter(Boolean).join(", ");
    if (word && this.run.data.devices <= MANY / 3) {
      const py = y + (y < SIDE / 2 - 1 ? -1 : 1) * (radius * 1.4 + 14);
      group.append(draw("text", { x, y: py + 5, "text-anchor": "middle", "font-size": 15,
        class: stopped ? "bad" : "soft" }, word));
      boxes.push(around(x, py, textWidth(word, 15), 18));
    }
  }

  private drawMessages(group: SVGElement, boxes: Box[], event: number): void {
    const current = this.run.message(event);
    const messages = this.run.inTransit(event).filter((one) => one !== current);
    const [dots, pills, front] = [draw("g", {}), draw("g", {}), draw("g", {})];
    if (current && current.from !== current.to) this.drawCurrent(group, front, boxes, current, event);
    const labelled = messages.length <= MOST_LABELS;
    const loops = new Map<number, Message[]>();
    for (const message of current ? [current, ...messages] : messages) {
      if (message.from === message.to) loops.set(message.from, [...(loops.get(message.from) ?? []), message]);
    }
    for (const own of loops.values()) this.drawLoop(dots, front, boxes, own, current, event, labelled);
    for (const message of messages) {
      if (message.from !== message.to) this.drawMessage(dots, pills, boxes, message, labelled);
    }
    group.append(dots, pills, front);
  }

  private along(message: Message, part: number): Point {
    const [[x, y], [u, v]] = [this.place(message.from), this.place(message.to)];
    return [x + (u - x) * part, y + (v - y) * part];
  }

  private drawCurrent(group: SVGElement, front: SVGElement, boxes: Box[], message: Message, event: number): void {
    const [[x, y], [u, v]] = [this.place(message.from), this.place(message.to)];
    const length = Math.hypot(u - x, v - y) || 1;
    const gap = (this.radius + 4) / length;
    const arrives = event === message.gone;
    const lost = arrives && this.run.kind(event) !== "receive";
    const [x1, y1] = this.along(message, gap);
    const [x2, y2] = this.along(message, 1 - gap);
    const fill = lost ? "var(--bad)" : colour(message.from);
    group.append(draw("line", { x1, y1, x2, y2, stroke: fill, "stroke-width": 4, opacity: 0.55 }),
      arrowHead(x2, y2, Math.atan2(v - y, u - x), 14, fill));
    const text = fitted(message.text, 17, 220);
    const width = textWidth(text, 17) + 26;
    const [px, py] = this.free(message, width, boxes, arrives ? [0.62, 0.54, 0.46] : [0.38, 0.46, 0.54]);
    const left = px;
    const pill = draw("g", { class: `pill current ${arrives ? "arrives" : "leaves"}` });
    const [fx, fy] = this.along(message, arrives ? 0.3 : gap);
    pill.style.setProperty("--from", `${(fx - px).toFixed(0)}px, ${(fy - py).toFixed(0)}px`);
    pill.append(draw("rect", { x: left - width / 2, y: py - 18, width, height: 36, rx: 18, fill }),
      draw("text", { x: left, y: py + 6, "text-anchor": "middle", "font-size": 17, "font-weight": 700,
        class: "on-colour" }, text));
    front.append(arrives ? pill : this.named(pill, message));
    boxes.push(around(left, py, width, 36));
  }

  /** Draw the messages of a device to itself: a loop at its outer side, with a pill for each. */
  private drawLoop(lines: SVGElement, pills: SVGElement, boxes: Box[], messages: Message[],
    current: Message | undefined, event: number, labelled: boolean): void {
    const device = messages[0]!.from;
    const [x, y] = this.place(device);
    const fill = colour(device);
    const side = x < SIDE / 2 - 1 ? -1 : 1;
    const { radius } = this;
    const point = (distance: number, angle: number): Point =>
      [x + side * distance * Math.cos(angle), y + distance * Math.sin(angle)];
    const isCurrent = messages[0] === current;
    const [begin, out, back, end] = [point(radius + 2, -0.6), point(radius * 2.3 + 8, -0.6),
      point(radius * 2.3 + 8, 0.6), point(radius + 10, 0.6)];
    const tip = point(radius + 3, 0.6);
    const loop = draw("g", { class: "loop" });
    loop.append(draw("path", { d: `M${begin}C${out} ${back} ${end}`, fill: "none", stroke: fill,
      "stroke-width": isCurrent ? 4 : 2 }),
    arrowHead(...tip, Math.atan2(y - tip[1], x - tip[0]), isCurrent ? 14 : 10, fill));
    lines.append(this.named(loop, messages[0]!));
    const away = y < SIDE / 2 - 1 ? 1 : -1;  // the word of the device is on the other side
    let py = y;
    for (const message of messages) {
      if (message !== current && !labelled) continue;
      const size = message === current ? 17 : 13;
      const height = size * 2 - 2;
      const text = fitted(message.text, size, 150);
      const width = textWidth(text, size) + size + 5;
      const px = Math.min(SIDE - width / 2 - 4, Math.max(width / 2 + 4, x + side * (radius * 1.65 + 7 + width / 2)));
      if (py === y && Math.abs(px - x) < radius + width / 2) py += away * (radius + height / 2 + 2);  // no room beside it
      const arrives = message === current && event === message.gone;
      const pill = this.pill(px, py, width, height, text, size, fill, message === current);
      if (message === current) {
        pill.setAttribute("class", `pill current ${arrives ? "arrives" : "leaves"}`);
        pill.style.setProperty("--from", `${(x - px).toFixed(0)}px, ${(y - py).toFixed(0)}px`);
      }
      pills.append(arrives ? pill : this.named(pill, message));
      boxes.push(around(px, py, width, height));
      py += away * (height + 4);
    }
  }

  private pill(x: number, y: number, width: number, height: number, text: string, size: number, fill: string,
    full: boolean): SVGElement {
    return draw("g", { class: "pill" },
      draw("rect", { x: x - width / 2, y: y - height / 2, width, height, rx: height / 2,
        fill: full ? fill : "var(--card)", stroke: fill, "stroke-width": 2 }),
      draw("text", { x, y: y + size * 0.35, "text-anchor": "middle", "font-size": size, "font-weight": full ? 700 : 600,
        ...(full ? { class: "on-colour" } : { fill }) }, text));
  }

  /** Say which message this is; inside another page a click destroys it. */
  private named(pill: SVGElement, message: Message): SVGElement {
    const { destroy } = this;
    const text = `${message.text}, ${message.from} → ${message.to}`;
    pill.append(draw("title", {}, destroy ? `${text} (click to destroy it)` : text));
    if (destroy) {
      pill.setAttribute("cursor", "pointer");
      pill.addEventListener("click", () => destroy(message));
    }
    return pill;
  }

  /** Return a place for the pill of the message at hand, beside its channel where that is too short. */
  private free(message: Message, width: number, boxes: Box[], parts: number[]): Point {
    const [[x, y], [u, v]] = [this.place(message.from), this.place(message.to)];
    const length = Math.hypot(u - x, v - y) || 1;
    const within = (px: number) => Math.min(SIDE - width / 2 - 4, Math.max(width / 2 + 4, px));
    let best: Point = this.along(message, parts[0]!);
    let least = Infinity;
    for (const aside of [0, 30, -30, 60, -60, 90, -90, 120, -120]) {
      for (const part of parts) {
        const [px, py] = this.along(message, part);
        const place: Point = [within(px + (aside * (v - y)) / length), py - (aside * (u - x)) / length];
        const box = around(...place, width, 36);
        if (box.top < 0 || box.bottom > SIDE) continue;
        const covered = boxes.reduce((sum, other) => sum + common(box, other), 0);
        if (covered < least) [best, least] = [place, covered];
        if (!least) return best;
      }
    }
    return best;
  }

  private drawMessage(dots: SVGElement, pills: SVGElement, boxes: Box[], message: Message,
    labelled: boolean): void {
    const fill = colour(message.from);
    const [[x1, y1], [x2, y2]] = [this.place(message.from), this.place(message.to)];
    const angle = Math.atan2(y2 - y1, x2 - x1);
    const ahead = x2 < x1 - 1 ? -1 : 1;  // the side of the pill that has the arrow
    for (const most of labelled ? [150, 70] : []) {
      const text = fitted(message.text, 13, most);
      const width = textWidth(text, 13) + 32;
      for (const part of [0.5, 0.4, 0.6, 0.32, 0.68, 0.25, 0.75]) {
        const [x, y] = this.along(message, part);
        const box = around(x, y, width, 22);
        if (box.left < 0 || box.right > SIDE || overlaps(box, boxes)) continue;
        const pill = this.pill(x, y, width, 22, "", 13, fill, false);
        pill.lastElementChild!.textContent = text;
        pill.lastElementChild!.setAttribute("x", String(x - ahead * 7));
        const middle = x + ahead * (width / 2 - 12);
        pill.append(arrowHead(middle + 6 * Math.cos(angle), y + 6 * Math.sin(angle), angle, 12, fill));
        pills.append(this.named(pill, message));
        boxes.push(box);
        return;
      }
    }
    const gap = Math.min(0.5, (this.radius + 8) / (Math.hypot(x2 - x1, y2 - y1) || 1));
    const spread = gap + (1 - 2 * gap) * ((message.number * 0.618) % 1);
    const [cx, cy] = this.along(message, spread);
    const head = arrowHead(cx + 6 * Math.cos(angle), cy + 6 * Math.sin(angle), angle, 12, fill);
    dots.append(this.named(head, message));
  }

  /** Draw who waits for whom, as curves so that two that wait for each other are two arrows. */
  private drawWaits(group: SVGElement, boxes: Box[]): void {
    const words: SVGElement[] = [];
    for (const [from, to] of this.run.data.waits) {
      const [[x, y], [u, v]] = [this.place(from), this.place(to)];
      const length = Math.hypot(u - x, v - y) || 1;
      const [mx, my] = [(x + u) / 2 + (46 * (v - y)) / length, (y + v) / 2 + (46 * (x - u)) / length];
      const begin = Math.atan2(my - y, mx - x);
      const end = Math.atan2(v - my, u - mx);
      const radius = this.radius + 6;
      const [x1, y1] = [x + radius * Math.cos(begin), y + radius * Math.sin(begin)];
      const [x2, y2] = [u - (radius + 6) * Math.cos(end), v - (radius + 6) * Math.sin(end)];
      group.append(draw("path", { d: `M${x1} ${y1}Q${mx} ${my} ${x2} ${y2}`, class: "waits" }),
        arrowHead(x2 + 6 * Math.cos(end), y2 + 6 * Math.sin(end), end, 18, "var(--bad)"));
      const near = (a: number, b: number, c: number) => 0.42 * a + 0.46 * b + 0.12 * c;  // nearer to who waits
      const [tx, ty] = [near(x1, mx, x2), near(y1, my, y2)];
      const box = around(tx, ty, textWidth("waits for", 15), 18);
      if (words.length && overlaps(box, boxes)) continue;
      boxes.push(box);
      words.push(draw("text", { x: tx, y: ty + 5, "text-anchor": "middle", "font-size": 15, "font-weight": 600,
        class: "bad label" }, "waits for"));
    }
    group.append(...words);
  }
}
