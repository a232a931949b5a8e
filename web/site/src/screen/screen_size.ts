/** The screen sizes at which the layout changes. The style sheets use the same breakpoints. */

/** Return whether the screen is wide enough to give the lecture's text a column of its own. */
export function isWideScreen(): boolean {
  return matchMedia("(min-width: 1700px)").matches;
}

/** Return whether the screen is so narrow that all cards are stacked in one column. */
export function isPhoneScreen(): boolean {
  return matchMedia("(max-width: 799px)").matches;
}
