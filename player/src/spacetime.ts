/** View of the space-time diagram: paints the events up to a step, and goes to the one that is clicked. */

import type { Step } from "./description";
import { Diagram } from "./diagram";
import { AFTER, COLUMN, focusOf, gridOf } from "./diagram_grid";
import { painted } from "./drawing";
import { emOf } from "./network_layout";
import type { Run } from "./run";

export class SpaceTimeView {
  private isWhole = false;
  private isUnfolded = false;
  private opensUnfolded = false;
  private em = 16;
  private laneYs: ReadonlyMap<number, number> | null = null;
  private shown?: [step: Step, selected: number, causes: boolean, together: boolean];
  private diagram?: Diagram;

  constructor(private readonly svg: SVGSVGElement, private readonly run: Run, go: (step: number) => void) {
    svg.addEventListener("click", ({ clientX, clientY }) => {
      if (!this.diagram || !this.shown) return;
      const { left, top } = svg.getBoundingClientRect();
      const [x, y] = [(clientX - left) / this.em, (clientY - top) / this.em];
      const [closest] = [...this.diagram.spots].sort(([, a], [, b]) => Math.abs(a[0] - x) - Math.abs(b[0] - x));
      const { grid } = this.diagram;
      if (y > grid.bottom && focusOf(this.shown[0])) {
        this.isUnfolded = !this.isUnfolded;
        this.show(...this.shown);
      } else if (y < grid.bottom && x > grid.left) {
        const row = this.isWhole && !grid.isFitted ? grid.rows[Math.floor((x - grid.left) / grid.column)] : closest?.[0];
        if (row !== undefined) go(run.story.rows[row]!.step);
      }
    });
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
    const viewport = { lane_ys, width: width / em, height: height / em, first: step.rows, column: COLUMN, is_unfolded: this.isUnfolded && !!focus };
    const room = Math.max(1, viewport.width - gridOf(story, step, viewport, selected, !!relation).left - AFTER);
    if (this.isWhole) viewport.column = Math.min(COLUMN, room / step.rows);
    viewport.first = Math.max(0, (focus ? Math.max(...focus.rows) + 1 : step.rows) - room / viewport.column);
    const grid = gridOf(story, step, viewport, selected, !!relation);
    this.diagram = new Diagram(story, step, grid, { device: selected, together, relation });
    this.svg.replaceChildren(...this.diagram.shapes.map((shape) => painted(shape, em)));
  }
}

/** Return a function that says what any event is to this one, if its causal past is known. */
export function relationTo(run: Run, event: number): ((row: number) => string) | null {
  if (!run.story.pasts[event]?.length) return null;
  return (row) => row === event ? "selected" : !run.story.pasts[row]?.length ? "" :
    run.isBefore(row, event) ? "past" : run.isBefore(event, row) ? "future" : "concurrent";
}
