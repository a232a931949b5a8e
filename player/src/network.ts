/** The view of the network: paints the pieces of a step, and says what a click on one means. */

import type { Clock } from "./clock";
import type { Arrow, Step } from "./description";
import { painted, type Shape } from "./drawing";
import { joinCards } from "./joined_card";
import { LaneTable } from "./lane_table";
import type { Flight } from "./link_layout";
import { emOf, NetworkPicture } from "./network_layout";
import type { Run } from "./run";
import { grown, type Piece, type Point } from "./sheet";
import { trafficOf } from "./traffic";

/** The least size of letters: in a hall, and in a frame that is narrower than so many pixels. */
const [HALL, SMALL, NARROW] = [16, 13, 1200];

/** Something in the picture to which one can do something. */
export type Thing = { device: number } | { arrow: Arrow } | { link: [number, number] };

/** Something on which one can click: also a message that is no longer on its way, by its serial number, and a mark of a device. */
export type Target = Thing | { message: number } | { owner: number; mark: string };

export interface Clicks {
  isOffered(thing: Target): boolean;
  /** `place` is where the click was, or the device. */
  click(thing: Target, place: DOMRect): void;
}

function draw(tag: string, ...inside: (Node | string)[]): SVGElement {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  element.append(...inside);
  return element;
}

const flightOf = ({ source, destination, start }: Arrow): Flight => [source, destination, start];

export class NetworkView {
  /** Where the devices stand, and the radius of their discs, in pixels. */
  centers: Point[] = [];
  radius = 0;
  /** The height of each device's row in pixels, while the devices are a table that is joined with the diagram. */
  rowHeights: Map<number, number> | null = null;
  /** Show the timers and the moving messages of the step as they are at a time. */
  showAt = (_time: number): void => {};
  private shown: Step | undefined;

  constructor(private readonly svg: SVGSVGElement, private readonly run: Run, private readonly clock: Clock, private readonly clicks: Clicks) {}

  /** Show a step. While it `isMoving`, its messages are left to `showAt`. */
  show(step: Step, selected: number, together: boolean, isMoving = false): void {
    const board = this.run.story.boards[this.run.placeOf(step.number)]!;
    const fit = joinCards(board.lane_board);
    const { width, height } = this.svg.getBoundingClientRect();
    const em = fit?.em ?? emOf(width, height, window.innerWidth < NARROW ? SMALL : HALL);
    const flying = fit ? [] : this.run.inTransit(step);
    const picture = fit ? new LaneTable(board.lane_board!, fit.table, height / em, selected) :
      new NetworkPicture(isMoving ? { ...board, messages: [], together: [] } : board, [width / em, height / em],
        isMoving ? [] : flying.map(flightOf), (row) => this.run.story.pills[row]!, step.rows, selected, together);
    this.centers = picture.centers.map(([x, y]) => [em * x, em * y]);
    this.radius = em * picture.radius;
    this.rowHeights = fit && new Map(this.centers.map(([, y], device) => [device, y]));
    const arrows = new Map(flying.map((arrow) => [arrow.start, arrow]));
    const [moves, timed] = [step !== this.shown, draw("g")];
    const elements = (pieces: Piece[]) => pieces.map((piece) => this.element(piece, em, arrows.get(piece.row ?? -1), moves));
    this.shown = step;
    const traffic = picture instanceof NetworkPicture && isMoving ? trafficOf(picture, board.stage.token, this.run.story, flying) : () => [];
    this.showAt = (time) => timed.replaceChildren(...elements([...picture.rings(step.timers ?? [], time), ...traffic(time)]));
    this.svg.replaceChildren(...elements(picture.sheet.back), ...elements(picture.sheet.front), timed);
    this.showAt(this.clock.timeOf(step));
  }

  private element(piece: Piece, em: number, arrow: Arrow | undefined, moves: boolean): SVGElement {
    const { shapes, at: [x, y] = [0, 0], device, link, row, start, owner } = piece;
    const group = draw("g", ...shapes.map((shape) => painted(shape, em)));
    const message = this.run.story.rows[row ?? -1]?.message;
    const thing = device !== undefined ? { device } : link ? { link } : arrow ? { arrow } : message && { message };
    if (row !== undefined) {
      const { text, source, destination } = this.run.story.rows[row]!;
      if (shapes.some((shape) => shape.kind === "text")) group.classList.add("pill");
      group.append(draw("title", `${text}, ${source} → ${destination}`));
    }
    if (thing && this.clicks.isOffered(thing)) {
      group.classList.add(link ? "link" : arrow ? "flying" : message ? "arrived" : "device");
      if (device === undefined) group.prepend(haloOf(piece, em));
      group.addEventListener("click", ({ clientX, clientY }) =>
        this.clicks.click(thing, link ? new DOMRect(clientX, clientY) : group.getBoundingClientRect()));
    } else if (row === undefined) group.setAttribute("pointer-events", "none");
    if (owner !== undefined) group.append(...shapes.flatMap((shape) => this.areaOf(shape, owner, em)));
    if (start && moves) {
      group.classList.add("current");
      group.style.setProperty("--from", `${em * (start[0] - x)}px ${em * (start[1] - y)}px`);
    }
    const placed = draw("g", group);
    placed.setAttribute("transform", `translate(${(em * x).toFixed(1)} ${(em * y).toFixed(1)})`);
    return placed;
  }

  /** Return the area in which a click means a mark, if the shape is one and somebody takes that click. */
  private areaOf({ kind, at, text: mark }: Shape, owner: number, em: number): SVGElement[] {
    // A table may show attributes in place of marks. Those are asked about in the state.
    const isMark = this.shown?.devices[owner]?.marks.some(({ name }) => name === mark);
    if (kind !== "box" || !mark || !isMark || !this.clicks.isOffered({ owner, mark })) return [];
    const area = painted({ kind, at: [...at.slice(0, 4), 0.2] }, em);
    area.classList.add("mark");
    area.append(draw("title", `Why ${mark}?`));
    area.addEventListener("click", () => this.clicks.click({ owner, mark }, area.getBoundingClientRect()));
    return [area];
  }
}

/** Return the room around a link or a message in which a click hits it. */
function haloOf({ shapes, box, at: [x, y] = [0, 0] }: Piece, em: number): SVGElement {
  const shape: Shape = box ? { kind: "box", at: [...grown([box[0] - x, box[1] - y, box[2], box[3]], 0.4), 0.6], fill: "lit" } :
    { kind: "line", at: shapes[0]!.at, ink: "lit", width: 1.2 };
  const halo = painted(shape, em);
  halo.classList.add("halo");
  return halo;
}
