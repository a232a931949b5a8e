/** The gesture that partitions the network: the user draws a stroke in its picture with a mouse, pen or finger. */

import { createSvgElement, renderShape, type Shape } from "../../../player/src/drawing.js";
import { type Box, measureDistance, type Point } from "../../../player/src/geometry.js";
import { drawRegions } from "../../../player/src/regions.js";
import { BOLD, measureText } from "../../../player/src/text_layout.js";
import { formatPartitionCommand } from "./offers.js";
import { Stroke, type StrokeTargets } from "./stroke.js";

/** A pointer that moves fewer pixels than this has clicked rather than drawn. */
const MIN_DRAG_DISTANCE = 10;
/** The font size of the preview in pixels, which is the unit of its shapes. */
const PREVIEW_EM = 15;
const MAIN_BUTTON = 0;

export interface GestureListener {
  /** Called when a stroke begins. It must stop the picture from changing, and return where the devices are. */
  beginStroke(): StrokeTargets;
  /** Called when a stroke ends that divides the devices. */
  finishStroke(groups: number[][]): void;
}

export class PartitionGesture {
  /** The path of the pointer since it was pressed, in pixels. It is empty while the pointer is up. */
  private points: Point[] = [];
  /** Null until the pointer has moved far enough to be drawing. */
  private targets: StrokeTargets | null = null;
  private readonly preview = createSvgElement("g");

  constructor(private readonly svg: SVGSVGElement, private readonly listener: GestureListener) {}

  /** Start listening to the pointer. Escape cancels a stroke. */
  enable(): void {
    const { svg } = this;
    svg.classList.add("drawable");
    svg.onpointerdown = (event) => {
      this.reset();
      if (event.isPrimary && event.button === MAIN_BUTTON) this.points = [this.locatePointer(event)];
    };
    svg.onpointermove = (event) => {
      if (event.buttons === 0) this.reset();
      else this.extendStroke(event);
    };
    svg.onpointerup = () => this.finishStroke();
    svg.onpointercancel = () => this.reset();
    addEventListener("keydown", ({ key }) => {
      if (key === "Escape") this.reset();
    });
  }

  private locatePointer({ clientX, clientY }: PointerEvent): Point {
    const { left, top } = this.svg.getBoundingClientRect();
    return [clientX - left, clientY - top];
  }

  private extendStroke(event: PointerEvent): void {
    const [start] = this.points;
    if (!start) return;
    const point = this.locatePointer(event);
    if (!this.targets) {
      if (measureDistance(start, point) < MIN_DRAG_DISTANCE) return;
      this.svg.setPointerCapture(event.pointerId);
      this.targets = this.listener.beginStroke();
    }
    this.points.push(point);
    this.showPreview(this.targets);
  }

  private finishStroke(): void {
    const groups = this.targets ? new Stroke(this.points).divideDevices(this.targets) : [];
    this.reset();
    if (groups.length > 0) this.listener.finishStroke(groups);
  }

  /** Show the stroke, the regions of its groups, and the command that releasing the pointer would run. */
  private showPreview(targets: StrokeTargets): void {
    const { svg, preview } = this;
    const stroke = new Stroke(this.points);
    const groups = stroke.divideDevices(targets);
    const frame: Box = [0, 0, svg.clientWidth / PREVIEW_EM, svg.clientHeight / PREVIEW_EM];
    const { areas } = drawRegions(groups, convertToEm(targets.centers), frame);
    const text = groups.length > 0 ? formatPartitionCommand(groups) : "Draw between the devices";
    const shapes: Shape[] = [
      ...areas.map((area) => ({ ...area, opacity: 0.16 })),
      { kind: "line", at: convertToEm(stroke.completedPath).flat(), ink: "bad", dash: "dashed", opacity: 0.6 },
      { kind: "line", at: convertToEm(this.points).flat(), ink: "bad", width: 0.22 },
      { kind: "box", at: [0.3, 0.3, measureText(text, BOLD) + 0.8, 1.6, 0.3], fill: "surface", ink: "bad" },
      { kind: "text", at: [0.7, 1.1], ink: "bad", text, bold: true },
    ];
    preview.replaceChildren(...shapes.map((shape) => renderShape(shape, PREVIEW_EM)));
    svg.append(preview);
  }

  private reset(): void {
    this.points = [];
    this.targets = null;
    this.preview.remove();
  }
}

function convertToEm(pixelPoints: Point[]): Point[] {
  return pixelPoints.map(([x, y]) => [x / PREVIEW_EM, y / PREVIEW_EM]);
}
