/**
 * Chooses which messages of the space-time diagram get a label, and what it says. diagram_event_labels.ts calls it.
 * The Python counterpart is `emulators/visualization/diagram/message_labels.py`.
 */

import { appendTo, compareTrueFirst } from "./collections";
import { CROWDED_ARROW_COUNT, Emphasis, getMidpoint, type PlacedArrow } from "./diagram_arrows";
import type { EventIndex } from "./diagram_event_index";
import type { Grid } from "./diagram_grid";
import {
  combinePositions, type PositionSource, proposeAlongArrow, proposeAroundBox, proposeAroundPoint,
} from "./diagram_label_positions";
import { HIGH_COST_LIMIT, type Label, type LabelPlacer, type LabelStyle, LOW_COST_LIMIT } from "./diagram_labels";
import type { VisibleEvents } from "./diagram_visible";
import { getDeviceColor } from "./drawing";
import { splitWords } from "./text_layout";

export const FAILURE_STYLE: LabelStyle = { color: "on_color", fill: "bad", outline: "bad", bold: true };

// These limits apply to a scrolling diagram. A fitted one has few arrows, and labels all that it can.
const MAX_EMPHASIZED_LABELS = 3;
const MAX_EMPHASIZED_LABELS_AT_FAILURE = 6;
const MAX_ATTEMPTS = 10;
const MAX_ATTEMPTS_IF_CROWDED = 4;
/** Once there are this many labels, only broadcasts get further ones. */
const ENOUGH_LABELS = 6;
/** An optional label may cover about one faint line. */
const MAX_OPTIONAL_COVERING_COST = 0.3;

/** How often the same text is written. */
const MAX_BROADCAST_REPEATS = 3;
const MAX_SINGLE_REPEATS = 2;
/** The distance between a label and the point at which its message is sent. */
const TAIL_CLEARANCE = 0.35;
/** The extra cost of labeling an arrow along its length when a label at its tail is preferred. */
const COST_OF_LEAVING_TAIL = 0.8;

/** The arrows that leave one point. It is never empty. */
type Fan = PlacedArrow[];

interface ArrowInFan {
  placedArrow: PlacedArrow;
  fan: Fan;
}

/** A text for some of the arrows of a fan. */
interface FanText {
  text: string;
  arrows: PlacedArrow[];
  /** Whether the text describes all arrows of the fan, so that it can stand at their common tail. */
  describesWholeFan: boolean;
}

export class MessageLabeler {
  readonly isCrowded: boolean;
  private readonly grid: Grid;
  private readonly eventIndex: EventIndex;
  private readonly fansByOrigin = new Map<string, Fan>();
  /** For each text that has been written, the columns in which its messages were sent. */
  private readonly columnsByText = new Map<string, number[]>();
  private labelCount = 0;

  constructor(
    private readonly visible: VisibleEvents,
    private readonly labelPlacer: LabelPlacer,
    arrows: PlacedArrow[],
  ) {
    this.grid = visible.grid;
    this.eventIndex = visible.eventIndex;
    this.isCrowded = arrows.length > CROWDED_ARROW_COUNT;
    for (const placedArrow of arrows) {
      if (placedArrow.relation === "concurrent") continue;
      const { source, start } = placedArrow.arrow;
      appendTo(this.fansByOrigin, `${source} ${this.eventIndex.getPosition(start)}`, placedArrow);
    }
  }

  // Emphasized messages

  /** Label the messages that stand out, the most important first. */
  labelEmphasizedMessages(): void {
    const limit = this.visible.causes.length > 0 ? MAX_EMPHASIZED_LABELS_AT_FAILURE : MAX_EMPHASIZED_LABELS;
    const labeledKeys = new Set<string>();
    for (const { placedArrow, fan } of this.listEmphasizedArrows()) {
      if (!this.grid.isFitted && labeledKeys.size >= limit) return;
      // Equal messages of one broadcast share a label, and so do equal messages of the current step.
      const group = placedArrow.emphasis === Emphasis.Current ? 0 : placedArrow.arrow.group;
      const key = `${group} ${this.formatMessage(placedArrow)}`;
      if (labeledKeys.has(key)) continue;
      labeledKeys.add(key);
      this.labelEmphasizedMessage(placedArrow, fan);
    }
  }

  /** Return the emphasized arrows with their fans, by falling emphasis. Among equals, the current message is first. */
  private listEmphasizedArrows(): ArrowInFan[] {
    const entries: ArrowInFan[] = [];
    for (const fan of this.fansByOrigin.values()) {
      for (const placedArrow of fan.filter(isEmphasized)) entries.push({ placedArrow, fan });
    }
    const currentMessage = this.eventIndex.story.rows[this.visible.currentRow]?.message;
    const isCurrent = ({ arrow }: PlacedArrow) => arrow.message === currentMessage;
    const compareArrows = (a: PlacedArrow, b: PlacedArrow) =>
      b.emphasis - a.emphasis
      || compareTrueFirst(isCurrent(a), isCurrent(b))
      || compareTrueFirst(a.fate !== "flying", b.fate !== "flying");
    return entries.sort((a, b) => compareArrows(a.placedArrow, b.placedArrow));
  }

  private labelEmphasizedMessage(placedArrow: PlacedArrow, fan: Fan): void {
    const message = this.formatMessage(placedArrow);
    const describesWholeFan = fan.every((other) => this.formatMessage(other) === message);
    this.placeLabel(placedArrow, {
      text: placedArrow.emphasis === Emphasis.Decisive ? `✗ ${message}` : message,
      style: chooseEmphasizedStyle(placedArrow),
      positions: proposeForArrow(placedArrow, describesWholeFan),
      anchor: getMidpoint(placedArrow),
    });
  }

  // Ordinary messages

  /**
   * Label the messages that are not emphasized, in order of priority. A scrolling diagram stops after a few labels or
   * attempts. The same text is written only a few times, and for single messages at most once per column.
   */
  labelOrdinaryMessages(): void {
    const maxAttempts = this.isCrowded ? MAX_ATTEMPTS_IF_CROWDED : MAX_ATTEMPTS;
    const fans = this.listUnlabeledFans().sort((a, b) => this.compareFans(a, b));
    let attempts = 0;
    for (const { text, arrows, describesWholeFan } of fans.flatMap((fan) => this.chooseTexts(fan))) {
      const isBroadcast = describesWholeFan && isVisibleBroadcast(arrows);
      const hasEnoughLabels = this.labelCount >= ENOUGH_LABELS && !isBroadcast;
      if (!this.grid.isFitted && (hasEnoughLabels || attempts >= maxAttempts)) return;

      const firstArrow = arrows[0]!;
      const labeledColumns = this.columnsByText.get(this.getRepeatKey(text, firstArrow)) ?? [];
      const isColumnLabeled = labeledColumns.includes(this.getSendColumn(firstArrow));
      if (isBroadcast && labeledColumns.length < MAX_BROADCAST_REPEATS) {
        attempts++;
        this.labelBroadcast(text, arrows, labeledColumns.length > 0);
      } else if (!isBroadcast && labeledColumns.length < MAX_SINGLE_REPEATS && !isColumnLabeled) {
        attempts++;
        this.labelSingleMessage(text, arrows.at(-1)!, describesWholeFan);
      }
    }
  }

  /**
   * Return the fans (groups of arrows that leave one point) that still need a label: those without an emphasized arrow.
   * In a fitted diagram, an arrow whose text differs from the emphasized arrows of its fan needs a label too. Each such
   * arrow is returned as a fan of its own.
   */
  private listUnlabeledFans(): Fan[] {
    const fans: Fan[] = [];
    for (const fan of this.fansByOrigin.values()) {
      const emphasizedTexts = new Set(fan.filter(isEmphasized).map((arrow) => this.formatMessage(arrow)));
      if (emphasizedTexts.size === 0) {
        fans.push(fan);
      } else if (this.grid.isFitted) {
        const differingArrows = fan.filter((arrow) => !emphasizedTexts.has(this.formatMessage(arrow)));
        for (const arrow of differingArrows) fans.push([arrow]);
      }
    }
    return fans;
  }

  /** Order fans by priority: broadcasts first, then those that involve the selected device, then the latest. */
  private compareFans(a: Fan, b: Fan): number {
    const { selectedDevice } = this.visible.options;
    const involvesSelection = (fan: Fan) =>
      fan.some(({ arrow }) => arrow.source === selectedDevice || arrow.destination === selectedDevice);
    const getFirstRow = (fan: Fan) => fan[0]!.arrow.start;
    return (
      compareTrueFirst(isVisibleBroadcast(a), isVisibleBroadcast(b)) ||
      compareTrueFirst(involvesSelection(a), involvesSelection(b)) ||
      getFirstRow(b) - getFirstRow(a)
    );
  }

  /**
   * Return the label texts for the arrows that leave one point. They share one text if their messages are equal or, in
   * a scrolling diagram, start with the same words. Otherwise, each distinct message gets its own text.
   */
  private chooseTexts(fan: Fan): FanText[] {
    const firstArrow = fan[0]!;
    if (!this.grid.isFitted && !firstArrow.hasTail) return this.chooseTextsOfClippedFan(fan);
    const arrowsByText = new Map(fan.map((arrow) => [this.formatMessage(arrow), arrow]));
    if (arrowsByText.size === 1) {
      return [{ text: this.formatMessage(firstArrow), arrows: fan, describesWholeFan: true }];
    }
    const commonStart = findCommonStart([...arrowsByText.keys()]);
    if (commonStart && !this.grid.isFitted) {
      return [{ text: `${commonStart} …`, arrows: fan, describesWholeFan: true }];
    }
    return Array.from(arrowsByText, ([text, arrow]) => ({ text, arrows: [arrow], describesWholeFan: false }));
  }

  /**
   * Return at most one label text for a fan of arrows whose common tail is beyond the left edge. The text goes on an
   * arrow that is longer than a column, and names the sender, because the tail is not there to show who that is.
   */
  private chooseTextsOfClippedFan(fan: Fan): FanText[] {
    const longArrow = fan.findLast(({ tail: [tailX], tip: [tipX] }) => tipX - tailX > this.grid.axis.columnWidth);
    if (!longArrow) return [];
    const sender = this.visible.step.devices[longArrow.arrow.source];
    const message = this.formatMessage(longArrow);
    const text = sender ? `${message}, from ${sender.name || sender.label}` : message;
    return [{ text, arrows: [longArrow], describesWholeFan: false }];
  }

  /**
   * Label the arrows of a broadcast. With `isRepeat`, the diagram already shows this text, so the label needs a good
   * position or is left out. Otherwise, a text that does not fit is shortened to its first word.
   */
  private labelBroadcast(text: string, fan: Fan, isRepeat: boolean): void {
    const firstArrow = fan[0]!;
    const style = { color: getDeviceColor(firstArrow.arrow.source), bold: true };
    const positions = this.proposeForBroadcast(fan);
    if (this.placeOptionalLabel(firstArrow, { text, style, positions }) || isRepeat) return;
    // Anywhere else, a label that covers an arrow would seem to belong to that arrow.
    const aroundTail = proposeAroundPoint(firstArrow.tail, TAIL_CLEARANCE);
    const label = { text, style, positions: aroundTail, maxCost: HIGH_COST_LIMIT };
    const isPlaced = this.placeLabel(firstArrow, label);
    const words = splitWords(text);
    if (!isPlaced && words.length > 1) {
      label.text = `${stripTrailingPunctuation(words[0]!)} …`;
      if (!this.columnsByText.has(this.getRepeatKey(label.text, firstArrow))) this.placeLabel(firstArrow, label);
    }
  }

  /** Propose positions at the tail of a fan, and beside its outermost arrows unless the diagram is crowded. */
  private proposeForBroadcast(fan: Fan): PositionSource {
    const aroundTail = proposeAroundPoint(fan[0]!.tail, TAIL_CLEARANCE);
    if (this.isCrowded) return aroundTail;
    const topToBottom = [...fan].sort(({ tip: [, y1] }, { tip: [, y2] }) => y1 - y2);
    const outerArrows = [topToBottom[0]!, topToBottom.at(-1)!];
    const alongOuterArrows = outerArrows.map(({ tail, tip }) => proposeAlongArrow(tail, tip, COST_OF_LEAVING_TAIL));
    return combinePositions(aroundTail, ...alongOuterArrows);
  }

  private labelSingleMessage(text: string, placedArrow: PlacedArrow, prefersTail: boolean): void {
    const style = { color: getDeviceColor(placedArrow.arrow.source) };
    this.placeOptionalLabel(placedArrow, { text, style, positions: proposeForArrow(placedArrow, prefersTail) });
  }

  // Shared by all messages

  /** Return the content of a message. If it was changed in transit, return both versions. */
  private formatMessage({ arrow, fate }: PlacedArrow): string {
    const sentText = this.eventIndex.getEvent(arrow.start).text;
    if (fate !== "received") return sentText;
    const receivedText = this.eventIndex.getEvent(arrow.end!).text;
    return receivedText === sentText ? sentText : `${receivedText} instead of ${sentText}`;
  }

  /** Place the label of an arrow only if it has a good position, and return whether it has. */
  private placeOptionalLabel(arrow: PlacedArrow, label: Label): boolean {
    const maxCoveringCost = this.grid.isFitted ? Infinity : MAX_OPTIONAL_COVERING_COST;
    return this.placeLabel(arrow, { ...label, maxCost: LOW_COST_LIMIT, maxCoveringCost });
  }

  /** Place the label of an arrow and count it towards the limits. Return whether it has found a position. */
  private placeLabel(arrow: PlacedArrow, label: Label): boolean {
    if (!this.labelPlacer.placeLabel(label)) return false;
    appendTo(this.columnsByText, this.getRepeatKey(label.text, arrow), this.getSendColumn(arrow));
    this.labelCount++;
    return true;
  }

  /**
   * Return a key that is equal for labels that repeat each other. In a fitted diagram, each column counts separately.
   */
  private getRepeatKey(text: string, arrow: PlacedArrow): string {
    return this.grid.isFitted ? `${this.getSendColumn(arrow)} ${text}` : text;
  }

  private getSendColumn({ arrow }: PlacedArrow): number {
    return this.eventIndex.getColumn(arrow.start);
  }
}

function isEmphasized(arrow: PlacedArrow): boolean {
  return arrow.emphasis !== Emphasis.None;
}

/** Return whether a fan has several arrows, and their common tail is in view. */
function isVisibleBroadcast(fan: Fan): boolean {
  return fan.length > 1 && fan[0]!.hasTail;
}

function chooseEmphasizedStyle({ arrow, emphasis }: PlacedArrow): LabelStyle {
  if (emphasis === Emphasis.Decisive) return FAILURE_STYLE;
  const color = getDeviceColor(arrow.source);
  if (emphasis === Emphasis.Current) return { color: "on_color", fill: color, outline: color, bold: true };
  return { color, outline: color };
}

/** Propose positions along an arrow. With `prefersTail`, positions around its tail come first, if that is in view. */
function proposeForArrow(arrow: PlacedArrow, prefersTail: boolean): PositionSource {
  const { tail, tip, arcHeight } = arrow;
  const startsAtTail = prefersTail && arrow.hasTail;
  const baseCost = startsAtTail ? COST_OF_LEAVING_TAIL : 0;
  const alongArrow = arcHeight > 0
    ? proposeAroundBox([...getMidpoint(arrow), 0, arcHeight], [0.25, 0.9])
    : proposeAlongArrow(tail, tip, baseCost);
  return startsAtTail ? combinePositions(proposeAroundPoint(tail, TAIL_CLEARANCE), alongArrow) : alongArrow;
}

function stripTrailingPunctuation(text: string): string {
  return text.replace(/[,:;]+$/, "");
}

/** Return the words that all texts start with, up to the first opening bracket. */
function findCommonStart(texts: string[]): string {
  const [firstWords = [], ...otherWordLists] = texts.map(splitWords);
  const commonWords: string[] = [];
  for (const [index, word] of firstWords.entries()) {
    if (otherWordLists.some((words) => words[index] !== word)) break;
    commonWords.push(word);
  }
  const beforeBracket = commonWords.join(" ").replace(/ ?[([{].*/, "");
  return stripTrailingPunctuation(beforeBracket);
}
