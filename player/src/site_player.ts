/** The player in a frame of the course's web site: it fits into the frame, tells the site its line, and lets a student play the network. */

import { ChoiceList, offersOf, type Spot, titleOf } from "./choice_list";
import { Choices } from "./choices";
import { NOBODY, type Story } from "./description";
import { button, find, make } from "./elements";
import { showFoldedLights } from "./folded_lights";
import { LineMarks } from "./line_mark";
import { Menu } from "./menu";
import type { Thing } from "./network";
import { Player } from "./player";
import type { Action, FromPlayer, Opening, ToPlayer } from "./site_messages";
import { Tour } from "./tour";

/** A diagram has room for so many messages, so none of them is folded away. */
const FEW_MESSAGES = 8;

/** The sizes that the words above the pictures try, before they take more room. The style sheet has the least. */
const SCALES = [1, 0.9, 0.8, 0.7, 0.6];

/** What a student has opened. It outlasts an action, after which the run is another page. */
interface View { picture: string; hasList: boolean; hasState: boolean; selected: number; listed: number; spot: Spot | null }

const tell = (message: FromPlayer) => parent.postMessage(message, "*");

/** Give the page the parts that only the site has. */
function furnish(): void {
  const parts = find<HTMLTemplateElement>("template#site").content;
  document.documentElement.classList.add("site");
  find("header").append(parts.querySelector("#all-lights")!);
  find("#network").after(parts.querySelector("#views")!, parts.querySelector("#choices")!);
  find("#views").append(find("#unfold"));
  find("main").append(find("#events"));
  find("#tools").prepend(find("#change"));
  document.body.append(parts);
  find("#back").replaceChildren("◀", make("span", "wide", " Back"));
  Object.assign(find("#unfold"), { textContent: "State", title: "Show or hide the state of a device (F7)" });
  for (const selector of ["#code", "#theme"]) find(selector).hidden = true;
}

export class SitePlayer extends Player {
  private readonly view: View = { picture: "network", hasList: false, hasState: false, selected: NOBODY, listed: NOBODY, spot: null };
  private readonly marks: LineMarks;
  private readonly tour: Tour = new Tour(this, () => this.showPlaying());
  private readonly menu: Menu;
  private readonly list: ChoiceList;
  private isBusy = false;
  /** The mark that the site knows, as JSON. */
  private told = "";

  constructor(story: Story, private readonly opening: Opening) {
    super(story);
    furnish();
    this.marks = new LineMarks(this.run, opening.blamed);
    this.menu = new Menu();
    this.list = new ChoiceList(this, (action) => this.act(action));
    Object.assign(this.view, JSON.parse(opening.view || "{}"));
    this.view.hasList &&= opening.canAct;
    [this.selected, this.list.device] = [this.view.selected, this.view.listed];
    if (story.arrows.length <= FEW_MESSAGES) this.spacetime.unfoldFailures();
    find("h1").title = document.title;
    find("#act").hidden = !opening.canAct || !this.last;
    document.body.classList.toggle("failing", story.steps.some((step) => step.failure));
    document.body.classList.toggle("scored", story.steps.some((step) => step.score));
    document.body.classList.toggle("captioned", story.captions.length > 0);
  }

  /** Connect what only the site has, and show the first step. */
  open(): void {
    find("#act").onclick = () => this.toggleList();
    for (const choice of find("#switch").querySelectorAll("button")) choice.onclick = () => this.showPicture(choice.dataset.picture!);
    for (const kind of ["click", "keydown", "input", "focusin"])
      addEventListener(kind, ({ target }) => { if (target !== find("#play") && this.tour.isOn) this.tour.stop(); }, true);
    addEventListener("keydown", (press) => this.press(press), true);
    // A frame may learn its size only after this script has run, and then no `resize` tells it.
    new ResizeObserver(() => { this.showLights(); this.show(); }).observe(document.body);
    addEventListener("message", ({ data, source }) => { if (source === parent) this.hear(data); });
    const { start, steps, captions } = this.story;
    const isTold = this.opening.plays || captions.length > 0; // else the end has the whole diagram
    this.goToStep(this.opening.step ?? (start || isTold ? start : steps.at(-1)!.number));
    requestAnimationFrame(() => requestAnimationFrame(() => tell({ kind: "drawn", devices: this.step.devices.length })));
    if (this.opening.plays && !matchMedia("(prefers-reduced-motion: reduce)").matches) this.play(true);
  }

  private hear(message: ToPlayer | null): void {
    if (message?.kind === "busy") {
      this.isBusy = message.isBusy;
      this.showBusy();
    } else if (message?.kind === "focus") {
      if (this.view.hasList && this.view.spot) this.list.focus(this.view.spot);
      else if (!this.tour.isOn) find(this.at === this.last ? "#back" : "#next").focus();
      this.view.spot = null;
    }
  }

  /** Take the keys that are not those of a player alone: Space presses a button, and the site chooses light or dark. */
  private press(press: KeyboardEvent): void {
    const { key, ctrlKey, metaKey, shiftKey } = press;
    const within = (selector: string) => press.target instanceof Element && press.target.closest(selector);
    if (key === "Enter" && (ctrlKey || metaKey)) {
      press.preventDefault();
      tell({ kind: "enter", shiftKey });
    } else if (key === "Escape" && this.view.hasList && within("#choices")) this.toggleList();
    else if (key.toLowerCase() !== "t" && !(key === " " && within("button, select")) && !(key === "Enter" && within("#menu"))) return;
    press.stopPropagation();
  }

  // -- moving

  override go(place: number): void {
    this.menu.close();
    super.go(place);
  }

  override play(on = !this.timer && !this.tour.isOn): void {
    if (!this.story.captions.length) return super.play(on);
    if (!on) return this.tour.stop();
    if (this.at === this.last && !this.isAsking) this.go(0);
    this.tour.start();
  }

  // -- playing the network

  override isOffered(thing: Thing): boolean {
    return super.isOffered(thing) || (this.opening.canAct && !this.step.is_end);
  }

  /** Open the menu of something. A device is selected as long as its menu is open, or its state is shown. */
  override click(thing: Thing, place: DOMRect): void {
    if (!this.opening.canAct) return super.click(thing, place);
    this.play(false);
    this.menu.close();
    const choice = new Choices(this.run, this.step).of(thing);
    const items = offersOf(choice, (action) => this.act(action));
    if (this.step.is_end && this.last) items.push(button("", "Go back to play the network", () => this.toggleList(true)));
    if ("device" in thing) {
      this.selected = thing.device;
      if (this.hasState && !this.step.left_out && !this.view.hasState) items.push(button("", "Show its state", () => this.toggleDetails()));
      this.show();
    }
    this.menu.open(place, titleOf(choice), items, () => {
      if (!this.view.hasState) this.selected = NOBODY;
      this.show();
    });
    this.showBusy();
  }

  private act(action: Action): void {
    if (this.isBusy) return;
    this.play(false);
    const view: View = { ...this.view, selected: this.view.hasState ? this.selected : NOBODY, listed: this.list.device, spot: this.list.spot };
    tell({ kind: "act", step: this.step.number, action, view: JSON.stringify(view) });
  }

  private toggleList(on = !this.view.hasList): void {
    this.play(false);
    this.view.hasList = on;
    if (on && this.step.is_end) this.list.leaveEnd();
    else this.show();
    if (on) this.list.focus([0, 0, "pick"]);
    else find("#act").focus();
  }

  // -- showing

  protected override get isUnfolded(): boolean {
    return this.view.hasState;
  }

  override toggleDetails(): void {
    this.view.hasState = !this.view.hasState;
    if (!this.view.hasState) this.selected = NOBODY;
    this.show();
  }

  /** Show one picture and nothing in its place, where there is room for only one. */
  private showPicture(picture: string): void {
    Object.assign(this.view, { picture, hasList: false, hasState: false });
    if (!find("#events").hidden) find("#list").click();
    this.show();
  }

  override show(): void {
    const { picture, hasList } = this.view;
    find("main").dataset.picture = picture;
    for (const choice of find("#switch").querySelectorAll("button")) choice.setAttribute("aria-pressed", String(choice.dataset.picture === picture));
    find("#act").setAttribute("aria-expanded", String(hasList));
    find("#choices").hidden = !hasList;
    super.show();
    if (hasList) this.list.show();
    this.showBusy();
    const mark = this.marks.at(this.step, this.selected);
    if (JSON.stringify(mark) !== this.told) tell({ kind: "moved", mark });
    this.told = JSON.stringify(mark);
  }

  private showBusy(): void {
    for (const offer of document.querySelectorAll(".offer")) offer.setAttribute("aria-disabled", String(this.isBusy));
  }

  protected override showLights(): void {
    showFoldedLights(this.step, this.menu, (number) => this.goToStep(number));
  }

  /** Between two captions the one before stays. The words shrink to fit their room, so the pictures stand still. */
  protected override showWords(): void {
    super.showWords();
    const before = this.story.captions.filter(({ step }) => step <= this.step.number).at(-1);
    if (!this.caption) find("#caption").replaceChildren(make("p", "soft",
      ...before ? [before.step ? `At step ${before.step}: ` : "", before.answer || before.text] : ["Next goes on to the first caption."]));
    const words = find("#step");
    words.classList.remove("long");
    const fits = SCALES.some((scale) => {
      words.style.setProperty("--scale", String(scale));
      return words.scrollHeight <= words.clientHeight;
    });
    words.classList.toggle("long", !fits);
    words.scrollTop = 0;
    words.tabIndex = words.scrollHeight > words.clientHeight ? 0 : -1;
  }

  protected override showPosition(): void {
    super.showPosition();
    if (!this.isAsking) find("#next").replaceChildren(make("span", "wide", "Next "), "▶");
    find("#next").setAttribute("aria-label", this.isAsking ? "Answer" : "Next");
    for (const selector of ["#first", "#back"]) find(selector).setAttribute("aria-disabled", String(!this.at));
    find("#next").setAttribute("aria-disabled", String(this.at === this.last && !this.isAsking));
    find("#count").replaceChildren(make("span", "wide", "step "), find("#count").textContent!.replace("step ", ""));
    find("#count").style.setProperty("--digits", String(String(this.story.steps.at(-1)!.number).length));
    this.showPlaying();
  }

  /** A run that moves by itself says nothing to a screen reader. */
  protected override showPlaying(): void {
    const on = this.timer !== 0 || this.tour.isOn;
    find("#play").textContent = on ? "Pause" : this.at === this.last && !this.isAsking ? "Replay" : "Play";
    find("#play").removeAttribute("aria-pressed");
    find("#step").setAttribute("aria-live", on ? "off" : "polite");
  }
}
