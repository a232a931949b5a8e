/** The view of the space-time diagram. It renders the events up to a step, and goes to the event that is clicked. */

import { focusOnChain } from "./chain_focus";
import { clamp } from "./collections";
import type { Step } from "./description";
import { Diagram } from "./diagram";
import { ScrollingAxis } from "./diagram_axis";
import { createGrid, findFocus, type Grid, type Viewport } from "./diagram_grid";
import { chooseFontSize, renderShape } from "./drawing";
import { containsPoint, type Point } from "./geometry";
import type { Run } from "./run";
import type { Why } from "./why";

const DESCRIPTION = "A lane for each device, an arrow for each message";
/** When the diagram scrolls back to a failure, it shows this many earlier columns too. */
const COLUMNS_BEFORE_FAILURE = 3;

/** What the diagram is asked to show. */
export interface SpaceTimeScene {
  step: Step;
  selectedDevice: number;
  showsCauses: boolean;
  mergesBroadcasts: boolean;
  /** If the lanes continue the rows of a table, the y of each device's row in pixels. Otherwise it is empty. */
  tableRowYs: number[];
}

export class SpaceTimeView {
  private showsWholeRun = false;
  /** Whether a failure is shown among all events, instead of only those that lead to it. */
  private isUnfolded = false;
  /** What is on the screen, with its font size in pixels. */
  private rendering?: { scene: SpaceTimeScene; diagram: Diagram; em: number };

  constructor(
    private readonly svg: SVGSVGElement,
    private readonly run: Run,
    private readonly goToStep: (stepNumber: number) => void,
    private readonly failureExplanation: Why | null,
  ) {
    svg.addEventListener("click", (event) => this.handleClick(event));
  }

  /** Unfold a failure if it is folded. Otherwise, zoom out to the whole run or back in. The next `show` applies it. */
  toggleWholeRun(): void {
    if (this.rendering?.diagram.grid.isFitted) {
      this.isUnfolded = true;
    } else if (this.showsWholeRun) {
      this.showsWholeRun = false;
      this.isUnfolded = false;
    } else {
      this.showsWholeRun = true;
    }
  }

  show(scene: SpaceTimeScene): void {
    const { svg, run } = this;
    const { width, height } = svg.getBoundingClientRect();
    if (width === 0 || height === 0) return;
    const { selectedDevice, showsCauses, mergesBroadcasts, tableRowYs } = scene;
    const step = focusOnChain(scene.step, run.story, this.failureExplanation);
    if (!findFocus(step)) this.isUnfolded = false;

    const em = chooseFontSize(width, height, parseFloat(getComputedStyle(svg).fontSize));
    const grid = this.chooseGrid(step, selectedDevice, {
      width: width / em,
      height: height / em,
      first: null,
      zoom: 1,
      is_unfolded: this.isUnfolded,
      lane_ys: tableRowYs.map((y) => y / em),
    });
    const canShowCauses = showsCauses && run.knowsCausalPast(step.event);
    const getRelation = canShowCauses ? (row: number) => run.getCausalRelation(row, step.event) : undefined;
    const diagram = new Diagram(step, grid, { selectedDevice, mergesBroadcasts, getRelation });
    this.rendering = { scene, diagram, em };

    const label = step.event >= 0 ? `${DESCRIPTION}. Highlighted: ${run.story.words[step.event]}` : DESCRIPTION;
    svg.setAttribute("aria-label", label);
    svg.replaceChildren(...diagram.shapes.map((shape) => renderShape(shape, em)));
  }

  /**
   * Return the grid for a viewport, zoomed out to the whole run or scrolled back to a failure if that is called for.
   */
  private chooseGrid(step: Step, selectedDevice: number, viewport: Viewport): Grid {
    const { story } = this.run;
    const grid = createGrid(story, step, viewport, selectedDevice);
    if (!(grid.axis instanceof ScrollingAxis)) return grid;
    if (this.showsWholeRun) {
      const zoom = Math.min(1, grid.axis.computeZoomToFit());
      return createGrid(story, step, { ...viewport, zoom }, selectedDevice);
    }
    const focus = findFocus(step);
    if (!focus) return grid;
    const failureRow = Math.min(step.rows - 1, Math.max(...focus.rows));
    if (grid.axis.showsRow(failureRow)) return grid;
    const firstColumn = Math.max(0, grid.eventIndex.getColumn(failureRow) - COLUMNS_BEFORE_FAILURE);
    return createGrid(story, step, { ...viewport, first: firstColumn }, selectedDevice);
  }

  /** Fold or unfold the failure at a click on the banner, and go to the event at any other click on the lanes. */
  private handleClick({ clientX, clientY }: MouseEvent): void {
    if (!this.rendering) return;
    const { scene, diagram, em } = this.rendering;
    const { banner, left: lanesLeft } = diagram.grid;
    const bounds = this.svg.getBoundingClientRect();
    const x = (clientX - bounds.left) / em;
    const y = (clientY - bounds.top) / em;
    if (banner.lines.length > 0 && containsPoint(banner.box, [x, y])) {
      this.isUnfolded = !this.isUnfolded;
      this.show(scene);
    } else if (x >= lanesLeft) {
      const stepNumbers = findClickedRows(diagram, [x, y]).map((row) => this.run.getEvent(row).step);
      // Repeated clicks go backward through the events that share a point.
      const target = stepNumbers.findLast((number) => number < scene.step.number) ?? stepNumbers.at(-1);
      if (target !== undefined) this.goToStep(target);
    }
  }
}

/**
 * Return the rows of the events that a click can mean. A dense diagram draws few individual events, so if the click
 * finds none there, return all rows of the nearest column.
 */
function findClickedRows(diagram: Diagram, point: Point): number[] {
  const rows = diagram.findRowsAt(point);
  const { axis } = diagram.grid;
  if (rows.length > 0 || !(axis instanceof ScrollingAxis && axis.isDense)) return rows;
  const [x] = point;
  const column = clamp(Math.round(axis.xToPosition(x)), 0, axis.columnCount - 1);
  return axis.listRowsInColumn(column);
}
