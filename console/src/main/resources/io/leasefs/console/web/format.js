const NUMBER = new Intl.NumberFormat("en");
const DATE = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });
const INSTANT = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "medium" });
const TIME = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });

/** @param {number} value */
export const number = (value) => NUMBER.format(value);

/** @type {(value: number, one: string, many?: string) => string} */
export const count = (value, one, many = `${one}s`) =>
  `${number(value)} ${value === 1 ? one : many}`;

/** @param {number} millis */
export const time = (millis) => TIME.format(millis);

/** Shows a time outside the range of Date as a number. @param {number} millis */
export const date = (millis, withSeconds = false) =>
  Math.abs(millis) <= 8.64e15 ? (withSeconds ? INSTANT : DATE).format(millis) : String(millis);

/** @param {number} millis */
export function duration(millis, digits = 1) {
  if (millis < 120_000) return `${(Math.max(0, millis) / 1000).toFixed(digits)} s`;
  if (millis < 7_200_000) return `${Math.round(millis / 60_000)} min`;
  if (millis < 172_800_000) return `${Math.round(millis / 3_600_000)} h`;
  return `${Math.round(millis / 86_400_000)} d`;
}

/** A time that may be far below a second. @param {number} nanos */
export function latency(nanos) {
  if (nanos >= 1e9) return duration(nanos / 1e6);
  return nanos >= 1e6 ? `${(nanos / 1e6).toFixed(1)} ms` : `${Math.round(nanos / 1e3)} µs`;
}

/** @param {number} perSecond */
export const rate = (perSecond) =>
  perSecond > 0 && perSecond < 10 ? perSecond.toFixed(1) : number(Math.round(perSecond));

/** @param {number} value */
export function bytes(value) {
  if (value < 1024) return `${value} B`;
  const power = Math.floor(Math.log2(value) / 10);
  return `${(value / 1024 ** power).toFixed(1)} ${"KMGTPE"[power - 1]}iB`;
}

/**
 * Makes control characters and text direction overrides in a name visible.
 * @param {string} text
 */
export const printable = (text) =>
  text.replace(
    /[\p{Cc}\p{Bidi_Control}]/gu,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );

/** @param {string} path */
export const baseName = (path) => path.slice(path.lastIndexOf("/") + 1);

/** @type {(directory: string, name: string) => string} */
export const child = (directory, name) => `${directory === "/" ? "" : directory}/${name}`;
