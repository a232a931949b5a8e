/**
 * Draws the arrows that diagram_arrows.ts has laid out, and keeps labels away from their heads.
 * The Python counterpart is `emulators/views/visualization/diagram/arrow_shapes.py`.
 */

import {
  CROSS_RADIUS, CROWDED_ARROW_COUNT, Emphasis, getArrowColor, getMidpoint, isUndelivered, OPACITY_BY_AGE,
  type PlacedArrow,
} from "./diagram_arrows";
import type { LabelPlacer } from "./diagram_labels";
import type { VisibleEvents } from "./diagram_visible";
import { drawCross, type Shape } from "./drawing";
import { computeBoundingBox, createSquareAround, moveTowards, type Point } from "./geometry";

export const CROSS_STROKE_WIDTH = 0.17;
const STROKE_WIDTHS: Record<Emphasis, number> = {
  [Emphasis.None]: 0.1,
  [Emphasis.Involved]: 0.17,
  [Emphasis.Current]: 0.26,
  [Emphasis.Decisive]: 0.3,
};
const HAIRLINE_WIDTH = 0.05;
/** Among more arrows than this, hairlines have no heads, which would only merge into blots. */
const MAX_ARROWS_WITH_HEADS = 110;
/** Half the width of an arrowhead, as a share of its length. */
const HEAD_SPREAD = 0.4;
/** The decisive event has a larger marker, so its arrow stops this much earlier. */
const DECISIVE_MARKER_GAP = 0.3;

interface ArrowStyle {
  ink: string;
  width: number;
  opacity: number;
}

interface ArrowHead {
  shapes: Shape[];
  /** Where the shaft of the arrow ends. */
  base: Point;
}

export class ArrowPainter {
  private readonly arrows: PlacedArrow[];
  private readonly isCrowded: boolean;

  constructor(
    private readonly visible: VisibleEvents,
    private readonly labelPlacer: LabelPlacer,
    arrows: PlacedArrow[],
  ) {
    this.arrows = dropCoincidingArrows(arrows);
    this.isCrowded = this.arrows.length > CROWDED_ARROW_COUNT && !visible.grid.isFitted;
  }

  /** Return the shapes of all arrows, from back to front. The received hairlines form a mesh at the very back. */
  drawAll(): Shape[] {
    const isInMesh = (arrow: PlacedArrow) => this.isHairline(arrow) && arrow.fate === "received";
    const frontArrows = this.arrows.filter((arrow) => !isInMesh(arrow)).sort((a, b) => a.emphasis - b.emphasis);
    const meshArrows = this.arrows.filter(isInMesh).sort((a, b) => a.arrow.end! - b.arrow.end!);
    const frontShapes = frontArrows.flatMap((arrow) => this.drawArrow(arrow));
    const meshShapes = meshArrows.flatMap((arrow) => this.drawMeshArrow(arrow));
    return [...meshShapes, ...frontShapes];
  }

  private isHairline(arrow: PlacedArrow): boolean {
    return this.isCrowded && arrow.emphasis === Emphasis.None && !isCausallyRelated(arrow);
  }

  /**
   * Draw a received message of a crowded diagram as a thin background arrow. Among very many arrows, a straight arrow
   * is reduced to a line without a head.
   */
  private drawMeshArrow(arrow: PlacedArrow): Shape[] {
    if (this.arrows.length <= MAX_ARROWS_WITH_HEADS || arrow.arcHeight !== 0) return this.drawArrow(arrow);
    const { tail, tip } = arrow;
    return [{ kind: "line", at: [...tail, ...tip], ...this.chooseStyle(arrow) }];
  }

  private drawArrow(arrow: PlacedArrow): Shape[] {
    const { tail, arcHeight } = arrow;
    const style = this.chooseStyle(arrow);
    const dash = arrow.fate === "flying" && !this.isHairline(arrow) ? "dashed" : "";
    if (arcHeight !== 0) {
      // A quadratic curve rises half as high as its control point.
      const [topX, topY] = getMidpoint(arrow);
      const control: Point = [topX, topY - arcHeight];
      const head = this.drawHead(arrow, control, style);
      return [{ kind: "curve", at: [...tail, ...control, ...head.base], ...style, dash }, ...head.shapes];
    }
    const head = this.drawHead(arrow, tail, style);
    const [tailX] = tail;
    const [baseX] = head.base;
    const hasShaft = baseX > tailX;
    if (!hasShaft) return head.shapes;
    return [{ kind: "line", at: [...tail, ...head.base], ...style, dash }, ...head.shapes];
  }

  private chooseStyle(placedArrow: PlacedArrow): ArrowStyle {
    const { fate, emphasis, opacity } = placedArrow;
    const ink = getArrowColor(placedArrow);
    if (this.isHairline(placedArrow)) {
      const maxOpacity = fate === "flying" ? OPACITY_BY_AGE.at(-1)! : 1;
      return { ink, width: HAIRLINE_WIDTH, opacity: Math.min(opacity, maxOpacity) };
    }
    const minEmphasis = isCausallyRelated(placedArrow) ? Emphasis.Involved : Emphasis.None;
    return { ink, width: Math.max(STROKE_WIDTHS[emphasis], STROKE_WIDTHS[minEmphasis]), opacity };
  }

  /**
   * Draw the end of an arrow that comes from the direction of `origin`, and keep labels off it.
   * It is a cross if the message is not delivered, a hollow head while it is in transit, and otherwise a solid head.
   */
  private drawHead(arrow: PlacedArrow, origin: Point, { ink, width, opacity }: ArrowStyle): ArrowHead {
    const { tip } = arrow;
    if (!arrow.hasTip) return { shapes: [], base: tip };
    if (isUndelivered(arrow)) {
      this.labelPlacer.occupyBox(createSquareAround(tip, CROSS_RADIUS));
      return { shapes: drawCross(tip, CROSS_RADIUS, { ink, width: CROSS_STROKE_WIDTH, opacity }), base: tip };
    }
    const { markerRadius } = this.visible;
    const isInTransit = arrow.fate === "flying";
    let gapToTip = isInTransit ? 0 : markerRadius;
    if (arrow.emphasis === Emphasis.Decisive) gapToTip += DECISIVE_MARKER_GAP;
    const apex = moveTowards(tip, origin, gapToTip);
    const headLength = 1.4 * markerRadius + 1.8 * width;
    const base = moveTowards(apex, origin, headLength);
    const corners = computeHeadCorners(apex, base);
    this.labelPlacer.occupyBox(computeBoundingBox(corners));
    const hollowStyle = { ink, fill: "surface", width: Math.min(width, STROKE_WIDTHS[Emphasis.None]) };
    const headStyle = isInTransit ? hollowStyle : { fill: ink };
    return { shapes: [{ kind: "polygon", at: corners.flat(), opacity, ...headStyle }], base };
  }
}

/**
 * Keep only one of each set of arrows that look the same, because drawn on top of each other they would look darker.
 */
function dropCoincidingArrows(arrows: PlacedArrow[]): PlacedArrow[] {
  const arrowsByAppearance = new Map<string, PlacedArrow>();
  for (const arrow of arrows) {
    const { tail, tip, arcHeight, fate, relation, emphasis } = arrow;
    arrowsByAppearance.set([tail, tip, arcHeight, fate, relation, emphasis].join(), arrow);
  }
  return [...arrowsByAppearance.values()];
}

function isCausallyRelated({ relation }: PlacedArrow): boolean {
  return relation === "past" || relation === "future";
}

/** Return the corners of an arrowhead, given its apex and the middle of its base. */
function computeHeadCorners(apex: Point, [baseX, baseY]: Point): Point[] {
  const [apexX, apexY] = apex;
  const sideX = HEAD_SPREAD * (apexY - baseY);
  const sideY = HEAD_SPREAD * (baseX - apexX);
  return [apex, [baseX + sideX, baseY + sideY], [baseX - sideX, baseY - sideY]];
}
