/** The sizes of screen at which the page is arranged differently. The style sheets have the same numbers. */

/** There the lecture's text has a column of its own. */
export const isWide = (): boolean => matchMedia("(min-width: 1700px)").matches;

/** There all cards stand below each other. */
export const isPhone = (): boolean => matchMedia("(max-width: 799px)").matches;
