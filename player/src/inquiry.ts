/** Asking why on the course's web site: the menus of questions, and the question that waits for Python's answer. */

import { type DeviceView, type EventRow, NOBODY } from "./description";
import { button, coloured, find } from "./elements";
import type { Menu } from "./menu";
import type { Player } from "./player";
import { type Offer, offersAboutDevice, offersAboutMessage, type Question } from "./questions";
import { nameOf } from "./run";

export class Inquiry {
  /** The step at which the question was asked that has no answer yet. */
  private from: number | null = null;

  /** `send` returns whether Python has taken a question; `showState` opens the state of a device, to ask there. */
  constructor(private readonly player: Player, private readonly menu: Menu, private readonly send: (step: number, question: Question) => boolean,
    private readonly showState: (device: number) => void) {}

  ask(question: Question): void {
    const { player } = this;
    if (this.from !== null || !this.send(player.step.number, question)) return;
    player.play(false);
    this.wait(player.step.number);
  }

  /** Return the step of the question that is answered now, or null if there is none. */
  settle(): number | null {
    const { from } = this;
    this.wait(null);
    return from;
  }

  private wait(from: number | null): void {
    this.from = from;
    document.body.classList.toggle("asking", from !== null);
    find("#show-why").textContent = from === null ? "Why" : "Why …";
  }

  buttonsOf(offers: Offer[]): HTMLElement[] {
    return offers.map(([words, question]) => button("offer ask", words, () => this.ask(question)));
  }

  /** Open the menu of all that one can ask about at this step: its message, and the devices. */
  openMenu(place: DOMRect): void {
    const { run, step } = this.player;
    const event = run.story.rows[step.event];
    const item = (words: string, title: (Node | string)[], items: () => HTMLElement[]) => button("", `${words} …`, () => this.menu.open(place, title, items()));
    const ofMessage = ({ text, source, message }: EventRow) =>
      item("the message of this step", coloured([{ text, device: source ?? NOBODY, is_message: true }]), () => this.buttonsOf(offersAboutMessage(message)));
    this.menu.open(place, ["Ask why about"],
      [...event?.message ? [ofMessage(event)] : [], ...step.devices.map((view) => item(nameOf(view), [nameOf(view)], () => this.itemsOf(view)))]);
  }

  /** Return the questions about a device, for its menu. */
  itemsOf(view: DeviceView): HTMLElement[] {
    const values = this.player.hasState && !this.player.step.left_out ? [button("", "Show its state", () => this.showState(view.index))] : [];
    return [...this.buttonsOf(offersAboutDevice(view)), ...values];
  }
}
