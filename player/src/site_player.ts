/** The player in a frame of the course's web site: it fits into the frame, tells the site its lines, and lets a student ask why and play the network. */

import { ActionButtons } from "./action_buttons";
import { ChoiceList, type Hands, offersOf, type Spot, titleOf } from "./choice_list";
import { Choices } from "./choices";
import { type DeviceView, NOBODY, type RequestView, type Step, type Story } from "./description";
import { button, find, make } from "./elements";
import { partitionForm, requestForm } from "./forms";
import { Gesture } from "./gesture";
import { Inquiry } from "./inquiry";
import { LineMarks } from "./line_mark";
import type { Target } from "./network";
import { partitionOf, type Playing, typed } from "./offers";
import { Player } from "./player";
import { aboutMessage, aboutSending, aboutValue, offersAboutMessage, type Question } from "./questions";
import { nameOf } from "./run";
import { fitAbout, fitWords, furnish } from "./site_frame";
import type { Action, FromPlayer, Opening, ToPlayer } from "./site_messages";
import { EVERY_STEP, type StepFilter } from "./step_filter";
import { Tour } from "./tour";
import { isEmpty, type Why, type WhyLine } from "./why";

/** A diagram has room for so many messages, so none of them is folded away. */
const FEW_MESSAGES = 8;

/** What a student has opened. It outlasts an action, after which the run is another page. */
interface View { picture: string; hasList: boolean; hasState: boolean; selected: number; listed: number; spot: Spot | null; filter: StepFilter; speed: number; rate: number }

/** A move that has led beyond a page, and that the next one completes. */
interface Onward { direction: 1 | -1; narrowed: Partial<StepFilter>; plays: boolean }

const tell = (message: FromPlayer) => parent.postMessage(message, "*");

export class SitePlayer extends Player implements Hands {
  private readonly view: View & { onward?: Onward } =
    { picture: "network", hasList: false, hasState: false, selected: NOBODY, listed: NOBODY, spot: null, filter: EVERY_STEP, speed: this.speed, rate: this.rate };
  private readonly marks: LineMarks;
  private readonly tour: Tour = new Tour(this, () => this.showPosition());
  private readonly list: ChoiceList;
  private readonly actionButtons: ActionButtons;
  private readonly inquiry: Inquiry;
  private isBusy = false;
  /** What the site knows: the marks as JSON, and whether the card "Why" is open. */
  private told: { marks?: string; isExplaining?: boolean } = {};

  constructor(story: Story, ofFailure: Why | null, private readonly opening: Opening, private readonly playing: Playing) {
    super(story, ofFailure);
    furnish();
    this.marks = new LineMarks(this.run, opening.verdictLine);
    this.list = new ChoiceList(this);
    this.actionButtons = new ActionButtons(playing, (action) => this.act(action), (place) =>
      this.openForm(place, "Which devices should be cut off from the others?", partitionForm(this.step.devices, (action) => this.act(action))));
    this.inquiry = new Inquiry(this, this.menu, (step, question) => this.send(step, question), (device) => this.showStateOf(device));
    Object.assign(this.view, JSON.parse(opening.view || "{}"));
    this.view.hasList &&= opening.canAct;
    this.why.isOpen = ofFailure !== null && !isEmpty(ofFailure) && !opening.view; // it takes the place of the diagram
    ({ selected: this.selected, listed: this.list.device, filter: this.filter, speed: this.speed, rate: this.rate } = this.view);
    if (story.arrows.length <= FEW_MESSAGES) this.spacetime.unfoldFailures();
    find("h1").title = document.title;
    find("#actions").hidden = find("#undo").hidden = !opening.canAct || !this.last;
    find("#show-why").hidden &&= !opening.canAct;
    find("#ask").hidden = !opening.canAct;
    find("#selection").hidden = opening.canAct; // there a device is selected by its menu
    this.sayFailure(!opening.verdictShowsFailure);
    document.body.classList.toggle("tabled", story.boards.some((board) => board.tables.length));
    document.body.classList.toggle("scored", story.steps.some((step) => step.score));
  }

  /** Connect what only the site has, and show the first step. */
  open(): void {
    find("#act").onclick = () => this.toggleList();
    find("#ask").onclick = () => this.askWhy(true);
    for (const choice of find("#switch").querySelectorAll("button")) choice.onclick = () => this.showPicture(choice.dataset.picture!);
    for (const kind of ["click", "keydown", "input", "focusin"])
      addEventListener(kind, ({ target }) => { if (target !== find("#play") && this.tour.isOn) this.tour.stop(); }, true);
    addEventListener("keydown", (press) => this.press(press), true);
    // A frame may learn its size only after this script has run, and then no `resize` tells it.
    new ResizeObserver(() => { this.showLights(); this.show(); }).observe(document.body);
    addEventListener("message", ({ data, source }) => { if (source === parent) this.hear(data); });
    if (this.opening.canAct) new Gesture(find("#network svg"), {
      begin: () => {
        this.play(false);
        this.menu.close();
        return { centers: this.network.centers, radius: this.network.radius, clients: this.step.clients ?? [] };
      },
      end: (groups) => this.act(typed(partitionOf(groups))),
    });
    const { start, steps, captions } = this.story;
    const isTold = this.opening.autoplay || captions.length > 0; // else the end has the whole diagram
    this.goToStep(this.opening.step ?? (start || isTold ? start : steps.at(-1)!.number));
    const { onward } = this.view;
    if (onward) super.move(onward.direction, onward.narrowed);
    if (onward?.plays && !this.isAtEnd) this.play(true);
    requestAnimationFrame(() => requestAnimationFrame(() => tell({ kind: "drawn", devices: this.step.devices.length })));
    if (this.opening.autoplay && !matchMedia("(prefers-reduced-motion: reduce)").matches) this.play(true);
  }

  private hear(message: ToPlayer | null): void {
    if (message?.kind === "busy") {
      this.isBusy = message.isBusy;
      this.showBusy();
    } else if (message?.kind === "focus") {
      if (this.view.hasList && this.view.spot) this.list.focus(this.view.spot);
      else if (!this.tour.isOn) find(this.isAtEnd ? "#back" : "#next").focus();
      this.view.spot = null;
    } else if (message?.kind === "verdict gone") {
      this.sayFailure(true);
      this.why.isOpen = false;
      this.told.marks = JSON.stringify(this.marks.at(this.step, this.selected)); // the editor has those of the new verdict
      this.show();
    } else if (message?.kind === "answer") {
      const from = this.inquiry.settle();
      if (from === null) return;
      this.makeRoom();
      this.why.add(message.question, message.why, from, this.step.number);
    }
  }

  /** Say what has gone wrong, or leave that to the site. */
  private sayFailure(isSaid: boolean): void {
    document.body.classList.toggle("failing", isSaid && this.story.steps.some((step) => step.failure));
  }

  /** Take the keys that are not those of a player alone: Space presses a button, and the site chooses light or dark. */
  private press(press: KeyboardEvent): void {
    const { ctrlKey, metaKey, altKey, shiftKey } = press;
    const key = press.key.length === 1 ? press.key.toLowerCase() : press.key;
    const within = (selector: string) => press.target instanceof Element && press.target.closest(selector);
    const isCommand = ctrlKey || metaKey;
    const isTyping = within("input:not([type=range]), select");
    const canAct = !find("#actions").hidden && !isTyping;
    if (key === "Enter" && isCommand) {
      press.preventDefault();
      tell({ kind: "enter", shiftKey });
    } else if ((key === "z" || key === "y") && isCommand && canAct) {
      press.preventDefault();
      find(key === "y" || shiftKey ? "#redo" : "#undo").click();
    } else if (key === "x" && !isCommand && !altKey && canAct) {
      this.toggleList();
    } else if (key === "Escape" && this.view.hasList && within("#choices")) {
      this.toggleList();
    } else if (key === "Escape" && within("#why")) {
      this.toggleWhy();
      find("#show-why").focus();
    } else {
      const isLeftToBrowser = key === "t" || (key === " " && within("button, select")) || (key === "Enter" && within("#menu") && !within("input"));
      if (!isLeftToBrowser) return;
    }
    press.stopPropagation();
  }

  // -- moving

  protected override get isAtStart(): boolean {
    return super.isAtStart && !this.playing.has_earlier;
  }

  protected override get isPlaying(): boolean {
    return super.isPlaying || this.tour.isOn;
  }

  protected override get isAtEnd(): boolean {
    return super.isAtEnd && !this.playing.has_later;
  }

  /** At an edge of a page that has only a part of its run, ask Python for the page beyond it. */
  override move(direction: 1 | -1, narrowed: Partial<StepFilter> = {}): void {
    const isAtEdge = direction > 0 ? this.at === this.last && this.playing.has_later : !this.at && this.playing.has_earlier;
    if (isAtEdge) this.act(typed("show"), this.step.number, { direction, narrowed, plays: this.timer !== 0 });
    else super.move(direction, narrowed);
  }

  override goToBeginning(): void {
    if (this.playing.has_earlier) this.act(typed("show"), 0);
    else super.goToBeginning();
  }

  override play(on = !this.isPlaying): void {
    if (!this.story.captions.length) return super.play(on);
    if (!on) return this.tour.stop();
    if (this.at === this.last && !this.isAsking) this.go(0);
    this.tour.start();
  }

  // -- asking why

  /** Follow the answer at hand to the sender of its message; without one, or to `choose`, offer all questions. */
  override askWhy(choose: boolean): void {
    if (!this.opening.canAct) return super.askWhy(choose);
    const { isOpen, answer } = this.why;
    if (!choose && isOpen && answer?.why.message && [answer.home, answer.why.step].includes(this.step.number)) return this.inquiry.ask(aboutSending(answer.why.message));
    this.play(false);
    this.inquiry.openMenu(find(this.why.isOpen ? "#ask" : "#show-why").getBoundingClientRect());
    this.showBusy();
  }

  override askAgain(message: number, words = "Why?"): HTMLElement[] {
    const buttons = this.opening.canAct ? this.inquiry.buttonsOf([[words, aboutSending(message)]]) : [];
    return buttons.map((again) => Object.assign(again, { title: "Why was this message sent? (Y)" }));
  }

  protected override get askAboutValue() {
    return this.opening.canAct ? (view: DeviceView, line: number) => this.inquiry.ask(aboutValue(view, line)) : undefined;
  }

  private send(step: number, question: Question): boolean {
    if (!this.isBusy) tell({ kind: "ask", step, question: JSON.stringify(question) });
    return !this.isBusy;
  }

  override goToLine(line: WhyLine): void {
    super.goToLine(line);
    const own = this.marks.ofAnswer(line, this.step.number);
    const others = this.marks.at(this.step, this.selected, this.why.answer).filter(({ place }) => place.line !== line.line || place.file !== line.file);
    tell({ kind: "moved", marks: [{ ...own, isFaint: false }, ...others], isChosen: true });
  }

  override toggleWhy(): void {
    if (!this.why.isOpen) this.makeRoom();
    super.toggleWhy();
  }

  /** Close what has the place of the card "Why". */
  private makeRoom(): void {
    Object.assign(this.view, { hasList: false, hasState: false });
    this.selected = NOBODY;
    if (!find("#events").hidden) find("#list").click();
  }

  private showStateOf(device: number): void {
    this.menu.close();
    this.selected = device;
    if (this.view.hasState) this.show();
    else this.toggleDetails();
    find("#state .lines > *").focus();
  }

  // -- playing the network

  override isOffered(thing: Target): boolean {
    return super.isOffered(thing) || (this.opening.canAct && !("link" in thing && this.step.is_end));
  }

  /** Open the menu of something. A device is selected as long as its menu is open, or its state is shown. */
  override click(thing: Target, place: DOMRect): void {
    if (!this.opening.canAct) return super.click(thing, place);
    this.play(false);
    this.menu.close();
    if ("mark" in thing) return this.inquiry.ask({ about: "mark", device: thing.owner, name: thing.mark });
    if ("message" in thing) return this.inquiry.ask(aboutMessage(this.run, this.step, thing.message));
    const choice = this.choices.of(thing);
    const actions = offersOf(choice, this);
    if (this.step.is_end && this.last) actions.push(button("", "Go back to play the network", () => this.toggleList(true)));
    let questions: HTMLElement[] = [];
    if ("arrow" in thing) questions = this.inquiry.buttonsOf(offersAboutMessage(thing.arrow.message));
    if ("device" in thing) {
      this.selected = thing.device;
      questions = this.inquiry.itemsOf(this.step.devices[thing.device]!);
      this.show();
    }
    const columns = [actions, questions].filter((items) => items.length).map((items) => make("div", "", ...items));
    this.menu.open(place, titleOf(choice), [make("div", "columns", ...columns)], () => {
      if (!this.view.hasState) this.selected = NOBODY;
      this.show();
    });
    this.showBusy();
  }

  get choices(): Choices {
    return new Choices(this.run, this.step, this.playing.menus[this.at]);
  }

  askForValues(request: RequestView, place: DOMRect): void {
    const title = `Request to ${nameOf(this.step.devices[request.device]!)}: ${request.name}`;
    this.openForm(place, title, requestForm(request, (action) => this.act(action)));
  }

  private openForm(place: DOMRect, title: string, form: HTMLElement): void {
    this.play(false);
    this.menu.close();
    this.menu.open(place, [title], [form]);
    this.showBusy();
  }

  act(action: Action, step = this.step.number, onward?: Onward): void {
    if (this.isBusy) return;
    this.play(false);
    const { filter, speed, list } = this;
    const rate = this.rate === this.clock.usualRate && speed === 1 ? undefined : this.rate; // what nobody has chosen may suit the next run less
    const view = { ...this.view, selected: this.view.hasState ? this.selected : NOBODY, listed: list.device, spot: list.spot, filter, speed, rate, onward };
    this.menu.close();
    tell({ kind: "act", step, action, view: JSON.stringify(view) });
  }

  private toggleList(on = !this.view.hasList): void {
    this.play(false);
    this.view.hasList = on;
    this.why.isOpen &&= !on;
    if (on && this.step.is_end) this.list.leaveEnd();
    else this.show();
    if (on) this.list.focus([0, 0, "pick"]);
    else find("#more").focus();
  }

  // -- showing

  protected override get isUnfolded(): boolean {
    return this.view.hasState;
  }

  override toggleDetails(): void {
    this.view.hasState = !this.view.hasState;
    if (this.view.hasState) this.why.isOpen = false;
    else this.selected = NOBODY;
    this.show();
  }

  /** Show one picture and nothing in its place, where there is room for only one. */
  private showPicture(picture: string): void {
    Object.assign(this.view, { picture, hasList: false, hasState: false });
    this.why.isOpen = false;
    if (!find("#events").hidden) find("#list").click();
    this.show();
  }

  override show(): void {
    const { picture, hasList } = this.view;
    find("main").dataset.picture = picture;
    this.why.isOpen &&= find("#events").hidden;
    for (const choice of find("#switch").querySelectorAll("button"))
      choice.setAttribute("aria-pressed", String(choice.dataset.picture === picture && !this.why.isOpen));
    find("#act").setAttribute("aria-expanded", String(hasList));
    find("#choices").hidden = !hasList;
    super.show();
    if (hasList) this.list.show();
    this.actionButtons.show(this.step);
    this.showBusy();
    const { isOpen, answer } = this.why;
    const marks = this.marks.at(this.step, this.selected, isOpen ? answer : undefined);
    if (JSON.stringify(marks) !== this.told.marks) tell({ kind: "moved", marks, isChosen: false });
    if (isOpen !== this.told.isExplaining) tell({ kind: "explaining", isOn: isOpen });
    this.told = { marks: JSON.stringify(marks), isExplaining: isOpen };
  }

  private showBusy(): void {
    for (const offer of document.querySelectorAll(".offer"))
      offer.setAttribute("aria-disabled", String(this.isBusy || offer.classList.contains("refused")));
  }

  /** While the site's verdict says the failure, its step says what has led to it. */
  protected override get worded(): Step {
    const [{ step }, headed] = [this, super.worded];
    if (headed === step || document.body.classList.contains("failing")) return headed;
    if (step.is_end || headed.above === step.sentence) return step;
    const gap = headed.above.findIndex(({ text }) => text.trim() === "·"), first = gap < 0 ? headed.above : headed.above.slice(0, gap);
    const sentence = first.length ? first : [{ text: "The run goes wrong here", device: NOBODY, is_message: false }];
    return { ...step, sentence, above: headed.above.slice(first.length + 1), is_rule: false, broadcast: null };
  }

  /** Between two captions the one before stays. The words shrink to fit their room, so the pictures stand still. */
  protected override showWords(): void {
    super.showWords();
    find("#failure").hidden ||= !document.body.classList.contains("failing");
    const serial = this.story.rows[this.step.event]?.message;
    if (serial && this.opening.canAct)
      for (const name of find("#step").querySelectorAll<HTMLElement>("#sentence .message")) this.offerMessage(name, serial);
    const before = this.story.captions.filter(({ step }) => step <= this.step.number).at(-1);
    if (!this.caption && before) {
      const when = before.step ? `At step ${before.step}: ` : "";
      find("#caption").replaceChildren(make("p", "soft", when, before.answer || before.text));
    }
    fitWords();
  }

  override showLights(): void {
    super.showLights();
    fitAbout(this.story.about);
  }

  /** Let a click on the name of the step's message ask about it. The words may name other messages, too. */
  private offerMessage(name: HTMLElement, serial: number): void {
    const { text, source } = this.story.rows[this.step.event]!;
    const part = this.worded.sentence[[...name.parentElement!.children].indexOf(name)];
    if (part?.text !== text || part.device !== source) return;
    name.classList.add("arrived");
    Object.assign(name, { title: "Why?", onclick: () => this.inquiry.ask(aboutMessage(this.run, this.step, serial)) });
  }
}
