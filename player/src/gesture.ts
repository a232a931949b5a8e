/** The gesture for a partition: a mouse, a pen or a finger draws a stroke in the picture of the network. */

import { painted, textWidth } from "./drawing";
import { partitionOf } from "./offers";
import { regionsOf } from "./regions";
import { distance, type Point } from "./sheet";
import { type Discs, Stroke } from "./stroke";

/** A pointer that moves fewer pixels has clicked. */
const CLICK = 10;
const EM = 15;

export interface Cutting {
  /** Return the discs of the devices. The picture stands still from now on. */
  begin(): Discs;
  end(groups: number[][]): void;
}

export class Gesture {
  private stroke: Point[] = [];
  private discs: Discs | null = null;
  private readonly preview = document.createElementNS("http://www.w3.org/2000/svg", "g");

  constructor(private readonly svg: SVGSVGElement, private readonly cutting: Cutting) {
    svg.classList.add("drawable");
    svg.onpointerdown = (event) => {
      this.cancel();
      if (event.isPrimary && !event.button) this.stroke = [this.pointOf(event)];
    };
    svg.onpointermove = (event) => (event.buttons ? this.extend(event) : this.cancel());
    svg.onpointercancel = () => this.cancel();
    svg.onpointerup = () => {
      const { groups } = this;
      this.cancel();
      if (groups.length) cutting.end(groups);
    };
    addEventListener("keydown", ({ key }) => { if (key === "Escape") this.cancel(); });
  }

  private get groups(): number[][] {
    return this.discs ? new Stroke(this.stroke).groups(this.discs) : [];
  }

  private pointOf({ clientX, clientY }: PointerEvent): Point {
    const { left, top } = this.svg.getBoundingClientRect();
    return [clientX - left, clientY - top];
  }

  private extend(event: PointerEvent): void {
    const [start, point] = [this.stroke[0], this.pointOf(event)];
    if (!start || (!this.discs && distance(start, point) < CLICK)) return;
    if (!this.discs) this.svg.setPointerCapture(event.pointerId);
    this.discs ??= this.cutting.begin();
    this.stroke.push(point);
    this.show(this.discs);
  }

  /** Show the stroke, the regions of its groups, and the action that letting go would be. */
  private show({ centers }: Discs): void {
    const { stroke, groups } = this;
    const inEm = (points: Point[]) => points.map(([x, y]): Point => [x / EM, y / EM]);
    const text = groups.length ? partitionOf(groups) : "Draw between the devices";
    const regions = regionsOf(groups, inEm(centers), [0, 0, this.svg.clientWidth / EM, this.svg.clientHeight / EM]);
    this.preview.replaceChildren(
      ...regions.filter(({ kind }) => kind === "polygon").map((ground) => painted({ ...ground, opacity: 0.16 }, EM)),
      painted({ kind: "line", at: inEm(new Stroke(stroke).completed).flat(), ink: "bad", dash: "dashed", opacity: 0.6 }, EM),
      painted({ kind: "line", at: inEm(stroke).flat(), ink: "bad", width: 0.22 }, EM),
      painted({ kind: "box", at: [0.3, 0.3, textWidth(text, true) + 0.8, 1.6, 0.3], fill: "surface", ink: "bad" }, EM),
      painted({ kind: "text", at: [0.7, 1.1], ink: "bad", text, bold: true }, EM));
    this.svg.append(this.preview);
  }

  private cancel(): void {
    [this.stroke, this.discs] = [[], null];
    this.preview.remove();
  }
}
