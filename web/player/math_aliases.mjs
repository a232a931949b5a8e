/**
 * The build injects this module, which replaces each use of these functions by a variable that the minifier can
 * shorten. The layout code calls them about two hundred times.
 */

const { abs, ceil, floor, max, min } = Math;

export { abs as "Math.abs", ceil as "Math.ceil", floor as "Math.floor", max as "Math.max", min as "Math.min" };
