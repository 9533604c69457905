// Numbers in words.

/** @param {number} number */
export function count(number) {
  return number.toLocaleString("en-US");
}

/**
 * @param {number} number
 * @param {string} noun
 */
export function counted(number, noun) {
  return `${count(number)} ${noun}${number === 1 ? "" : "s"}`;
}

/**
 * A size in SI units, as the commands print it.
 * @param {number} bytes
 */
export function size(bytes) {
  const units = ["B", "kB", "MB", "GB", "TB"];
  const power = Math.min(Math.floor(Math.log10(Math.max(bytes, 1)) / 3), units.length - 1);
  const number = bytes / 1000 ** power;
  return `${number.toFixed(power > 0 && number < 9.95 ? 1 : 0)} ${units[power]}`;
}

/**
 * @param {number} part
 * @param {number} whole
 */
export function share(part, whole) {
  const hundredths = whole > 0 ? (100 * part) / whole : 0;
  return hundredths > 0 && hundredths < 1 ? "<1 %" : `${Math.round(hundredths)} %`;
}

/**
 * A length in CSS.
 * @param {number} part
 * @param {number} whole
 */
export function percent(part, whole) {
  return `${whole > 0 ? (100 * part) / whole : 0}%`;
}

/** @param {number} number */
export function rounded(number) {
  return number.toLocaleString("en-US", { maximumSignificantDigits: 3 });
}

/** @param {string} text */
export function sentence(text) {
  return text.charAt(0).toUpperCase() + text.slice(1) + (/[.:]$/.test(text) ? "" : ".");
}

/**
 * The name of a segment without the zeros that lead its numbers.
 * @param {string} name
 */
export function segmentName(name) {
  return name.replace(/\b0+(?=[0-9a-f])/g, "");
}

/**
 * One of the colours that tell members or terms apart.
 * @param {number} position
 */
export function colour(position) {
  return `var(--series-${position % 6})`;
}
