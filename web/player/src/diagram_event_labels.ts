/**
 * Decides which texts the space-time diagram has, and in which order they are placed. Earlier ones get the better
 * positions. The Python counterpart is `emulators/views/visualization/diagram/event_labels.py`.
 */

import { compareTrueFirst } from "./collections";
import type { PlacedArrow } from "./diagram_arrows";
import { MIN_LABELED_COLUMN_WIDTH } from "./diagram_axis";
import type { OperationBar } from "./diagram_events";
import type { Grid } from "./diagram_grid";
import { combinePositions, proposeAroundBox, proposeAroundPoint, proposeBetween } from "./diagram_label_positions";
import {
  ARROW_COST, BOLD_ARROW_COST, ESSENTIAL, type LabelPlacer, type LabelStyle, MARKER_COST,
} from "./diagram_labels";
import { MessageLabeler } from "./diagram_message_labels";
import type { VisibleEvents } from "./diagram_visible";
import type { Box, Point } from "./geometry";

const CAUSALITY_LEGEND = "◄ past · ► future · ○ concurrent";
const UNFINISHED_NOTE = "not finished";

const FAILURE_STYLE: LabelStyle = { color: "on_color", fill: "bad", outline: "bad", bold: true };
const PARTITION_STYLE: LabelStyle = { color: "bad", bold: true, isOneLine: true };
const ACTION_STYLE: LabelStyle = { color: "text", fill: "lit", bold: true };
const LEGEND_STYLE: LabelStyle = { color: "text", fill: "line", isOneLine: true };
const MUTED_STYLE: LabelStyle = { color: "muted" };

const LEFT_TO_RIGHT_ALIGNMENTS = [0, 0.25, 0.5, 0.75, 1];
const MAX_PARTITION_LABELS = 6;
/** This many of the latest actions are always labeled in a scrolling diagram, and older ones only if there is space. */
const MAX_ESSENTIAL_ACTION_LABELS = 3;
/** A crash or partition that is narrower than this may go without a label. */
const MIN_LABELED_SPAN_WIDTH = 2;

/** What has been drawn, and may need a label. */
export interface DiagramContent {
  arrows: PlacedArrow[];
  /** The point of each event, by its row. */
  eventPoints: Map<number, Point>;
  bars: OperationBar[];
  /** The points of each snapshot's cut, by its name. */
  snapshotCuts: Map<string, Point[]>;
}

export class EventLabeler {
  private readonly grid: Grid;
  private readonly messageLabeler: MessageLabeler;

  constructor(
    private readonly visible: VisibleEvents,
    private readonly labelPlacer: LabelPlacer,
    private readonly content: DiagramContent,
  ) {
    this.grid = visible.grid;
    this.messageLabeler = new MessageLabeler(visible, labelPlacer, content.arrows);
  }

  /** Place all labels, the most important first. */
  labelAll(): void {
    const hasWideColumns = this.grid.isFitted || this.grid.axis.columnWidth >= MIN_LABELED_COLUMN_WIDTH;
    if (this.visible.options.getRelation) this.placeCausalityLegend();
    const narrowBars: OperationBar[] = [];
    for (const bar of this.content.bars) {
      if (!this.labelInsideBar(bar, this.formatBarText(bar))) narrowBars.push(bar);
    }
    this.labelFailure();
    this.messageLabeler.labelEmphasizedMessages();
    this.labelPartitions();
    this.labelUserActions();
    if (hasWideColumns) {
      for (const bar of narrowBars.reverse()) this.labelBesideBar(bar);
    }
    this.labelSnapshots();
    this.labelOutages();
    if (hasWideColumns) this.messageLabeler.labelOrdinaryMessages();
  }

  /** Explain the markers of causes and effects, at the bottom edge or else at the top. */
  private placeCausalityLegend(): void {
    const [left, top, width, height] = this.labelPlacer.area;
    const inset = 0.65;
    const proposeAt = (y: number) => proposeBetween(left, left + width, y, LEFT_TO_RIGHT_ALIGNMENTS);
    const positions = combinePositions(proposeAt(top + height - inset), proposeAt(top + inset));
    this.labelPlacer.placeLabel({ text: CAUSALITY_LEGEND, style: LEGEND_STYLE, positions });
  }

  // Operations

  private formatBarText({ span, isWrong }: OperationBar): string {
    const text = this.visible.eventIndex.formatOperation(span, this.grid.axis.rowCount);
    return isWrong ? `✗ ${text}` : text;
  }

  /** Write a text into the bar of an operation. Return false if it does not fit. */
  private labelInsideBar(bar: OperationBar, text: string): boolean {
    const { labelPlacer } = this;
    const { box, isFinished } = bar;
    const [left, top, width, height] = box;
    // The pointed end of an unfinished bar has no room for text.
    const right = left + width - (isFinished ? 0.1 : 0.6);
    const y = top + height / 2;
    const style = { color: bar.isFilled ? "on_color" : chooseBarInk(bar), fill: "", bold: true, isOneLine: true };
    const alignments = isFinished ? [0.5, 1, 0] : [0, 0.1, 0.5];
    const positions = proposeBetween(left + 0.1, right, y, alignments);
    if (!labelPlacer.placeLabel({ text, style, positions, container: box })) return false;

    if (!isFinished && this.visible.isProminent(bar.span)) {
      const atRightEnd = proposeBetween(left, right, y, [1]);
      const note = { text: UNFINISHED_NOTE, style: { ...style, bold: false }, positions: atRightEnd, container: box };
      if (!labelPlacer.placeLabel(note)) {
        labelPlacer.placeLabel({ text: UNFINISHED_NOTE, style: MUTED_STYLE, positions: proposeAroundBox(box, [0.15]) });
      }
    }
    return true;
  }

  /** Write the text of an operation above or below its bar, but not along that of another operation. */
  private labelBesideBar(bar: OperationBar): void {
    const positions = proposeAroundBox(bar.box, [0.15, 0.8]);
    const isEssential = this.visible.isProminent(bar.span) || bar.rows.includes(this.visible.currentRow);
    const label = {
      text: this.formatBarText(bar),
      style: { color: chooseBarInk(bar), bold: true },
      positions,
      costLimit: isEssential ? ESSENTIAL : BOLD_ARROW_COST,
    };
    if (!this.labelPlacer.placeLabel({ ...label, container: this.findOwnStretch(bar) })) {
      if (isEssential) this.labelPlacer.placeLabel(label);
      else this.labelInsideBar(bar, bar.span.text);
    }
    if (!bar.isFinished && this.visible.isProminent(bar.span)) {
      this.labelPlacer.placeLabel({ text: UNFINISHED_NOTE, style: MUTED_STYLE, positions });
    }
  }

  /** Return the columns in which a label runs along a bar more than along its neighbors. */
  private findOwnStretch({ span, box: [, , ownWidth] }: OperationBar): Box {
    let left = 0;
    let right = this.grid.width;
    for (const { span: other, box: [x, , width] } of this.content.bars) {
      if (other.device !== span.device) continue;
      if (other.start < span.start) left = Math.max(left, x + width - ownWidth / 2);
      if (other.start > span.start) right = Math.min(right, x + ownWidth / 2);
    }
    return [left, 0, right - left, this.grid.bottom];
  }

  private findBar(row: number): OperationBar | undefined {
    return this.content.bars.findLast((bar) => bar.rows.includes(row));
  }

  // The failure

  /** Say what happens in the events that contribute to the failure, starting with the one that completes it. */
  private labelFailure(): void {
    const { decisive } = this.visible.focus;
    const notes = this.collectFailureNotes();
    const rows = [...notes.keys()].sort((a, b) => compareTrueFirst(a === decisive, b === decisive) || a - b);
    for (const row of rows) this.placeFailureNote(row, notes.get(row)!);
  }

  /**
   * Return the texts to write beside the events of the failure, by row. These are the failure's own notes. Any other
   * event that contributes to the failure gets its usual sentence, unless an arrow or an operation's bar already
   * describes it.
   */
  private collectFailureNotes(): Map<number, string> {
    const { focus, eventIndex } = this.visible;
    const notes = new Map(focus.notes);
    for (const row of [focus.decisive, ...focus.guilty]) {
      if (notes.has(row) || !this.content.eventPoints.has(row)) continue;
      const isDescribed = this.findBar(row) !== undefined || eventIndex.getEvent(row).message !== 0;
      if (!isDescribed) notes.set(row, eventIndex.story.words[row]!);
    }
    return notes;
  }

  /** Place a note at the bar of an event's operation, or else at its point. */
  private placeFailureNote(row: number, text: string): void {
    const { labelPlacer } = this;
    const { decisive, guilty } = this.visible.focus;
    const bar = this.findBar(row);
    if (bar) {
      const style = row === decisive ? { color: "bad", bold: true } : { color: "text" };
      labelPlacer.placeLabel({ text, style, positions: proposeAroundBox(bar.box, [0.2, 0.8]), costLimit: ESSENTIAL });
      return;
    }
    const point = this.content.eventPoints.get(row);
    if (!point) return;
    const positions = proposeAroundPoint(point, 0.7);
    if (row === decisive) {
      labelPlacer.placeLabel({ text: `✗ ${text}`, style: FAILURE_STYLE, positions, costLimit: ESSENTIAL });
    } else {
      const style = { color: "text", outline: guilty.includes(row) ? "bad" : "muted" };
      labelPlacer.placeLabel({ text, style, positions });
    }
  }

  // Other events

  /**
   * Write the name of each partition on its border line, the latest partition first. In a scrolling diagram, a
   * partition that has healed is named only if there is a good position for the label.
   */
  private labelPartitions(): void {
    const { grid } = this;
    const latestPartitions = this.visible.partitions.slice(-MAX_PARTITION_LABELS).reverse();
    for (const span of latestPartitions) {
      const [left, right] = grid.getExtent(span);
      const isHealed = grid.hasEnded(span);
      const startsInView = left > grid.left;
      const hasBorder = grid.findPartitionBorders(span.partition).length > 0;
      const hasLongBorder = hasBorder && right - left >= MIN_LABELED_SPAN_WIDTH;
      if (isHealed && !startsInView && !hasLongBorder) continue;

      const y = grid.getPartitionLabelY(span.partition);
      const onBorder = proposeBetween(left + 0.5, right - 0.3, y, LEFT_TO_RIGHT_ALIGNMENTS);
      const nearStart = proposeAroundPoint([left, y], 0.3);
      // A cut link is marked only where it begins, so its name has to stay there.
      const isCutInView = startsInView && !hasBorder;
      const positions = isCutInView ? nearStart : combinePositions(onBorder, nearStart);
      const costLimit = isHealed && !grid.isFitted && !isCutInView ? ARROW_COST : MARKER_COST;
      this.labelPlacer.placeLabel({ text: span.text, style: PARTITION_STYLE, positions, costLimit });
    }
  }

  /** Say what the user has done, the latest first. An action with several events in one step is labeled once. */
  private labelUserActions(): void {
    const labeledKeys = new Set<string>();
    for (const [row, point] of [...this.content.eventPoints].reverse()) {
      const event = this.visible.eventIndex.getEvent(row);
      const action = event.kind === "request" ? event.text : event.action || this.visible.kinds.action_labels[event.kind];
      // The text of a duplicate is that of the copy, which labels the copy's own arrow.
      const text = event.message && event.kind !== "duplicate" ? `you: ${action} ${event.text}` : `you: ${action}`;
      const key = `${event.step} ${text}`;
      if (!event.by_person || action === undefined || labeledKeys.has(key)) continue;
      if (event.kind === "heal" && row + 1 < this.visible.step.rows) {
        // Moving a device to the other side heals one partition and begins another at once.
        const { kind, step, time } = this.visible.eventIndex.getEvent(row + 1);
        if (step === event.step && time === event.time && ["partition", "heal"].includes(kind)) continue;
      }

      const isEssential = labeledKeys.size < MAX_ESSENTIAL_ACTION_LABELS || this.grid.isFitted;
      const costLimit = isEssential ? ESSENTIAL : BOLD_ARROW_COST;
      const positions = proposeAroundPoint(point, 0.5);
      // The message is only named where that covers no arrow.
      const label = { text, style: ACTION_STYLE, positions, costLimit: ARROW_COST };
      if (!this.labelPlacer.placeLabel(label)) this.labelPlacer.placeLabel({ ...label, text: `you: ${action}`, costLimit });
      labeledKeys.add(key);
    }
  }

  /** Write the name of each snapshot at one of the points of its cut. */
  private labelSnapshots(): void {
    for (const [text, points] of this.content.snapshotCuts) {
      const visiblePoints = points.filter(([x]) => this.grid.left <= x && x <= this.grid.width);
      const positions = combinePositions(...visiblePoints.map((point) => proposeAroundPoint(point, 0.9)));
      this.labelPlacer.placeLabel({ text, style: { color: "inside", bold: true }, positions });
    }
  }

  /** Label the crashes and pauses that have no label yet, either as part of the failure or as an action of the user. */
  private labelOutages(): void {
    const { grid } = this;
    const { spans, focus, eventIndex } = this.visible;
    for (const span of spans) {
      if (span.kind !== "crashed" && span.kind !== "paused") continue;
      const hasFailureNote = this.content.eventPoints.has(span.start) && focus.guilty.includes(span.start);
      const hasActionLabel = eventIndex.getEvent(span.start).by_person && this.content.eventPoints.has(span.start);
      const [left, right] = grid.getExtent(span);
      const width = right - left;
      if (hasFailureNote || hasActionLabel || width <= MIN_LABELED_SPAN_WIDTH) continue;
      const nearStart: Point = [left + Math.min(2.5, width / 2), grid.getLaneY(span.device)];
      const positions = proposeAroundPoint(nearStart, 0.1);
      const isCrash = span.kind === "crashed";
      // A pause with a text is a slowdown.
      const text = isCrash ? "crashed" : span.text || "paused";
      this.labelPlacer.placeLabel({ text, style: { color: isCrash ? "bad" : "text" }, positions });
    }
  }
}

function chooseBarInk({ isWrong }: OperationBar): string {
  return isWrong ? "bad" : "text";
}
