/**
 * Draws the links and messages of the network picture, along the curves of link_routing.ts and with the labels of
 * link_labels.ts. The Python counterpart is `emulators/views/visualization/network/link_layout.py`.
 */

import type { Link, Pill } from "./board";
import { appendTo, compareTrueFirst } from "./collections";
import {
  approximateCurve, computeArrowheadCorners, computeTravelingTriangle, type Curve, flattenCurve, getPointOnCurve,
  isBent,
} from "./curves";
import { drawCross, getDeviceColor, type Shape } from "./drawing";
import { createBoxAround, interpolate, measureDistance, moveTowards, type Point, type Segment } from "./geometry";
import { type DrawnMessage, LinkLabeler } from "./link_labels";
import type { LinkRouter } from "./link_routing";
import type { Piece, Sheet } from "./sheet";

/** The most pills for current messages. Among more messages in transit than this, only copies have pills. */
const MAX_PILLS = 4;
/** Up to this many arrows or messages get careful treatment: they make detours, and labels keep off them. */
const FEW_ARROWS = 12;
/** More messages in transit than this share one sign per channel, if that leaves few enough. */
export const MAX_MESSAGES_IN_TRANSIT = 20;
/** Messages that are lost closer to each other than this share a cross. */
const MIN_CROSS_DISTANCE = 1.2;
const SOLID_HEAD_SIZE = 1.1;
const OPEN_HEAD_SIZE = 0.75;
const IN_TRANSIT_TRIANGLE = { tipDistance: 0.5, sideLength: 1 };
/** Among freely placed devices, messages in transit keep to the right of their channel by this much. */
const IN_TRANSIT_OFFSET = 0.6;

/** A message in transit, with the row in which it was sent. */
export interface MessageInTransit {
  source: number;
  destination: number;
  row: number;
}

export interface LinkContent {
  /** Cut links, pointers and other lines that are not messages. */
  links: Link[];
  currentMessages: Link[];
  messagesInTransit: MessageInTransit[];
  /** The device whose messages in transit stand out if there are many, or `NOBODY`. */
  mainDevice: number;
}

interface DrawnLink {
  link: Link;
  curve: Curve;
}

export class LinkLayout {
  private readonly labeler: LinkLabeler;
  private readonly isTable: boolean;
  private readonly inTransitOffset: number;
  /** The segments of the arrows that labels try not to cover. */
  private readonly avoidedLines: Segment[] = [];
  private readonly crossPositions: Point[] = [];
  /** The control points of the arrows so far, by the pair of devices that they connect. */
  private readonly controlsByPair = new Map<string, Point[]>();

  constructor(
    private readonly sheet: Sheet,
    private readonly router: LinkRouter,
    private readonly getPill: (row: number) => Pill,
    private readonly tokenShapes: Shape[],
  ) {
    this.labeler = new LinkLabeler(sheet, router.isTable);
    this.isTable = router.isTable;
    this.inTransitOffset = this.isTable ? 0 : IN_TRANSIT_OFFSET;
  }

  /** Draw everything. Current messages get the first choice of places for labels, then links, then other messages. */
  drawAll(content: LinkContent): void {
    const { labeler, avoidedLines } = this;
    const drawnLinks = content.links.map((link) => this.drawLink(link));
    const messagesInTransit = this.drawMessagesInTransit(this.selectMessagesInTransit(content), content.mainDevice);
    const arrows = drawnLinks.filter(({ link }) => link.head !== "");
    this.keepLabelsOff(arrows.slice(0, FEW_ARROWS));
    this.drawCurrentMessages(content.currentMessages);

    for (const { link, curve } of drawnLinks) labeler.labelLink(link, curve, avoidedLines);
    // Labels that have found no place may now cover arrows.
    for (const { link, curve } of drawnLinks) labeler.labelLink(link, curve, []);
    const labeledMessages = messagesInTransit.filter(({ pill }) => pill.is_copy || messagesInTransit.length <= MAX_PILLS);
    for (const message of labeledMessages.slice(0, MAX_PILLS)) {
      const position = getPointOnCurve(message.curve, message.share, this.inTransitOffset);
      labeler.labelMessageInTransit(message, position, avoidedLines);
    }
  }

  private keepLabelsOff(links: DrawnLink[]): void {
    for (const { curve } of links) this.avoidedLines.push(...approximateCurve(curve));
  }

  // Links and their heads

  /**
   * Draw a link with its arrowhead, and return it with its curve. `link.reach` is the fraction of the curve at which
   * the head stands. The curve beyond the head is drawn faintly.
   */
  private drawLink(link: Link): DrawnLink {
    const { pen, head } = link;
    const curve = this.routeLink(link);
    const isLoop = link.source === link.destination;
    const reach = isLoop ? 1 : link.reach;
    // The part of a curve up to a share is a curve again, with this control point.
    const control = interpolate(curve.start, curve.control, reach);
    const tip = getPointOnCurve(curve, reach);
    const maxHeadSize = head === "solid" ? SOLID_HEAD_SIZE : OPEN_HEAD_SIZE;
    const headSize = Math.min(maxHeadSize, 0.5 + 0.5 * measureDistance(control, tip));
    const shaftEnd = head === "solid" ? moveTowards(tip, control, 0.6 * headSize) : tip;
    const shaft: Shape = { ...pen, at: [...curve.start, ...control, ...shaftEnd] };

    const shapes: Shape[] = [];
    // An opaque line keeps the channel from showing through the gaps of a dotted pointer.
    if (head === "open") shapes.push({ ...shaft, ink: "surface", dash: "" });
    shapes.push(shaft);
    if (reach < 1) {
      const remainder = { start: tip, control: interpolate(curve.control, curve.end, reach), end: curve.end };
      shapes.push({ ...pen, at: flattenCurve(remainder), width: 0.1, opacity: 0.35 });
    }
    if (head) {
      shapes.push(...this.drawHead(link, tip, control, headSize));
      this.sheet.occupiedBoxes.push(createBoxAround(moveTowards(tip, control, 0.2), 1.2, 1.2));
    }
    this.sheet.addToBackground(...shapes);
    return { link, curve };
  }

  /** Return the curve of a link. Several arrows between the same two devices get different curves. */
  private routeLink({ source, destination, head }: Link): Curve {
    if (!head) return this.router.findRoute(source, destination);
    const pair = `${Math.min(source, destination)} ${Math.max(source, destination)}`;
    const earlierControls = this.controlsByPair.get(pair) ?? [];
    const curve = this.router.findRoute(source, destination, { earlierControls });
    appendTo(this.controlsByPair, pair, curve.control);
    return curve;
  }

  /** Draw the head of a link at `tip`, pointing away from `origin`. A cross is left out if another one is close by. */
  private drawHead({ head, pen: { ink } }: Link, tip: Point, origin: Point, size: number): Shape[] {
    if (head === "cross") {
      if (this.crossPositions.some((other) => measureDistance(tip, other) <= MIN_CROSS_DISTANCE)) return [];
      this.crossPositions.push(tip);
      return drawCross(tip, 0.5, { ink, width: 0.28 });
    }
    const [leftCorner, rightCorner] = computeArrowheadCorners(tip, origin, size);
    const at = [...leftCorner, ...tip, ...rightCorner];
    return head === "solid" ? [{ kind: "polygon", at, fill: ink }] : [{ kind: "line", at, ink, width: 0.17 }];
  }

  // Current messages

  /** Draw the messages of the current step as arrows with labels. Equal messages share a pill. */
  private drawCurrentMessages(messages: Link[]): void {
    const { labeler, avoidedLines } = this;
    const arrows = messages.map((message) => this.drawLink(this.stopAtPartition(message)));
    const maxAvoidedArrows = this.isTable ? FEW_ARROWS : MAX_PILLS;
    if (arrows.length <= maxAvoidedArrows) this.keepLabelsOff(arrows);

    const shownPills = new Set<Pill>();
    for (const { link, curve } of arrows) {
      const { row, reach, pen } = link;
      const pill = this.getPill(row);
      const message = { row, pill, color: pen.ink!, curve, share: 0.55 * reach };
      // `holds` means that the message carries a token, and a `reach` below 1 that it has not arrived.
      if (pill.holds && reach < 1) this.drawTravelingToken(message);
      labeler.labelLink(link, curve, avoidedLines);
      // Among freely placed devices, a label that has found no place may cover arrows.
      if (!this.isTable) labeler.labelLink(link, curve, []);
      if (!shownPills.has(pill) && shownPills.size < MAX_PILLS) {
        shownPills.add(pill);
        labeler.labelCurrentMessage(message, avoidedLines);
      }
    }
  }

  /** Return a message with its cross moved to the border of the partition, if it is lost at one. */
  private stopAtPartition(message: Link): Link {
    if (message.head !== "cross") return message;
    const borderShare = this.router.findPartitionBorder(message.source, message.destination);
    return borderShare === null ? message : { ...message, reach: borderShare };
  }

  private drawTravelingToken({ row, curve, share }: DrawnMessage): void {
    const position = getPointOnCurve(curve, share);
    const box = createBoxAround(position, 1.3, 1.3);
    this.sheet.background.push({ shapes: this.tokenShapes, at: position, box, row, start: curve.start });
    this.sheet.occupiedBoxes.push(box);
  }

  // Other messages in transit

  /** Return the messages in transit that are not already drawn as current ones. Those of the main device come first. */
  private selectMessagesInTransit({ currentMessages, messagesInTransit, mainDevice }: LinkContent): MessageInTransit[] {
    const { router } = this;
    const currentRows = new Set(currentMessages.map(({ row }) => row));
    const canBeDrawn = ({ source, destination }: MessageInTransit) =>
      router.hasDevice(source) && router.hasDevice(destination);
    let messages = messagesInTransit.filter((message) => canBeDrawn(message) && !currentRows.has(message.row));
    if (messagesInTransit.length > MAX_MESSAGES_IN_TRANSIT) {
      const newestByChannel = new Map(
        messagesInTransit.map((message) => [`${message.source} ${message.destination}`, message]),
      );
      const samples = newestByChannel.size <= MAX_MESSAGES_IN_TRANSIT ? [...newestByChannel.values()] : [];
      messages = messages.filter((message) => this.getPill(message.row).holds || samples.includes(message));
    }
    messages.sort((a, b) => compareTrueFirst(involves(a, mainDevice), involves(b, mainDevice)));
    return messages.slice(0, MAX_MESSAGES_IN_TRANSIT);
  }

  /** Draw messages as small symbols that queue up on their channels. If there are many, most of them are faint. */
  private drawMessagesInTransit(messages: MessageInTransit[], mainDevice: number): DrawnMessage[] {
    const { sheet } = this;
    const areFew = messages.length <= FEW_ARROWS;
    const queueLengths = new Map<string, number>();
    const drawnMessages: DrawnMessage[] = [];
    for (const message of messages) {
      const { source, destination, row } = message;
      const channel = `${source} ${destination}`;
      const messagesAhead = queueLengths.get(channel) ?? 0;
      queueLengths.set(channel, messagesAhead + 1);
      const curve = this.router.findRoute(source, destination, { allowsDetour: areFew });
      const standsOut = areFew || involves(message, mainDevice);
      if (standsOut && messagesAhead === 0 && isBent(curve)) {
        sheet.addToBackground({ kind: "curve", at: flattenCurve(curve), ink: "lane", width: 0.07 });
      }
      // The oldest message of a channel is almost halfway, and later ones stand ever closer to the sender.
      const share = 0.08 + 0.34 / (1 + messagesAhead / 3);
      const drawnMessage = { row, pill: this.getPill(row), color: getDeviceColor(source), curve, share };
      const box = createBoxAround(getPointOnCurve(curve, share, this.inTransitOffset), 0.9, 0.9);
      sheet.background.push({ ...this.drawInTransitSymbol(drawnMessage, standsOut ? 1 : 0.3), box, row });
      if (messages.length <= MAX_PILLS) sheet.occupiedBoxes.push(box);
      drawnMessages.push(drawnMessage);
    }
    return drawnMessages;
  }

  /** Draw a message in transit as a triangle with some opacity, or as a token if it carries one. */
  private drawInTransitSymbol({ pill, color, curve, share }: DrawnMessage, opacity: number): Piece {
    const offset = this.inTransitOffset;
    if (pill.holds) return { shapes: this.tokenShapes, at: getPointOnCurve(curve, share, offset) };
    const corners = computeTravelingTriangle(curve, share, offset, IN_TRANSIT_TRIANGLE);
    const style = pill.is_copy ? { ink: color, fill: "surface" } : { fill: color };
    return { shapes: [{ kind: "polygon", at: corners, opacity, ...style }] };
  }
}

function involves({ source, destination }: MessageInTransit, device: number): boolean {
  return source === device || destination === device;
}
