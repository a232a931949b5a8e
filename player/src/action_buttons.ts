/** The buttons that act on the whole run: partition, heal, undo, redo, and the switch of the automatic clients. */

import type { Step } from "./description";
import { find, setRefusal } from "./elements";
import { type Playing, typed } from "./offers";
import type { Action } from "./site_messages";

const MODE_SWITCHES = {
  live: ["Go live", "Switch the automatic clients off: the run waits for your requests and does not end"],
  end: ["End run", "Let the live run finish, and check its properties"],
} as const;

export class ActionButtons {
  private isLive = false;

  constructor(private readonly playing: Playing, act: (action: Action) => void, partition: (place: DOMRect) => void) {
    const connect = (selector: string, line: () => string) => {
      const control = find(selector);
      control.onclick = () => { if (!control.classList.contains("refused")) act(typed(line())); };
    };
    connect("#heal", () => "heal");
    connect("#undo", () => "undo");
    connect("#redo", () => "redo");
    connect("#live", () => (this.isLive ? "end" : "live"));
    find("#partition").onclick = () => partition(find("#more").getBoundingClientRect());
    describe("#undo", `Undo “${playing.undo}” (Ctrl+Z)`, playing.undo ? "" : "There is nothing to undo");
    describe("#redo", `Redo “${playing.redo}”`, playing.redo ? "" : "There is nothing to redo");
  }

  show({ number, network }: Step): void {
    const switches = this.playing.deeds.filter(([step, kind]) => step <= number && kind in MODE_SWITCHES);
    this.isLive = switches.at(-1)?.[1] === "live";
    const [textContent, title] = MODE_SWITCHES[this.isLive ? "end" : "live"];
    Object.assign(find("#live"), { textContent, title });
    describe("#heal", "End all partitions", network.splits.length ? "" : "The network is not partitioned");
    document.body.classList.toggle("live", this.isLive);
  }
}

function describe(selector: string, purpose: string, refusal: string): void {
  find(selector).title = purpose;
  setRefusal(find(selector), refusal);
}
