/**
 * Chooses which messages of the space-time diagram get a label, and where it may lie.
 *
 * A label lies on its own arrow, or at the point from which its broadcast starts. An ordinary one is left out if it
 * would touch an arrow that it does not describe. Equal messages of one column share a label.
 * The Python counterpart is `emulators/views/visualization/diagram/message_labels.py`.
 */

import { appendTo, compareTrueFirst } from "./collections";
import { CROWDED_ARROW_COUNT, Emphasis, getArrowColor, getMidpoint, type PlacedArrow } from "./diagram_arrows";
import {
  combinePositions, type PositionSource, proposeAroundBox, proposeAtTail, proposeOnArrow,
} from "./diagram_label_positions";
import {
  ARROW_COST, BOLD_ARROW_COST, ESSENTIAL, type LabelPlacer, type LabelStyle, LINE_COST, MARKER_COST,
} from "./diagram_labels";
import type { VisibleEvents } from "./diagram_visible";
import type { Point } from "./geometry";

const MAX_ESSENTIAL_LABELS = 3;
/** How many labels a scrolling diagram tries to place, so that a frame stays quick. */
const MAX_ATTEMPTS = 14;
const MAX_ATTEMPTS_IF_CROWDED = 8;
const GAP_TO_OTHER_TAIL = 0.6;
const GAP_TO_TIP = 0.36;
/** At this distance, a label clears the heads of messages that are on their way to the lane. */
const FAR_GAP_TO_TIP = 1.3;
const GAP_TO_FAILURE_MARKER = 0.76;

/** The arrows of equal messages that leave the same point and stand out equally. */
interface Bundle {
  text: string;
  arrows: PlacedArrow[];
  first: PlacedArrow;
  /** Whether that point is in view, several messages leave it, and all of them have this text. */
  isBroadcast: boolean;
}

export class MessageLabeler {
  /** The most important comes first. */
  private readonly bundles: Bundle[];
  private readonly labeledColumnsAndTexts = new Set<string>();
  private readonly tails: Point[];
  private attemptsLeft: number;

  constructor(
    private readonly visible: VisibleEvents,
    private readonly labelPlacer: LabelPlacer,
    arrows: PlacedArrow[],
  ) {
    this.attemptsLeft = arrows.length > CROWDED_ARROW_COUNT ? MAX_ATTEMPTS_IF_CROWDED : MAX_ATTEMPTS;
    this.tails = arrows.filter((arrow) => arrow.hasTail).map((arrow) => arrow.tail);
    for (const arrow of arrows) this.addObstacles(arrow);
    this.bundles = this.bundleArrows(arrows).sort((a, b) => this.compareBundles(a, b));
  }

  /** Return the content of a message. If it was changed in transit, return both versions. Mention a hold. */
  private formatMessage(placedArrow: PlacedArrow): string {
    const { start, fault, end } = placedArrow.arrow;
    const { eventIndex, grid } = this.visible;
    const latestRow = [end, fault].find((row) => (row ?? Infinity) < grid.axis.rowCount) ?? start;
    const sentText = eventIndex.getEvent(start).text;
    const { text } = eventIndex.getEvent(latestRow);
    const content = text === sentText ? text : `${text} instead of ${sentText}`;
    return this.isHeld(placedArrow) ? `${content} (held back)` : content;
  }

  private isHeld({ arrow }: PlacedArrow): boolean {
    return this.visible.step.held?.includes(arrow.message) ?? false;
  }

  /** Tell the label placer about the straight pieces of an arrow. A concurrent one is faint, and may be covered. */
  private addObstacles(arrow: PlacedArrow): void {
    const text = this.formatMessage(arrow);
    let cost = arrow.emphasis === Emphasis.None ? ARROW_COST : BOLD_ARROW_COST;
    if (arrow.relation === "concurrent") cost = LINE_COST;
    if (arrow.arcHeight !== 0) {
      this.labelPlacer.addObstacle([arrow.tail, getMidpoint(arrow)], cost, text);
      this.labelPlacer.addObstacle([getMidpoint(arrow), arrow.tip], cost, text);
    } else {
      this.labelPlacer.addObstacle([arrow.tail, arrow.tip], cost, text);
    }
  }

  /** Return the bundles that may get a label. Concurrent messages get none. */
  private bundleArrows(allArrows: PlacedArrow[]): Bundle[] {
    const textsByTail = new Map<string, string[]>();
    const arrowsByKey = new Map<string, PlacedArrow[]>();
    for (const arrow of allArrows) {
      const text = this.formatMessage(arrow);
      appendTo(textsByTail, arrow.tail.join(), text);
      if (arrow.relation !== "concurrent") appendTo(arrowsByKey, [arrow.tail, arrow.emphasis, text].join(), arrow);
    }
    return Array.from(arrowsByKey.values(), (arrows) => {
      const first = arrows[0]!;
      const text = this.formatMessage(first);
      const texts = textsByTail.get(first.tail.join())!;
      const isBroadcast = first.hasTail && texts.length > 1 && texts.every((other) => other === text);
      return { text, arrows, first, isBroadcast };
    });
  }

  private compareBundles(a: Bundle, b: Bundle): number {
    const { currentRow, options: { selectedDevice } } = this.visible;
    const isCurrent = ({ arrows }: Bundle) => arrows.some(({ arrow }) => [arrow.start, arrow.end].includes(currentRow));
    const isPendingCause = ({ first }: Bundle) => first.emphasis !== Emphasis.None && first.fate === "flying";
    const involvesSelection = ({ arrows }: Bundle) =>
      arrows.some(({ arrow }) => arrow.source === selectedDevice || arrow.destination === selectedDevice);
    return (
      b.first.emphasis - a.first.emphasis ||
      compareTrueFirst(this.isHeld(a.first), this.isHeld(b.first)) ||
      compareTrueFirst(isCurrent(a), isCurrent(b)) ||
      compareTrueFirst(!isPendingCause(a), !isPendingCause(b)) ||
      compareTrueFirst(a.isBroadcast, b.isBroadcast) ||
      compareTrueFirst(involvesSelection(a), involvesSelection(b)) ||
      b.first.arrow.start - a.first.arrow.start
    );
  }

  /** Label the messages that are current, held back or part of a failure. */
  labelEmphasizedMessages(): void {
    for (const bundle of this.bundles) {
      const { emphasis } = bundle.first;
      if (emphasis >= Emphasis.Current && this.labeledColumnsAndTexts.size < MAX_ESSENTIAL_LABELS) {
        this.label(bundle, ESSENTIAL);
      } else if (emphasis !== Emphasis.None || this.isHeld(bundle.first)) {
        this.label(bundle, BOLD_ARROW_COST);
      }
    }
  }

  /** Label the other messages, as far as there is room away from the send points of others. */
  labelOrdinaryMessages(): void {
    for (const { first: { tail: [x, y] }, text } of this.bundles) {
      this.labelPlacer.addObstacle([[x, y - GAP_TO_OTHER_TAIL], [x, y + GAP_TO_OTHER_TAIL]], ARROW_COST, text);
    }
    for (const bundle of this.bundles) {
      if (bundle.first.emphasis === Emphasis.None) this.label(bundle, ARROW_COST);
    }
  }

  private label(bundle: Bundle, costLimit: number): void {
    const { labelPlacer } = this;
    const { first } = bundle;
    const columnAndText = `${this.visible.eventIndex.getColumn(first.arrow.start)} ${bundle.text}`;
    const mayTry = this.attemptsLeft > 0 || this.visible.grid.isFitted;
    // Each cause of a failure gets a label of its own.
    const isRepeat = this.labeledColumnsAndTexts.has(columnAndText) && first.emphasis !== Emphasis.Involved;
    if (isRepeat || !mayTry) return;
    this.attemptsLeft--;

    const text = first.emphasis === Emphasis.Decisive ? `✗ ${bundle.text}` : bundle.text;
    const style = chooseStyle(bundle);
    let positions = proposeForBundle(bundle, this.tails);
    let isPlaced = labelPlacer.placeLabel({ text, style, positions, costLimit: Math.min(costLimit, MARKER_COST) });
    if (!isPlaced && costLimit === ESSENTIAL) {
      positions = combinePositions(positions, proposeBesideArrow(first));
      isPlaced = labelPlacer.placeLabel({ text, style, positions, costLimit: MARKER_COST });
    }
    if (!isPlaced && costLimit === ESSENTIAL) {
      // Even a gap is better than covering a marker.
      positions = combinePositions(positions, proposeAroundBox([...first.tip, 0, 0], [FAR_GAP_TO_TIP]));
      isPlaced = labelPlacer.placeLabel({ text, style, positions, costLimit });
    }
    if (isPlaced) this.labeledColumnsAndTexts.add(columnAndText);
  }
}

function chooseStyle({ arrows, first }: Bundle): LabelStyle {
  // The label of a broadcast is only red if all of its arrows are.
  const color = arrows.map(getArrowColor).find((other) => other !== "bad") ?? "bad";
  if (first.emphasis >= Emphasis.Current) return { color: "on_color", fill: color, outline: color, bold: true };
  return { color: "text", outline: color };
}

/** Propose positions at the start of a broadcast, and on the top and the bottom arrow. */
function proposeForBundle({ arrows, isBroadcast }: Bundle, tails: Point[]): PositionSource {
  const topToBottom = [...arrows].sort(({ tip: [, y1] }, { tip: [, y2] }) => y1 - y2);
  const sources = [proposeOnArrow(topToBottom[0]!)];
  if (arrows.length > 1) sources.push(proposeOnArrow(topToBottom.at(-1)!));
  if (isBroadcast) sources.unshift(proposeAtTail(arrows, tails));
  return combinePositions(...sources);
}

/** Propose positions at the middle and the ends of an arrow that is too short to carry a label. */
function proposeBesideArrow(arrow: PlacedArrow): PositionSource {
  const atMiddle = proposeAroundBox([...getMidpoint(arrow), 0, 0], [0]);
  const gap = arrow.emphasis === Emphasis.Decisive ? GAP_TO_FAILURE_MARKER : GAP_TO_TIP;
  const atTip = proposeAroundBox([...arrow.tip, 0, 0], [gap]);
  return combinePositions(atMiddle, proposeAtTail([arrow]), atTip);
}
