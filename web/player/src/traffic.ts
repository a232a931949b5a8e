/**
 * Draws the messages in transit where they are at a given simulated time, for playing a run in real time.
 * The Python counterpart is `emulators/views/visualization/network/traffic.py`.
 */

import { computeTravelingTriangle, type Curve, flattenCurve, getPointOnCurve } from "./curves";
import type { Arrow, Story } from "./description";
import { getDeviceColor, type Shape } from "./drawing";
import { type Box, getCenter, moveInto, overlaps, type Point } from "./geometry";
import { MAX_MESSAGES_IN_TRANSIT } from "./link_layout";
import type { NetworkPicture } from "./network_layout";
import { type Piece, TEXT_LINE_HEIGHT } from "./sheet";
import { measureText, wrapText } from "./text_layout";

const MAX_LABELS = 4;
const MAX_LABEL_WIDTH = 14;
const LABEL_GAP = 0.7;
/** A message is drawn between these shares of its route, so that it never hides behind a disc. */
const MIN_SHARE = 0.03;
const MAX_SHARE = 0.97;
/** The share of its route that a lost message covers, unless a partition stops it. */
const LOST_SHARE = 0.6;
const TRIANGLE_SIZE = { tipDistance: 0.7, sideLength: 1.3 };

interface Journey {
  text: string;
  color: string;
  carriesToken: boolean;
  curve: Curve;
  startTime: number;
  endTime: number;
  /** The share of the curve that the message has covered at `endTime`. */
  finalShare: number;
}

interface LabelAnchor {
  position: Point;
  color: string;
}

export class Traffic {
  private readonly journeys: Journey[];

  /** The `picture` must have no messages of its own. */
  constructor(
    private readonly picture: NetworkPicture,
    private readonly tokenShapes: Shape[],
    story: Story,
    arrows: Arrow[],
  ) {
    this.journeys = arrows
      .filter(({ destination }) => picture.router.hasDevice(destination))
      .filter(({ start }) => arrows.length <= MAX_MESSAGES_IN_TRANSIT || story.pills[start]?.holds)
      .slice(0, MAX_MESSAGES_IN_TRANSIT)
      .map((arrow) => this.planJourney(story, arrow));
  }

  /**
   * Return the route of a message, the times at which it starts and ends, and how far it gets. A message that is still
   * in transit when the story ends is treated like a lost message that stops at the last event.
   */
  private planJourney({ rows, pills }: Story, { source, destination, start, end, fate }: Arrow): Journey {
    const { router } = this.picture;
    const firstEvent = rows[start]!;
    const lastEvent = end === null ? rows.at(-1)! : rows[end]!;
    return {
      text: wrapText(firstEvent.text, MAX_LABEL_WIDTH, 1).join(""),
      color: getDeviceColor(source),
      carriesToken: pills[start]?.holds ?? false,
      curve: router.findRoute(source, destination),
      startTime: firstEvent.time,
      endTime: lastEvent.time,
      finalShare: fate === "received" ? 1 : router.findPartitionBorder(source, destination) ?? LOST_SHARE,
    };
  }

  /** Draw all messages at a time, with one label for those that have the same text. */
  drawAt(time: number): Piece[] {
    const pieces: Piece[] = [];
    const anchorsByText = new Map<string, LabelAnchor>();
    for (const journey of this.journeys) {
      const { text, color, curve } = journey;
      const share = computeShare(journey, time);
      pieces.push({ shapes: [{ kind: "curve", at: flattenCurve(curve), ink: color, width: 0.09, opacity: 0.3 }] });
      pieces.push(this.drawMessage(journey, share));
      if (share < MAX_SHARE) anchorsByText.set(text, { position: getPointOnCurve(curve, share), color });
    }
    return [...this.drawLabels(anchorsByText), ...pieces];
  }

  private drawMessage({ carriesToken, curve, color }: Journey, share: number): Piece {
    if (carriesToken) return { shapes: this.tokenShapes, at: getPointOnCurve(curve, share) };
    const corners = computeTravelingTriangle(curve, share, 0, TRIANGLE_SIZE);
    return { shapes: [{ kind: "polygon", at: corners, ink: "surface", fill: color, width: 0.06 }] };
  }

  /** Draw the first few texts to the left of their messages, where there is space. */
  private drawLabels(anchorsByText: Map<string, LabelAnchor>): Piece[] {
    const { sheet } = this.picture;
    const labelBoxes: Box[] = [];
    const labels: Piece[] = [];
    for (const [text, { position: [x, y], color }] of [...anchorsByText].slice(0, MAX_LABELS)) {
      const width = measureText(text) + 0.5;
      const box = moveInto([x - width - LABEL_GAP, y - TEXT_LINE_HEIGHT / 2, width, TEXT_LINE_HEIGHT], sheet.frame);
      if (!text || !sheet.isFree(box) || labelBoxes.some((other) => overlaps(box, other))) continue;
      labelBoxes.push(box);
      labels.push({
        shapes: [
          { kind: "box", at: [...box, 0.4], ink: color, fill: "surface", width: 0.07, opacity: 0.9 },
          { kind: "text", at: getCenter(box), text, anchor: "middle" },
        ],
      });
    }
    return labels;
  }
}

/** Return the share of its route that a message has covered at a time. */
function computeShare({ startTime, endTime, finalShare }: Journey, time: number): number {
  const progress = (time - startTime) / Math.max(1, endTime - startTime);
  return Math.max(MIN_SHARE, Math.min(MAX_SHARE, progress) * finalShare);
}
