/** The player: one place in a story, the ways to move it, and what the page shows there. */

import { Clock } from "./clock";
import { type Caption, type DeviceView, NOBODY, type Step, type Story } from "./description";
import { showCode, showEvents, showState } from "./details";
import { find } from "./elements";
import { Footer } from "./footer";
import { showCaption, showHeadline, showKeyMoment } from "./headline";
import { hasSameIndicator, showLights } from "./lights";
import { Menu } from "./menu";
import { type Clicks, NetworkView, type Target } from "./network";
import { Run } from "./run";
import { SpaceTimeView } from "./spacetime";
import { EVERY_STEP, type StepFilter } from "./step_filter";
import type { Why, WhyLine } from "./why";
import { WhyCard, type WhyClicks } from "./why_card";

/** A frame that has room for state and code only if it is asked to. */
const SMALL = "(min-width: 600px) and ((max-width: 899px) or (max-height: 559px))";
/** There all cards stand below each other, so that none takes the room of another. */
const PHONE = "(max-width: 599px)";

/** Milliseconds between two pictures in simulated time. */
const FRAME = 30;

export class Player implements Clicks, WhyClicks {
  readonly run: Run;
  readonly spacetime: SpaceTimeView;
  protected readonly network: NetworkView;
  protected readonly menu = new Menu();
  readonly why: WhyCard;
  private readonly footer: Footer;
  readonly hasState: boolean;
  /** The place of the step at hand among those of the story. */
  at = 0;
  filter = EVERY_STEP;
  selected = NOBODY;
  causes = false;
  /** Steps a second. */
  speed = 1;
  readonly clock: Clock;
  /** Virtual seconds a second, if Play follows simulated time; else 0. */
  rate: number;
  protected timer = 0;
  /** The simulated time that Play has reached, while it follows that. */
  private time: number | null = null;
  protected isAnswered = false;
  /** The step for which the indicator was last drawn. */
  private indicated: Step | null = null;
  /** Whether state and code are unfolded, where somebody has said so: at a failure, and elsewhere. */
  private readonly unfolded = new Map<boolean, boolean>();

  /** `ofFailure` says why the run fails, if the page carries that. */
  constructor(readonly story: Story, ofFailure: Why | null) {
    this.run = new Run(story);
    this.clock = new Clock(this.run);
    this.rate = this.clock.usualRate;
    this.network = new NetworkView(find("#network svg"), this.run, this.clock, this);
    this.spacetime = new SpaceTimeView(find("#spacetime svg"), this.run, (number) => this.goToStep(number));
    this.why = new WhyCard(this.run, this, ofFailure);
    this.footer = new Footer(this.run);
    find("#show-why").hidden = !ofFailure;
    this.hasState = [...new Set(story.steps.map((step) => step.devices))].some((views) => views.some((view) => view.state.length));
    find("#title").textContent = story.title;
    find("#about").textContent = story.about;
    document.title = `${story.title}: ${story.about}`;
    find("#caption").hidden = !story.captions.length;
    find("#key-moment").hidden = !story.steps.some((step) => step.key_moment);
    find("#state").hidden = !this.hasState;
    find("#code").hidden = !story.sources.length;
  }

  get last(): number {
    return this.story.steps.length - 1;
  }

  get step(): Step {
    return this.story.steps[this.at]!;
  }

  /** Whether no step comes before the one at hand. */
  protected get isAtStart(): boolean {
    return this.at === 0;
  }

  protected get isPlaying(): boolean {
    return this.timer !== 0;
  }

  /** Whether no step comes after the one at hand. */
  protected get isAtEnd(): boolean {
    return this.at >= this.last;
  }

  get caption(): Caption | undefined {
    return this.story.captions.find(({ step }) => step === this.step.number);
  }

  get isAsking(): boolean {
    return Boolean(this.caption?.answer) && !this.isAnswered;
  }

  /** The device whose state is shown: the selected one, or the one that this step is about. */
  get device(): DeviceView | undefined {
    const { actor, devices, failure } = this.step;
    return devices[this.selected] ?? devices[actor] ?? devices[failure?.devices[0] ?? 0];
  }

  // -- moving

  go(place: number): void {
    const before = this.at;
    this.menu.close();
    this.at = Math.max(0, Math.min(this.last, place));
    this.isAnswered &&= this.at === before;
    this.show();
    if (location.protocol !== "about:") history.replaceState(null, "", `#step=${this.step.number}`); // not inside another page
  }

  goToBeginning(): void {
    this.go(0);
  }

  goToStep(number: number): void {
    this.go(this.run.placeOf(number));
  }

  /** Go to the next step that the filter tells, which may be narrowed for once; but past no caption or answer. */
  move(direction: 1 | -1, narrowed: Partial<StepFilter> = {}): void {
    if (direction > 0 && this.isAsking) return this.answer();
    const places = [this.run.nextStop(this.at, direction, { ...this.filter, ...narrowed }), this.nextCaption(direction)];
    this.go(direction > 0 ? Math.min(...places) : Math.max(...places));
  }

  /** Do what the main key does: go from caption to caption, or without any from step to step. */
  advance(direction: 1 | -1): void {
    if (!this.story.captions.length || (direction > 0 && this.isAsking)) this.move(direction);
    else this.go(this.nextCaption(direction));
  }

  /** Return the place of the next caption in a direction; without any, the first or the last place. */
  private nextCaption(direction: 1 | -1): number {
    const ahead = this.story.captions.map(({ step }) => step).filter((step) => direction * (step - this.step.number) > 0);
    return this.run.placeOf(direction > 0 ? Math.min(...ahead) : Math.max(...ahead));
  }

  nextOfDevice(): void {
    this.move(1, { device: this.device?.index ?? NOBODY });
  }

  private answer(): void {
    this.isAnswered = true;
    this.show();
  }

  play(on = !this.isPlaying): void {
    if (on && this.isAtEnd) this.go(0);
    clearInterval(this.timer);
    const wasMoving = this.time !== null;
    this.time = on && this.rate && this.clock.exists ? this.clock.timeOf(this.step) : null;
    this.timer = !on ? 0 : this.time === null ? window.setInterval(() => this.playStep(), 1000 / this.speed) : this.followTime();
    if (wasMoving || this.time !== null) this.show();
    this.showPosition();
  }

  private playStep(): void {
    this.move(1);
    if (this.isAtEnd || this.caption) this.play(false);
  }

  /** Let simulated time pass; return the timer for that. Time stands still under a pressed button, so that a click finds its target. */
  private followTime(): number {
    let [before, place] = [performance.now(), this.at];
    return window.setInterval(() => {
      const seconds = Math.min(performance.now() - before, 4 * FRAME) / 1000;
      before = performance.now();
      if (document.querySelector("#network:active")) return;
      if (this.at === this.last) return this.playStep();
      const from = place === this.at ? this.time! : this.clock.timeOf(this.step); // somebody may have moved meanwhile
      [this.time, place] = this.clock.after(from, this.at, seconds, this.rate);
      if (place !== this.at) this.go(place);
      this.network.showAt(this.time);
    }, FRAME);
  }

  /** Set so many steps a second, or with a `rate`, so many virtual seconds. */
  setSpeed(speed: number, rate = 0): void {
    [this.speed, this.rate] = [speed, rate];
    if (this.timer) this.play(true);
  }

  isOffered(thing: Target): boolean {
    return "device" in thing;
  }

  /** Select a device; again: none. */
  click(thing: Target, _place: DOMRect): void {
    if ("device" in thing) this.selected = this.selected === thing.device ? NOBODY : thing.device;
    this.show();
  }

  // -- asking why: a page by itself has only the answer that it carries

  goToLine({ step }: WhyLine): void {
    this.goToStep(step);
  }

  askAgain(_message: number, _words?: string): HTMLElement[] {
    return [];
  }

  askWhy(_choose: boolean): void {
    if (this.why.answer) this.toggleWhy();
  }

  toggleWhy(): void {
    this.why.isOpen = !this.why.isOpen;
    this.show();
  }

  /** What a click on a line of a state does, if anything. */
  protected get askAboutValue(): ((view: DeviceView, line: number) => void) | undefined {
    return undefined;
  }

  // -- showing

  protected get isUnfolded(): boolean {
    if (matchMedia(PHONE).matches) return true;
    return this.unfolded.get(this.step.is_focused) ?? !(this.step.is_focused || matchMedia(SMALL).matches || !find("#events").hidden);
  }

  toggleDetails(): void {
    this.unfolded.set(this.step.is_focused, !this.isUnfolded);
    this.show();
  }

  /** Show the step at hand. The words come first: they decide how much room the pictures have. */
  show(): void {
    const { step, selected, device } = this;
    const together = this.filter.broadcasts;
    if (!this.indicated || !hasSameIndicator(step, this.indicated)) this.showLights();
    this.showWords();
    find("#legend").textContent = step.left_out || [...new Set(step.devices.map((view) => view.legend))].join(" ").trim();
    this.showPosition();
    this.why.show(step.number);
    const hasDetails = (this.hasState || this.story.sources.length > 0) && !step.left_out;
    find("#unfold").hidden = !hasDetails;
    find("#unfold").setAttribute("aria-expanded", String(this.isUnfolded));
    find("#details").hidden = !hasDetails || !this.isUnfolded;
    if (!find("#events").hidden) showEvents(find("#events"), this.run, step);
    if (device && !find("#details").hidden) {
      showState(find("#state"), device, this.askAboutValue);
      if (!find("#code").hidden) showCode(find("#code"), device.place, this.story.sources);
    }
    this.network.show(step, selected, together, this.time !== null);
    this.spacetime.alignLanes(this.network.rowHeights);
    this.spacetime.show(step, selected, this.causes, together);
  }

  showLights(): void {
    this.indicated = this.step;
    showLights(this.step, this.story.labels[this.at]!, this.menu, (number) => this.goToStep(number));
  }

  /** The step at hand as it is worded: where the run fails, that is the headline. */
  protected get worded(): Step {
    const { step, story: { headed } } = this;
    return headed?.number === step.number ? headed : step;
  }

  protected showWords(): void {
    showHeadline(this.worded, this.filter.broadcasts);
    showKeyMoment(this.step);
    if (this.story.captions.length) showCaption(this.caption, this.isAnswered);
  }

  protected showPosition(): void {
    const { at, isAtStart, isAtEnd, isAsking, isPlaying } = this;
    this.footer.show({ at, isAtStart, isAtEnd, isAsking, isPlaying });
  }
}
