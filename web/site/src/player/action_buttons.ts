/** The buttons that act on the whole run: Heal, Undo, Redo, and the one that starts or ends a live run. */

import type { Step } from "../../../player/src/description.js";
import { getElement, isRefused, setRefusal } from "../../../player/src/elements.js";
import { COMMAND_KEY } from "../../../player/src/names.js";
import type { InteractionData } from "./offers.js";

const GO_LIVE_TOOLTIP = "Go on without automatic clients, and wait for you instead of ending";
const END_RUN_TOOLTIP = "Let the live run finish, and check its properties";

export class ActionButtons {
  /** Whether the run is live at the step that is shown. */
  private isLive = false;

  constructor(private readonly interaction: InteractionData, runCommand: (command: string) => void) {
    for (const command of ["heal", "undo", "redo"]) {
      const button = getElement(`#${command}`);
      button.onclick = () => {
        if (!isRefused(button)) runCommand(command);
      };
    }
    getElement("#live").onclick = () => runCommand(this.isLive ? "end" : "live");
    const { undo, redo } = interaction;
    updateButton("#undo", `Undo “${undo}” (${COMMAND_KEY}+Z)`, undo ? "" : "There is nothing to undo");
    updateButton("#redo", `Redo “${redo}”`, redo ? "" : "There is nothing to redo");
  }

  show(step: Step): void {
    this.isLive = this.isLiveAt(step.number);
    document.body.classList.toggle("live", this.isLive);
    const liveButton = getElement("#live");
    liveButton.textContent = this.isLive ? "End run" : "Go live";
    liveButton.title = this.isLive ? END_RUN_TOOLTIP : GO_LIVE_TOOLTIP;
    const isPartitioned = step.network.splits.length > 0;
    updateButton("#heal", "End all partitions", isPartitioned ? "" : "The network is not partitioned");
  }

  /** Return whether the user has made the run live by a step, and has not ended it since. */
  private isLiveAt(stepNumber: number): boolean {
    let isLive = false;
    for (const [actionStep, kind] of this.interaction.deeds) {
      if (actionStep > stepNumber) continue;
      if (kind === "live") isLive = true;
      if (kind === "end") isLive = false;
    }
    return isLive;
  }
}

/** Give a button its tooltip. If `refusal` is not empty, disable the button and show that reason instead. */
function updateButton(selector: string, tooltip: string, refusal: string): void {
  const button = getElement(selector);
  button.title = tooltip;
  setRefusal(button, refusal);
}
