/** The view of the network. It renders the picture of a step, and reports clicks on its devices, links and messages. */

import type { Board } from "./board";
import type { Clock } from "./clock";
import type { Arrow, Step } from "./description";
import { chooseFontSize, createSvgElement, renderShape, type Shape } from "./drawing";
import { growBox, measureDistance, type Point, type Size } from "./geometry";
import { joinCardsIfPossible } from "./joined_card";
import { LaneTable } from "./lane_table";
import { NetworkPicture } from "./network_layout";
import type { Run } from "./run";
import type { Piece } from "./sheet";
import { drawTimerRings } from "./timer_rings";
import { Traffic } from "./traffic";

/** In pixels. A wide page may be on a projector, so its font has to be legible in a lecture hall. */
const WIDE_PAGE_WIDTH = 1200;
const MIN_FONT_SIZE_IF_WIDE = 16;
const MIN_FONT_SIZE = 13;
/** In em. A click that misses a disc by no more than this was not meant for a link. */
const NEAR_MISS_OF_DISC = 1;
/** The share of a link's length that is left to each of its discs, so that its middle is free. */
const MAX_NEAR_MISS_SHARE = 0.4;

/** Something that the user can act on: a device, a message in transit, or a link. */
export type ActionTarget =
  | { kind: "device"; device: number }
  | { kind: "flying"; arrow: Arrow }
  | { kind: "link"; link: [number, number] };

/**
 * Something that the user can click on. That includes a message that is no longer in transit, and an annotation of a
 * device. The `kind` is also the CSS class of its element.
 */
export type ClickTarget =
  | ActionTarget
  | { kind: "arrived"; message: number }
  | { kind: "mark"; device: number; name: string };

export interface NetworkListener {
  isClickable(target: ClickTarget): boolean;
  /** `bounds` is the area on the screen beside which a menu should open. */
  handleClick(target: ClickTarget, bounds: DOMRect): void;
}

/** What the view is asked to show. */
export interface NetworkScene {
  step: Step;
  selectedDevice: number;
  /** Whether a broadcast counts as a single step. */
  mergesBroadcasts: boolean;
  /** Whether the messages move with simulated time. If so, `showAtTime` draws them. */
  isAnimated: boolean;
}

/** A step that is laid out. */
interface Layout {
  step: Step;
  picture: NetworkPicture | LaneTable;
  /** The font size in pixels. */
  em: number;
  /** The messages in transit that the picture shows. */
  arrows: Arrow[];
  traffic?: Traffic;
}

export class NetworkView {
  private layout!: Layout;
  private previousStep: Step | undefined;
  /** Holds what changes with simulated time: the rings of timers, and moving messages. */
  private readonly animatedLayer = createSvgElement("g");

  constructor(
    private readonly svg: SVGSVGElement,
    private readonly run: Run,
    private readonly clock: Clock,
    private readonly listener: NetworkListener,
  ) {}

  /** The centers of the devices' discs, in pixels. */
  get discCenters(): Point[] {
    const { picture, em } = this.layout;
    return picture.centers.map(([x, y]) => [em * x, em * y]);
  }

  /** The radius that a device takes up, in pixels. */
  get discRadius(): number {
    const { picture, em } = this.layout;
    return em * (picture instanceof NetworkPicture ? picture.router.radius : picture.radius);
  }

  /**
   * The y of each device's row in pixels, if the view shows a table that is joined with the diagram. Otherwise empty.
   */
  get tableRowYs(): number[] {
    return this.layout.picture instanceof LaneTable ? this.discCenters.map(([, y]) => y) : [];
  }

  show(scene: NetworkScene): void {
    this.layout = this.layOut(scene);
    const { background, foreground } = this.layout.picture.sheet;
    const elements = [...background, ...foreground].map((piece) => this.renderPiece(piece));
    this.svg.replaceChildren(...elements, this.animatedLayer);
    this.showAtTime(this.clock.getTime(scene.step));
    this.previousStep = scene.step;
  }

  /** Update the timers and the moving messages of the step that is shown. */
  showAtTime(time: number): void {
    const { step, picture, traffic } = this.layout;
    const pieces = drawTimerRings(step.timers ?? [], time, picture);
    if (traffic) pieces.push(...traffic.drawAt(time));
    this.animatedLayer.replaceChildren(...pieces.map((piece) => this.renderPiece(piece)));
  }

  /** Lay out a step as a table that is joined with the diagram if possible, and otherwise as a network. */
  private layOut(scene: NetworkScene): Layout {
    const { step, selectedDevice } = scene;
    const board = this.run.story.boards[this.run.findStepIndex(step.number)]!;
    // Joining the cards changes the size of the picture, so it comes first.
    const fit = joinCardsIfPossible(board.lane_board);
    const { width, height } = this.svg.getBoundingClientRect();
    if (fit) {
      const picture = new LaneTable(fit.board, fit.table, height / fit.em, selectedDevice);
      return { step, picture, em: fit.em, arrows: [] };
    }
    const minFontSize = innerWidth >= WIDE_PAGE_WIDTH ? MIN_FONT_SIZE_IF_WIDE : MIN_FONT_SIZE;
    const em = chooseFontSize(width, height, minFontSize);
    return this.layOutNetwork(scene, board, [width / em, height / em], em);
  }

  private layOutNetwork(scene: NetworkScene, board: Board, size: Size, em: number): Layout {
    const { step, selectedDevice, mergesBroadcasts, isAnimated } = scene;
    const { story } = this.run;
    const arrows = this.run.listMessagesInTransit(step);
    const getPill = (row: number) => story.pills[row]!;
    const options = { getPill, rowCount: step.rows, selectedDevice, mergesBroadcasts };
    if (isAnimated) {
      const boardWithoutMessages = { ...board, messages: [], together: [] };
      const picture = new NetworkPicture(boardWithoutMessages, size, { ...options, messagesInTransit: [] });
      return { step, picture, em, arrows, traffic: new Traffic(picture, board.stage.token, story, arrows) };
    }
    const messagesInTransit = arrows.map(({ source, destination, start }) => ({ source, destination, row: start }));
    return { step, picture: new NetworkPicture(board, size, { ...options, messagesInTransit }), em, arrows };
  }

  private renderPiece(piece: Piece): SVGElement {
    const { step, em } = this.layout;
    const { shapes, row, owner, start, at: [x, y] = [0, 0] } = piece;
    const group = createSvgElement("g", ...shapes.map((shape) => renderShape(shape, em)));
    if (row !== undefined) {
      const { text, source, destination } = this.run.getEvent(row);
      group.append(createSvgElement("title", `${text}, ${source} → ${destination}`));
      if (shapes.some((shape) => shape.kind === "text")) group.classList.add("pill");
    }
    const target = this.findTarget(piece);
    if (target && this.listener.isClickable(target)) {
      this.makeClickable(group, piece, target);
    } else if (row === undefined) {
      // Clicks pass through to what lies behind. A message keeps the pointer, for the sake of its tooltip.
      group.setAttribute("pointer-events", "none");
    }
    if (owner !== undefined) group.append(...this.renderAnnotationAreas(shapes, owner));
    if (start && step !== this.previousStep) {
      const [startX, startY] = start;
      group.classList.add("current");
      group.style.setProperty("--from", `${em * (startX - x)}px ${em * (startY - y)}px`);
    }
    // The style sheet animates the position of the inner group, so an outer one holds the final position.
    const wrapper = createSvgElement("g", group);
    wrapper.setAttribute("transform", `translate(${(em * x).toFixed(1)} ${(em * y).toFixed(1)})`);
    return wrapper;
  }

  /** Return what a piece stands for, or null if it is only decoration. */
  private findTarget({ device, link, row }: Piece): ClickTarget | null {
    if (device !== undefined) return { kind: "device", device };
    if (link) return { kind: "link", link };
    if (row === undefined) return null;
    const arrow = this.layout.arrows.find(({ start }) => start === row);
    if (arrow) return { kind: "flying", arrow };
    const { message } = this.run.getEvent(row);
    return message ? { kind: "arrived", message } : null;
  }

  private makeClickable(element: SVGElement, piece: Piece, target: ClickTarget): void {
    element.classList.add(target.kind);
    if (target.kind !== "device") {
      const halo = renderShape(drawHalo(piece), this.layout.em);
      halo.classList.add("halo");
      element.prepend(halo);
    }
    const handleClick = (event: MouseEvent) => {
      event.preventDefault();
      if (target.kind === "link" && this.isNearDisc(event, target.link)) return;
      // A link can be long, so its menu opens at the pointer.
      const pointer = new DOMRect(event.clientX, event.clientY);
      const bounds = target.kind === "link" ? pointer : element.getBoundingClientRect();
      this.listener.handleClick(target, bounds);
    };
    element.addEventListener("click", handleClick);
    if (target.kind !== "arrived") element.addEventListener("contextmenu", handleClick);
  }

  private isNearDisc({ clientX, clientY }: MouseEvent, link: [number, number]): boolean {
    const { left, top } = this.svg.getBoundingClientRect();
    const [start, end] = link.map((device) => this.discCenters[device]!) as [Point, Point];
    const length = measureDistance(start, end);
    const reach = Math.min(this.discRadius + NEAR_MISS_OF_DISC * this.layout.em, MAX_NEAR_MISS_SHARE * length);
    return this.discCenters.some((center) => measureDistance(center, [clientX - left, clientY - top]) <= reach);
  }

  /** Return an invisible, clickable area for each annotation of a device that is among some shapes. */
  private renderAnnotationAreas(shapes: Shape[], device: number): SVGElement[] {
    const { step, em } = this.layout;
    const annotations = step.devices[device]?.marks ?? [];
    const areas: SVGElement[] = [];
    for (const { kind, at, text: name } of shapes) {
      // A table may show attributes in place of annotations. The user asks about those in the state card.
      if (kind !== "box" || !name || !annotations.some((annotation) => annotation.name === name)) continue;
      const target: ClickTarget = { kind: "mark", device, name };
      if (!this.listener.isClickable(target)) continue;
      const box = at.slice(0, 4);
      const area = renderShape({ kind: "box", at: [...box, 0.2] }, em);
      area.classList.add(target.kind);
      area.append(createSvgElement("title", `Why ${name}?`));
      area.addEventListener("click", () => this.listener.handleClick(target, area.getBoundingClientRect()));
      areas.push(area);
    }
    return areas;
  }
}

/** Draw the area around a message or a link that lights up under the pointer, and makes it easier to hit. */
function drawHalo({ shapes, box, at: [originX, originY] = [0, 0] }: Piece): Shape {
  if (!box) return { kind: "line", at: shapes[0]!.at, ink: "lit", width: 1.2 };
  const [left, top, width, height] = box;
  const haloBox = growBox([left - originX, top - originY, width, height], 0.4);
  return { kind: "box", at: [...haloBox, 0.6], fill: "lit" };
}
