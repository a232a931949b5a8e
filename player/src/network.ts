/** The view of the network: paints the pieces of a step, and says what a click on one means. */

import type { Arrow, Step } from "./description";
import { painted } from "./drawing";
import { emOf, NetworkPicture } from "./network_layout";
import type { Run } from "./run";
import type { Piece } from "./sheet";

/** The least size of letters: in a hall, and in a frame that is narrower than so many pixels. */
const [HALL, SMALL, NARROW] = [16, 13, 1200];

function draw(tag: string, ...inside: (Node | string)[]): SVGElement {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  element.append(...inside);
  return element;
}

export class NetworkView {
  private shown: Step | undefined;

  constructor(private readonly svg: SVGSVGElement, private readonly run: Run,
    private readonly select: (device: number) => void, private readonly destroy: ((message: Arrow) => void) | null) {}

  show(step: Step, selected: number, together: boolean): void {
    const { boards, pills } = this.run.story;
    const { width, height } = this.svg.getBoundingClientRect();
    const em = emOf(width, height, window.innerWidth < NARROW ? SMALL : HALL);
    const flying = this.run.inTransit(step);
    const { pieces } = new NetworkPicture(boards[this.run.placeOf(step.number)]!, [width / em, height / em],
      flying.map(({ source, destination, start }) => [source, destination, start]), (row) => pills[row]!, step.rows, selected, together);
    const arrows = new Map(flying.map((arrow) => [arrow.start, arrow]));
    const moves = step !== this.shown;
    this.shown = step;
    this.svg.replaceChildren(...pieces.map((piece) => this.element(piece, em, arrows.get(piece.row ?? -1), moves)));
  }

  private element({ shapes, at: [x, y] = [0, 0], device, row, start }: Piece, em: number, arrow: Arrow | undefined, moves: boolean): SVGElement {
    const group = draw("g", ...shapes.map((shape) => painted(shape, em)));
    const { destroy } = this;
    if (device !== undefined) {
      group.classList.add("device");
      group.addEventListener("click", () => this.select(device));
    } else if (row === undefined) group.setAttribute("pointer-events", "none");
    else {
      const { text, source, destination } = this.run.story.rows[row]!;
      if (shapes.some((shape) => shape.kind === "text")) group.classList.add("pill");
      group.append(draw("title", `${text}, ${source} → ${destination}${arrow && destroy ? " (click to destroy it)" : ""}`));
      if (arrow && destroy) {
        group.setAttribute("cursor", "pointer");
        group.addEventListener("click", () => destroy(arrow));
      }
    }
    if (start && moves) {
      group.classList.add("current");
      group.style.setProperty("--from", `${em * (start[0] - x)}px ${em * (start[1] - y)}px`);
    }
    const placed = draw("g", group);
    placed.setAttribute("transform", `translate(${(em * x).toFixed(1)} ${(em * y).toFixed(1)})`);
    return placed;
  }
}
