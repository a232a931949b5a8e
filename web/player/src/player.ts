/**
 * The player: the current step of a story, the ways to move to another one, and the update of all views.
 * controls.ts connects it to buttons and keys. The course's website extends it in `web/site/src/player/`.
 */

import { Clock, type PlaybackPosition } from "./clock";
import { clamp, deduplicate } from "./collections";
import { type Caption, type DeviceView, type IndicatorLabel, NOBODY, type Step, type Story } from "./description";
import { showCode, showEventTable, showState, type StateLineHandler } from "./details";
import { getElement, setAriaState } from "./elements";
import { Footer } from "./footer";
import { showCaption, showHeadline, showKeyMoment } from "./headline";
import { PropertyIndicator } from "./indicator";
import { PopupMenu } from "./menu";
import { type ClickTarget, type NetworkListener, NetworkView } from "./network";
import { type Direction, FORWARD, Run } from "./run";
import { SpaceTimeView } from "./spacetime";
import { EVERY_STEP, type StepFilter } from "./step_filter";
import type { Why, WhyLine } from "./why";
import { WhyCard, type WhyListener } from "./why_card";

/** On a page of this size, state and code are hidden by default, because they would squeeze the pictures. */
const SMALL_PAGE = "(min-width: 600px) and ((max-width: 899px) or (max-height: 559px))";
/** On a phone, the cards are stacked and the page scrolls, so state and code are always shown. */
const PHONE = "(max-width: 599px)";

/** The milliseconds between two frames while playback follows simulated time. */
const FRAME_INTERVAL = 30;
/** After a longer delay, such as in a background tab, playback resumes rather than catching up. */
const MAX_FRAME_DELAY = 4 * FRAME_INTERVAL;

type DetailsContext = "failure" | "elsewhere";

export class Player implements NetworkListener, WhyListener {
  readonly run: Run;
  readonly clock: Clock;
  readonly spaceTimeView: SpaceTimeView;
  readonly whyCard: WhyCard;
  /** Whether the story has the state of any device. */
  readonly hasStates: boolean;
  protected readonly networkView: NetworkView;
  protected readonly menu = new PopupMenu();
  private readonly indicator: PropertyIndicator;
  private readonly footer: Footer;

  stepIndex = 0;
  filter = EVERY_STEP;
  selectedDevice = NOBODY;
  showsCauses = false;
  stepsPerSecond = 1;
  /** Simulated seconds per real second. If it is 0, playback goes step by step instead. */
  timeRate: number;
  /** Null unless playback is running. */
  protected playbackTimerId: number | null = null;
  /** Null unless playback is following simulated time. */
  private playbackPosition: PlaybackPosition | null = null;
  /** Whether the answer to the current step's question has been revealed. */
  private isAnswerRevealed = false;
  /** Whether the user wants to see state and code, separately for failures and other steps. */
  private readonly detailsPreferences = new Map<DetailsContext, boolean>();

  /** `failureExplanation` says why the run fails, if the page includes that. */
  constructor(readonly story: Story, failureExplanation: Why | null) {
    const goToStep = (stepNumber: number) => this.goToStep(stepNumber);
    this.run = new Run(story);
    this.clock = new Clock(this.run);
    this.timeRate = this.clock.defaultRate;
    this.networkView = new NetworkView(getElement<SVGSVGElement>("#network svg"), this.run, this.clock, this);
    const diagramSvg = getElement<SVGSVGElement>("#spacetime svg");
    this.spaceTimeView = new SpaceTimeView(diagramSvg, this.run, goToStep, failureExplanation);
    this.indicator = new PropertyIndicator(this.menu, goToStep);
    this.whyCard = new WhyCard(this.run, this, failureExplanation);
    this.footer = new Footer(this.run);
    // Most steps share their list of devices with others, so each list is checked only once.
    const deviceLists = deduplicate(story.steps.map((step) => step.devices));
    this.hasStates = deviceLists.some((devices) => devices.some((device) => device.state.length > 0));

    document.title = `${story.title}: ${story.about}`;
    getElement("#title").textContent = story.title;
    getElement("#about").textContent = story.about;
    getElement("#show-why").hidden = !failureExplanation;
    getElement("#caption").hidden = !this.run.hasCaptions;
    getElement("#key-moment").hidden = !this.run.hasKeyMoments;
    getElement("#state").hidden = !this.hasStates;
    getElement("#code").hidden = story.sources.length === 0;
  }

  get step(): Step {
    return this.story.steps[this.stepIndex]!;
  }

  get lastIndex(): number {
    return this.story.steps.length - 1;
  }

  protected get isAtStart(): boolean {
    return this.stepIndex === 0;
  }

  protected get isAtEnd(): boolean {
    return this.stepIndex === this.lastIndex;
  }

  /**
   * The index of the failure at which the story opens, or null. Playback leads up to it, since that is what the reader
   * has come to see.
   */
  protected get playbackGoal(): number | null {
    const { run, story } = this;
    return !run.hasCaptions && run.lastStep.failure?.step === story.start ? run.findStepIndex(story.start) : null;
  }

  private get wouldReplay(): boolean {
    return this.isAtEnd || this.stepIndex === this.playbackGoal;
  }

  get isPlaying(): boolean {
    return this.playbackTimerId !== null;
  }

  /** The caption of the current step. */
  get caption(): Caption | undefined {
    return this.story.captions.find(({ step }) => step === this.step.number);
  }

  /** Whether the caption asks a question whose answer has not been revealed yet. */
  get hasOpenQuestion(): boolean {
    return Boolean(this.caption?.answer) && !this.isAnswerRevealed;
  }

  /** The device whose state is shown: the selected one, else the one that acts, else one that fails, else the first. */
  get inspectedDevice(): DeviceView | undefined {
    const { actor, devices, failure } = this.step;
    const fallbackDevice = failure?.devices[0] ?? 0;
    return devices[this.selectedDevice] ?? devices[actor] ?? devices[fallbackDevice];
  }

  // Moving

  /** Go to the step at an index, or to the nearer end of the story if the index is out of range. */
  goToIndex(index: number): void {
    this.menu.close();
    const newIndex = clamp(index, 0, this.lastIndex);
    if (newIndex !== this.stepIndex) this.isAnswerRevealed = false;
    this.stepIndex = newIndex;
    this.show();
    // A player that is embedded in another page has no address of its own.
    if (location.protocol !== "about:") history.replaceState(null, "", `#step=${this.step.number}`);
  }

  goToStep(stepNumber: number): void {
    this.goToIndex(this.run.findStepIndex(stepNumber));
  }

  goToBeginning(): void {
    this.goToIndex(0);
  }

  /**
   * Go to the next step that the filter accepts, but stop early at a step with a caption. If the current caption asks a
   * question that is still open, moving forward reveals the answer instead. `filterOverrides` change the filter for
   * this move only.
   */
  move(direction: Direction, filterOverrides: Partial<StepFilter> = {}): void {
    if (direction === FORWARD && this.hasOpenQuestion) {
      this.isAnswerRevealed = true;
      this.show();
      return;
    }
    const stopIndex = this.run.findNextStop(this.stepIndex, direction, { ...this.filter, ...filterOverrides });
    const captionIndex = this.findNextCaption(direction);
    this.goToIndex(direction === FORWARD ? Math.min(stopIndex, captionIndex) : Math.max(stopIndex, captionIndex));
  }

  /** Go to the nearest key moment, failure, question or end in a direction. Without key moments, go to a change. */
  goToKeyMoment(direction: Direction): void {
    const index = this.run.findNextKeyMoment(this.stepIndex, direction);
    const revealsAnswer = direction === FORWARD && this.hasOpenQuestion;
    // At an end of the story, the run may continue on another page, which only `move` can reach.
    if (revealsAnswer || !this.run.hasKeyMoments || index === this.stepIndex) this.move(direction, { changes: true });
    else this.goToIndex(index);
  }

  /** Do what Next and Back do: go from caption to caption, or from step to step in a run without captions. */
  advance(direction: Direction): void {
    const revealsAnswer = direction === FORWARD && this.hasOpenQuestion;
    if (this.run.hasCaptions && !revealsAnswer) this.goToIndex(this.findNextCaption(direction));
    else this.move(direction);
  }

  /**
   * Return the index of the next step with a caption.
   * If there is none, return that of the story's end in that direction.
   */
  private findNextCaption(direction: Direction): number {
    const currentNumber = this.step.number;
    const captionSteps = this.story.captions.map(({ step }) => step);
    // Without any arguments, Math.min returns Infinity and Math.max returns -Infinity.
    const stepNumber = direction === FORWARD
      ? Math.min(...captionSteps.filter((number) => number > currentNumber))
      : Math.max(...captionSteps.filter((number) => number < currentNumber));
    return this.run.findStepIndex(stepNumber);
  }

  // Playback

  togglePlayback(): void {
    if (this.isPlaying) this.pause();
    else this.play();
  }

  /**
   * Start playback, from the beginning if the player is at the end or at the goal of playback. If it is running,
   * restart it at the current speed.
   */
  play(): void {
    if (this.wouldReplay) this.goToIndex(0);
    const wasAnimated = this.stopPlaybackTimer();
    const followsTime = this.timeRate > 0 && this.clock.isAvailable;
    if (followsTime) this.startAnimation();
    else this.playbackTimerId = window.setInterval(() => this.playNextStep(), 1000 / this.stepsPerSecond);
    if (wasAnimated || followsTime) this.show();
    this.showPosition();
  }

  pause(): void {
    const wasAnimated = this.stopPlaybackTimer();
    if (wasAnimated) this.show();
    this.showPosition();
  }

  /** Stop the timer of playback. Return whether the messages were moving, in which case they have to be redrawn. */
  private stopPlaybackTimer(): boolean {
    const wasAnimated = this.playbackPosition !== null;
    if (this.playbackTimerId !== null) clearInterval(this.playbackTimerId);
    this.playbackTimerId = null;
    this.playbackPosition = null;
    return wasAnimated;
  }

  private playNextStep(): void {
    const previousIndex = this.stepIndex;
    this.move(FORWARD);
    this.pauseAtGoal(previousIndex);
    if (this.isAtEnd || this.caption) this.pause();
  }

  /** Pause at the goal of playback, if the move from `previousIndex` has reached or passed it. */
  private pauseAtGoal(previousIndex: number): void {
    const goal = this.playbackGoal;
    if (goal === null || previousIndex >= goal || this.stepIndex < goal) return;
    this.pause();
    this.goToIndex(goal);
  }

  /** Start playback that follows simulated time. */
  private startAnimation(): void {
    this.playbackPosition = this.getPositionOfStep();
    let lastFrameTime = performance.now();
    this.playbackTimerId = window.setInterval(() => {
      const now = performance.now();
      const elapsedSeconds = Math.min(now - lastFrameTime, MAX_FRAME_DELAY) / 1000;
      lastFrameTime = now;
      this.playFrame(elapsedSeconds);
    }, FRAME_INTERVAL);
  }

  private getPositionOfStep(): PlaybackPosition {
    return { time: this.clock.getTime(this.step), stepIndex: this.stepIndex };
  }

  /** Let simulated time pass for one frame, and show the steps that it reaches. */
  private playFrame(elapsedSeconds: number): void {
    // Time stands still while the pointer presses on the network, so that the click finds its target.
    if (document.querySelector("#network:active")) return;
    if (this.stepIndex === this.lastIndex) {
      this.playNextStep();
      return;
    }
    const hasUserMoved = this.playbackPosition?.stepIndex !== this.stepIndex;
    const start = hasUserMoved ? this.getPositionOfStep() : this.playbackPosition!;
    const position = this.clock.advance(start, elapsedSeconds, this.timeRate);
    this.playbackPosition = position;
    if (position.stepIndex !== this.stepIndex) this.goToIndex(position.stepIndex);
    this.networkView.showAtTime(position.time);
    this.pauseAtGoal(start.stepIndex);
  }

  /** Set the speed of playback. A `timeRate` other than 0 takes precedence over `stepsPerSecond`. */
  setSpeed(stepsPerSecond: number, timeRate = 0): void {
    this.stepsPerSecond = stepsPerSecond;
    this.timeRate = timeRate;
    if (this.playbackTimerId !== null) this.play();
  }

  // Clicks in the network

  isClickable(target: ClickTarget): boolean {
    return target.kind === "device";
  }

  /** Select the device that was clicked, or deselect it if it was selected. */
  handleClick(target: ClickTarget, _bounds: DOMRect): void {
    if (target.kind !== "device") return;
    this.selectedDevice = this.selectedDevice === target.device ? NOBODY : target.device;
    this.show();
  }

  // Explanations. A standalone page cannot answer questions, and has only the explanation of its failure.

  goToLine(line: WhyLine): void {
    this.goToStep(line.step);
  }

  createFollowUpButton(_message: number, _label: string): HTMLElement | null {
    return null;
  }

  /** Handle the key Y, with or without Shift. Here it toggles the Why card, if that has anything to show. */
  handleWhyKey(_event: KeyboardEvent): void {
    if (this.whyCard.currentAnswer) this.toggleWhyCard();
  }

  toggleWhyCard(): void {
    this.whyCard.isOpen = !this.whyCard.isOpen;
    this.show();
  }

  /** Handles clicks on the lines of a state. If it is undefined, they are not clickable. */
  protected get stateLineHandler(): StateLineHandler | undefined {
    return undefined;
  }

  // Showing

  private get detailsContext(): DetailsContext {
    return this.step.is_focused ? "failure" : "elsewhere";
  }

  /** Whether state and code are shown. By default, they give way to a failure, a small page and the table of events. */
  protected get areDetailsOpen(): boolean {
    if (matchMedia(PHONE).matches) return true;
    const isSpaceShort = this.step.is_focused || matchMedia(SMALL_PAGE).matches || this.isEventTableOpen;
    return this.detailsPreferences.get(this.detailsContext) ?? !isSpaceShort;
  }

  toggleDetails(): void {
    this.detailsPreferences.set(this.detailsContext, !this.areDetailsOpen);
    this.show();
  }

  protected get isEventTableOpen(): boolean {
    return !getElement("#events").hidden;
  }

  toggleEventTable(): void {
    const shouldOpen = !this.isEventTableOpen;
    getElement("#events").hidden = !shouldOpen;
    setAriaState(getElement("#list"), "aria-expanded", shouldOpen);
    this.show();
  }

  /**
   * Update all views for the current step. The pictures come last, because the rest decides how much space they have.
   */
  show(): void {
    const { step, selectedDevice, showsCauses, networkView } = this;
    if (!this.indicator.isUpToDate(step)) this.showIndicator();
    this.showTexts();
    this.showLegend();
    this.showPosition();
    this.whyCard.show(step.number);
    this.showDetails();

    const scene = { step, selectedDevice, mergesBroadcasts: this.filter.broadcasts };
    networkView.show({ ...scene, isAnimated: this.playbackPosition !== null });
    this.spaceTimeView.show({ ...scene, showsCauses, tableRowYs: networkView.tableRowYs });
  }

  /** Update all views after the size of the page has changed. */
  handleResize(): void {
    this.showIndicator();
    this.show();
  }

  protected showIndicator(): void {
    this.indicator.show(this.step, this.indicatorWordings);
  }

  protected get indicatorWordings(): IndicatorLabel[][] {
    return this.story.labels[this.stepIndex]!;
  }

  /** The current step as its headline describes it. At the step of the failure, the failure is the headline. */
  protected get headlineStep(): Step {
    const failureStep = this.story.headed;
    return failureStep?.number === this.step.number ? failureStep : this.step;
  }

  /** Show the texts above the pictures. */
  protected showTexts(): void {
    showHeadline(this.headlineStep, this.filter.broadcasts);
    showKeyMoment(this.step);
    if (this.run.hasCaptions) showCaption(this.caption, this.isAnswerRevealed);
  }

  /** Explain what the devices display, or say that their states were not recorded at this step. */
  private showLegend(): void {
    const legends = deduplicate(this.step.devices.map((device) => device.legend));
    getElement("#legend").textContent = this.step.left_out || legends.join(" ").trim();
  }

  protected showPosition(): void {
    const { stepIndex, isAtStart, isAtEnd, wouldReplay, hasOpenQuestion, isPlaying } = this;
    this.footer.show({ stepIndex, isAtStart, isAtEnd, wouldReplay, hasOpenQuestion, isPlaying });
  }

  /** Show the state, the code and the table of events, as far as they are open. */
  private showDetails(): void {
    const { step, story, inspectedDevice, areDetailsOpen } = this;
    const hasDetails = (this.hasStates || story.sources.length > 0) && !step.left_out;
    const showsDetails = hasDetails && areDetailsOpen;
    getElement("#unfold").hidden = !hasDetails;
    setAriaState(getElement("#unfold"), "aria-expanded", areDetailsOpen);
    getElement("#details").hidden = !showsDetails;
    if (this.isEventTableOpen) showEventTable(this.run, step);
    if (!showsDetails || !inspectedDevice) return;
    showState(inspectedDevice, this.stateLineHandler);
    if (!getElement("#code").hidden) showCode(inspectedDevice.place, story.sources);
  }
}
