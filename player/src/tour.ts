/** The tour of a captioned run: it moves by itself, and rests where there is something to read. */

import type { Player } from "./player";

/** Milliseconds: before the first step, for a step, for all steps between two captions, and to think about a question. */
const [FIRST, STEP, BETWEEN, THINKING] = [400, 1100, 9000, 2500];

const timeToRead = (text: string) => 1500 + 55 * text.length;

export class Tour {
  private timer = 0;
  /** When the caption at hand has been read. */
  private readAt = 0;
  private isInSight = true;

  constructor(private readonly player: Player, private readonly changed: () => void) {
    new IntersectionObserver((seen) => { this.isInSight = seen.at(-1)!.isIntersecting; }).observe(document.body);
  }

  get isOn(): boolean {
    return this.timer !== 0;
  }

  /** Begin to move at once. The caption at hand stays while it is read. */
  start(): void {
    this.readAt = performance.now() + this.reading;
    this.wait(FIRST);
    this.changed();
  }

  stop(): void {
    clearTimeout(this.timer);
    this.timer = 0;
    this.changed();
  }

  private get reading(): number {
    const { caption, isAsking, speed } = this.player;
    return !caption ? 0 : (isAsking ? timeToRead(caption.text) + THINKING : timeToRead(caption.answer || caption.text)) / speed;
  }

  /** The time of a step: less where the next caption is far from the last. */
  private get pace(): number {
    const { story, step, speed } = this.player;
    const numbers = [0, ...story.captions.map((caption) => caption.step), story.steps.at(-1)!.number];
    const next = numbers.findIndex((number) => number > step.number);
    return Math.max(STEP / 4, Math.min(STEP, BETWEEN / (numbers[next]! - numbers[next - 1]!))) / speed;
  }

  private wait(time: number): void {
    clearTimeout(this.timer);
    this.timer = window.setTimeout(() => this.move(), time);
  }

  private move(): void {
    const { player } = this;
    const replacesCaption = player.isAsking || player.story.captions.some(({ step }) => step === player.step.number + 1);
    if (document.hidden || !this.isInSight || (replacesCaption && performance.now() < this.readAt)) return this.wait(FIRST);
    player.move(1);
    if (player.at === player.last && !player.isAsking) this.stop();
    else this.wait(this.reading || this.pace);
  }
}
