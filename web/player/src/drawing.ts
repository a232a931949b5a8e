/** The shapes that all pictures consist of, and their rendering as SVG. Lengths are in em, the picture's font size. */

import type { Point } from "./geometry";

/** A shape, in the format of `emulators/views/visualization/drawing.py`. */
export interface Shape {
  kind: "box" | "disc" | "line" | "polygon" | "curve" | "text";
  /**
   * The coordinates. A box has x, y, width, height and corner radius, and a disc has x, y and radius. A line and a
   * polygon have their points, and a curve has its start, control point and end. A text has the x of its anchor and
   * the y of its middle.
   */
  at: number[];
  /** The color of the outline or the text: a color of the theme such as `muted`, `device 3`, or `#rrggbb`. */
  ink?: string;
  fill?: string;
  /** A box with a text is invisible. It is the area in which a click means the annotation of that name. */
  text?: string;
  bold?: boolean;
  anchor?: "start" | "middle" | "end";
  /** The font size. */
  size?: number;
  /** The width of the outline. */
  width?: number;
  dash?: "" | "dashed" | "dotted";
  opacity?: number;
}

type SvgAttributes = Record<string, string | number | undefined>;

/** The number of device colors in style.css. Further devices reuse them. */
const DEVICE_COLOR_COUNT = 5;
const DEFAULT_STROKE_WIDTH = 0.1;
const SVG_TAGS = { box: "rect", disc: "circle", line: "polyline", polygon: "polygon", curve: "path", text: "text" };
/** The colors of the theme whose CSS variable has a different name. */
const CSS_VARIABLES: Record<string, string> = {
  text: "ink",
  muted: "soft",
  surface: "card",
  window: "paper",
  on_color: "on-colour",
};

/** Return the name of a device's color, for the `ink` or `fill` of a shape. */
export function getDeviceColor(device: number | null): string {
  return device === null || device < 0 ? "muted" : `device ${device}`;
}

function toCssColor(name: string | undefined): string {
  if (!name) return "none";
  if (name.startsWith("#")) return name;
  if (name.startsWith("device ")) return `var(--device-${Number(name.slice("device ".length)) % DEVICE_COLOR_COUNT})`;
  return `var(--${CSS_VARIABLES[name] ?? name})`;
}

/** Return the two strokes of an ×. They reach `halfSize` from the center along both axes. */
export function drawCross([x, y]: Point, halfSize: number, style: Pick<Shape, "ink" | "width" | "opacity">): Shape[] {
  return [
    { kind: "line", at: [x - halfSize, y - halfSize, x + halfSize, y + halfSize], ...style },
    { kind: "line", at: [x - halfSize, y + halfSize, x + halfSize, y - halfSize], ...style },
  ];
}

/** Return the dashed line that separates the groups of a network partition. */
export function drawPartitionBorder(start: Point, end: Point): Shape {
  return { kind: "line", at: [...start, ...end], ink: "bad", width: 0.13, dash: "dashed" };
}

/** Return the font size in pixels for a picture of a given size in pixels. It grows more slowly than the picture. */
export function chooseFontSize(width: number, height: number, minFontSize: number): number {
  const usualFontSize = 16;
  // At this font size, the picture would be at least 34 em wide and 30 em high.
  const proportionalFontSize = Math.min(width / 34, height / 30);
  const geometricMean = Math.sqrt(usualFontSize * proportionalFontSize);
  return Math.max(Math.round(minFontSize), Math.floor(geometricMean));
}

export function createSvgElement(tag: string, ...children: (Node | string)[]): SVGElement {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  element.append(...children);
  return element;
}

/** Return a shape as an SVG element. `em` is the font size in pixels. */
export function renderShape(shape: Shape, em: number): SVGElement {
  const element = createSvgElement(SVG_TAGS[shape.kind]);
  const isText = shape.kind === "text";
  const style = isText ? getTextAttributes(shape, em) : getStrokeAttributes(shape, em);
  const attributes = { ...getPositionAttributes(shape, em), ...style, opacity: shape.opacity };
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== undefined) element.setAttribute(name, String(value));
  }
  // Unlike the attribute, an inline style takes precedence over the page's style sheet.
  element.style.fill = String(style.fill);
  if (isText && shape.text) element.textContent = shape.text;
  return element;
}

/** Return the SVG attributes that position a shape, rounded to a tenth of a pixel. */
function getPositionAttributes({ kind, at }: Shape, em: number): SvgAttributes {
  const pixels = at.map((length) => Math.round(10 * em * length) / 10);
  const [x, y, ...rest] = pixels;
  switch (kind) {
    case "box": {
      const [width, height, cornerRadius] = rest;
      return { x, y, width, height, rx: cornerRadius };
    }
    case "disc": {
      const [radius] = rest;
      return { cx: x, cy: y, r: radius };
    }
    case "line":
    case "polygon":
      return { points: pixels.join(" ") };
    case "curve":
      return { d: `M${x} ${y}Q${rest.join(" ")}` };
    case "text":
      return { x, y };
  }
}

function getStrokeAttributes(shape: Shape, em: number): SvgAttributes {
  const width = em * (shape.width ?? DEFAULT_STROKE_WIDTH);
  const dashPatterns = { dashed: `${4 * width} ${3 * width}`, dotted: `${width} ${2 * width}` };
  return {
    stroke: toCssColor(shape.ink),
    fill: toCssColor(shape.fill),
    "stroke-width": width,
    "stroke-linecap": "round",
    "stroke-linejoin": "round",
    "stroke-dasharray": shape.dash ? dashPatterns[shape.dash] : undefined,
  };
}

function getTextAttributes(shape: Shape, em: number): SvgAttributes {
  return {
    fill: toCssColor(shape.ink || "text"),
    "font-size": em * (shape.size ?? 1),
    "font-weight": shape.bold ? 700 : 400,
    "text-anchor": shape.anchor,
    "dominant-baseline": "central",
  };
}
