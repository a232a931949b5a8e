/** View of the space-time diagram: paints the events up to a step, and goes to the one that is clicked. */

import type { Step } from "./description";
import { Diagram } from "./diagram";
import { ScrollingAxis } from "./diagram_axis";
import { focusOf, gridOf, type Viewport } from "./diagram_grid";
import { isInside, type Point } from "./diagram_labels";
import { painted } from "./drawing";
import { emOf } from "./network_layout";
import type { Run } from "./run";

const ABOUT = "A lane for each device, an arrow for each message";
const COLUMNS_BEFORE_FAILURE = 3;

export class SpaceTimeView {
  private isWhole = false;
  private isUnfolded = false;
  private opensUnfolded = false;
  private em = 16;
  private laneYs: ReadonlyMap<number, number> | null = null;
  private shown?: [step: Step, selected: number, causes: boolean, together: boolean];
  private diagram?: Diagram;

  constructor(private readonly svg: SVGSVGElement, private readonly run: Run, private readonly go: (step: number) => void) {
    svg.addEventListener("click", ({ clientX, clientY }) => {
      const { left, top } = svg.getBoundingClientRect();
      this.click([(clientX - left) / this.em, (clientY - top) / this.em]);
    });
  }

  /** Fold or unfold a failure, or go to an event. Repeated clicks go back through the events that share a point. */
  private click(point: Point): void {
    if (!this.diagram || !this.shown) return;
    const { grid } = this.diagram;
    const { axis } = grid;
    if (grid.strip.length && isInside([...point, 0, 0], grid.stripBox)) {
      this.isUnfolded = !this.isUnfolded;
      this.show(...this.shown);
      return;
    }
    if (point[0] < grid.left) return;
    let rows = this.diagram.rowsAt(point);
    if (axis instanceof ScrollingAxis && axis.isDense && !rows.length) {
      const column = Math.max(0, Math.min(axis.total - 1, Math.round(axis.position(point[0]))));
      rows = axis.rowsIn(column);
    }
    const steps = rows.map((row) => this.run.story.rows[row]!.step);
    const current = this.shown[0].number;
    const step = steps.filter((number) => number < current).at(-1) ?? steps.at(-1);
    if (step !== undefined) this.go(step);
  }

  /** From the next `show` on, put each device's lane at a height in pixels of the picture, and leave out the names. */
  alignLanes(ys: ReadonlyMap<number, number> | null): void {
    this.laneYs = ys;
  }

  /** Let failures open with all messages, and not only with those that lead to them. */
  unfoldFailures(): void {
    this.isUnfolded = this.opensUnfolded = true;
  }

  /** Unfold a failure; else make the run so far fit, or go back from there. */
  toggleWhole(): void {
    if (this.diagram?.grid.isFitted) this.isUnfolded = true;
    else [this.isWhole, this.isUnfolded] = [!this.isWhole, this.isUnfolded && !this.isWhole];
  }

  show(step: Step, selected: number, causes: boolean, together: boolean): void {
    const { width, height } = this.svg.getBoundingClientRect();
    if (!width || !height) return;
    const { story } = this.run, focus = focusOf(step);
    const em = this.em = emOf(width, height, parseFloat(getComputedStyle(this.svg).fontSize));
    this.shown = [step, selected, causes, together];
    if (!focus) this.isUnfolded = this.opensUnfolded;
    const relation = causes ? relationTo(this.run, step.event) : null;
    const lane_ys = Object.fromEntries([...this.laneYs ?? []].map(([device, y]) => [device, y / em]));
    const viewport: Viewport = { width: width / em, height: height / em, first: null, zoom: 1, is_unfolded: this.isUnfolded && !!focus, lane_ys };
    let grid = gridOf(story, step, viewport, selected);
    if (grid.axis instanceof ScrollingAxis && (this.isWhole || focus)) {
      // An unfolded failure is shown at its place, even if the run has gone on.
      const zoom = this.isWhole ? Math.min(1, grid.axis.zoomToFit()) : 1;
      const failing = focus && !this.isWhole ? Math.min(step.rows - 1, Math.max(...focus.rows)) : null;
      const isHidden = failing !== null && !grid.axis.has(failing);
      const first = isHidden ? Math.max(0, Math.floor(story.positions[failing]!) - COLUMNS_BEFORE_FAILURE) : null;
      grid = gridOf(story, step, { ...viewport, zoom, first }, selected);
    }
    this.diagram = new Diagram(step, grid, { device: selected, together, relation });
    this.svg.setAttribute("aria-label", step.event >= 0 ? `${ABOUT}. Highlighted: ${story.words[step.event]}` : ABOUT);
    this.svg.replaceChildren(...this.diagram.shapes.map((shape) => painted(shape, em)));
  }
}

/** Return a function that says what any event is to this one, if its causal past is known. */
export function relationTo(run: Run, event: number): ((row: number) => string) | null {
  if (!run.story.pasts[event]?.length) return null;
  return (row) => row === event ? "selected" : !run.story.pasts[row]?.length ? "" :
    run.isBefore(row, event) ? "past" : run.isBefore(event, row) ? "future" : "concurrent";
}
