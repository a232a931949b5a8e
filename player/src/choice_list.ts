/** The list "Play the network": the messages on their way, the devices and the links, with what can be done to each. */

import { type Choice, type Choices, type Option, placeWithPick } from "./choices";
import { NOBODY, type RequestView } from "./description";
import { button, coloured, find, make, setRefusal } from "./elements";
import { typed } from "./offers";
import type { Player } from "./player";
import { nameOf } from "./run";
import type { Action } from "./site_messages";

const HEADINGS = ["Messages in transit", "Devices", "Links"];
const DEVICES = HEADINGS.indexOf("Devices");
const EXAMPLES = ["lose from 0 to 1", "hold all for 0.5", "release", "crash 2 for 1", "partition 0 | 1 | 2", "change 5 term 3"];
/** So many rows has a part of the list, until somebody asks for more. */
const ROWS = 30;
/** From so many devices on, the list can be narrowed to one. */
const CROWD = 6;

/** Where the focus is in the list: in which part, in which row, and on which kind of action. */
export type Spot = [part: number, row: number, kind: string];

/** Who carries out what is chosen. Its `choices` are those of the step at hand. */
export interface Hands {
  readonly choices: Choices;
  act(action: Action): void;
  askForValues(request: RequestView, place: DOMRect): void;
}

/** Return the buttons of a choice. Each says whom it is about, for those who do not see its row. */
export function offersOf({ name, offers }: Choice, hands: Hands): HTMLElement[] {
  const about = name.map(({ text }) => text).join("");
  return offers.map((option, index) => {
    const control = controlOf(option, about, hands);
    control.classList.toggle("group-start", index > 0 && option.group !== offers[index - 1]!.group);
    return control;
  });
}

/** Return the button of an option. A request with fields has a second one, which asks for other values. */
function controlOf({ words, action, request, refusal = "", formRefusal = "" }: Option, about: string, hands: Hands): HTMLElement {
  const offer = button("offer", words, () => { if (!refusal) hands.act(action); });
  offer.dataset.kind = action.kind;
  setRefusal(offer, refusal);
  if (refusal) offer.append(" ", make("small", "reason", `(${refusal})`));
  offer.setAttribute("aria-label", `${offer.textContent}: ${about}`);
  if (!request?.fields.length) return offer;
  const other = button("offer", "…", () => { if (!formRefusal) hands.askForValues(request, offer.getBoundingClientRect()); });
  other.title = `With a different ${request.fields.join(" or ")}`;
  other.setAttribute("aria-label", `${other.title}: ${request.name}, ${about}`);
  setRefusal(other, formRefusal);
  return make("div", "request", offer, other);
}

/** The list would have it once for each device. */
const withoutHeal = (choice: Choice): Choice => ({ ...choice, offers: choice.offers.filter(({ action }) => action.kind !== "heal") });

export function titleOf({ name, remark }: Choice): (HTMLElement | string)[] {
  return [...coloured(name), ...remark ? [" ", make("span", "soft", `(${remark})`)] : []];
}

export class ChoiceList {
  /** The device to which the list is narrowed. */
  device = NOBODY;
  private readonly most = HEADINGS.map(() => ROWS);
  private readonly card = find("#choices");
  private readonly parts = make("div", "parts");
  private readonly filter = make("select");

  constructor(private readonly player: Player & Hands) {
    const { devices } = player.story.steps.at(-1)!;
    this.filter.append(new Option("all devices", String(NOBODY)), ...devices.map((view) => new Option(`only ${nameOf(view)}`, String(view.index))));
    this.filter.setAttribute("aria-label", "Whose messages and links are listed");
    this.filter.onchange = () => {
      this.device = Number(this.filter.value);
      player.show();
    };
    this.card.append(make("p", "soft", "Choose here, or click in the picture."),
      ...devices.length >= CROWD ? [this.filter] : [], this.parts, this.typing());
  }

  /** Return the field for all actions that have no button. */
  private typing(): HTMLElement {
    const [field, label] = [make("input"), make("label", "", "Or type an action and press Enter")];
    field.placeholder = "partition 0 1 | 2";
    field.onkeydown = ({ key }) => {
      if (key === "Enter" && field.value.trim()) this.player.act(typed(field.value));
    };
    label.append(field);
    return make("div", "typing", label, make("p", "soft", `For example: ${EXAMPLES.join(" · ")}`));
  }

  get spot(): Spot | null {
    const focused = document.activeElement as HTMLElement | null;
    if (!focused || !document.hasFocus() || !this.parts.contains(focused)) return null;
    const placeOf = (element: Element | null) => (element ? [...element.parentElement!.children].indexOf(element) : 0);
    return [placeOf(focused.closest(".parts > *")), placeOf(focused.closest("li")), focused.dataset.kind ?? ""];
  }

  /** Put the focus on a button, or on the nearest that there is now. The key that has picked a message never loses one. */
  focus([part, row, kind]: Spot): void {
    const box = this.parts.children[part] ?? this.parts;
    const rows = [...box.querySelectorAll("li")];
    const nearest = [...rows.slice(row), ...rows.slice(0, row).reverse()];
    const wanted = part ? "button" : `[data-kind="${kind || "pick"}"]:not(.refused)`;
    const found = nearest[0]?.querySelector(part ? `[data-kind="${kind}"]` : wanted) ?? nearest.map((item) => item.querySelector(wanted)).find(Boolean);
    ((found ?? box.querySelector(".onward") ?? find("#more")) as HTMLElement).focus();
  }

  show(): void {
    const [{ step, choices }, { spot }] = [this.player, this];
    this.filter.value = String(this.device);
    this.parts.replaceChildren(...step.is_end ? [this.ending()] : choices.things(this.device).map((things, part) => {
      const rows = things.slice(0, this.most[part]).map((thing) => choices.of(thing))
        .map((choice) => make("li", "", make("span", "", ...titleOf(choice)), ...offersOf(part === DEVICES ? withoutHeal(choice) : choice, this.player)));
      const more = button("", `Show more (${things.length - rows.length} left)`, () => {
        this.most[part]! += ROWS;
        this.player.show();
        this.focus([part, rows.length, ""]);
      });
      return make("div", "", make("h2", "", HEADINGS[part]!), rows.length ? make("ul", "", ...rows) : make("p", "soft", "None at this step."),
        ...things.length > rows.length ? [more] : [], ...part || choices.hasPick ? [] : this.onward());
    }));
    if (spot) this.focus(spot);
  }

  /** Go from the end to the last step at which a message can be picked, or else to the one before the end. */
  leaveEnd(): void {
    const { run, at } = this.player;
    const place = placeWithPick(run, at, -1);
    this.player.go(place < 0 ? at - 1 : place);
  }

  private ending(): HTMLElement {
    return make("div", "", make("p", "", "The run is over."), button("onward", "Go back to where you can act", () => this.leaveEnd()));
  }

  private onward(): HTMLElement[] {
    const { run, at, last } = this.player;
    const place = placeWithPick(run, at, 1);
    return [button("onward", place < 0 ? "Go to the last step" : "Go to the next message", () => this.player.go(place < 0 ? last : place))];
  }
}
