/** Paints the shapes of a drawing as SVG. `emulators/visualization/drawing.py` explains them. */

export interface Shape {
  kind: "box" | "disc" | "line" | "polygon" | "curve" | "text"; at: number[]; ink?: string; fill?: string;
  text?: string; bold?: boolean; anchor?: string; size?: number; width?: number; dash?: string; opacity?: number;
}

const VARIABLES: Record<string, string> = { text: "ink", muted: "soft", surface: "card", window: "paper", on_color: "on-colour" };
const TAGS = { box: "rect", disc: "circle", line: "polyline", polygon: "polygon", curve: "path", text: "text" };

function colour(name = ""): string {
  if (name.startsWith("device ")) return name.includes("-") ? "var(--ink)" : `var(--device-${Number(name.slice(7)) % 8})`;
  return !name ? "none" : name.startsWith("#") ? name : `var(--${VARIABLES[name] ?? name})`;
}

/** Return a shape as an element; `em` is the size of the usual letters in pixels. */
export function painted(shape: Shape, em: number): SVGElement {
  const element = document.createElementNS("http://www.w3.org/2000/svg", TAGS[shape.kind]);
  const at = shape.at.map((number) => Math.round(10 * em * number) / 10);
  const [x, y, width, height, rx] = at;
  const thick = em * (shape.width ?? 0.1);
  const outline = { stroke: colour(shape.ink), fill: colour(shape.fill), "stroke-width": thick, "stroke-linecap": "round",
    "stroke-linejoin": "round", "stroke-dasharray": { dashed: `${4 * thick} ${3 * thick}`, dotted: `${thick} ${2 * thick}` }[shape.dash ?? ""] };
  const attributes = {
    box: { x, y, width, height, rx, ...outline },
    disc: { cx: x, cy: y, r: width, ...outline },
    line: { points: at.join(" "), ...outline },
    polygon: { points: at.join(" "), ...outline },
    curve: { d: `M${x} ${y}Q${at.slice(2).join(" ")}`, ...outline },
    text: { x, y, fill: colour(shape.ink || "text"), "font-size": em * (shape.size ?? 1), "font-weight": shape.bold ? 700 : 400,
      "text-anchor": shape.anchor, "dominant-baseline": "central" },
  }[shape.kind];
  for (const [name, value] of Object.entries({ ...attributes, opacity: shape.opacity }))
    if (value !== undefined) element.setAttribute(name, String(value));
  element.style.fill = attributes.fill;  // before the rules of the page
  if (shape.kind === "text" && shape.text) element.textContent = shape.text;
  return element;
}

const LETTERS = Object.entries({ 28: "'ijl", 32: " ,.IJ·", 36: "/:;\\f|", 40: "()-[]t", 44: "!r", 48: '"', 52: "*_`–", 56: "?Lcsz",
  60: "Fkvxy", 64: "$0123456789EPSTYabdeghnopqu{}", 68: "K", 72: "ABCRVXZ", 76: "HNU", 80: "&DGOQ", 84: "#+<=>^w~→✓✗×", 88: "M",
  96: "%", 100: "@Wm…" });
const WIDTHS = new Map(LETTERS.flatMap(([width, letters]) => [...letters].map((letter) => [letter, Number(width) / 100])));

/** Return how wide a text of size 1 is at most. */
export function textWidth(text: string, bold = false): number {
  return [...text].reduce((sum, letter) => sum + (WIDTHS.get(letter) ?? (letter > "\u2e7f" ? 1.1 : 0.75)), 0) * (bold ? 1.14 : 1);
}
