// Finds the lines that differ between two texts, with jsdiff.

/** jsdiff needs quadratic time if many lines have moved. It may make so many comparisons, and two for each line. */
const mostComparisons = 500_000;

/**
 * The lines that two texts have in common, in their order. There is no result if the search takes too long.
 * @param {string[]} a
 * @param {string[]} b
 */
function commonLines(a, b) {
  // A line that only one text has cannot match, and would only cost time.
  const [inA, inB] = [new Set(a), new Set(b)];
  let left = mostComparisons + 2 * (a.length + b.length);
  const comparator = (/** @type {string} */ one, /** @type {string} */ other) => {
    if (--left < 0) throw new RangeError("too many comparisons");
    return one === other;
  };
  try {
    const shared = [a.filter((line) => inB.has(line)), b.filter((line) => inA.has(line))];
    const runs = Diff.diffArrays(shared[0], shared[1], { comparator });
    return runs.filter((run) => !run.added && !run.removed).flatMap((run) => run.value);
  } catch {
    return undefined;
  }
}

/**
 * Cuts two texts into pieces. Each has either equal lines, or removed and added ones. Lines keep their line feeds.
 * @param {string} before
 * @param {string} after
 */
export function compareLines(before, after) {
  const [a, b] = [before, after].map((text) => text.split(/(?<=\n)/));
  const most = Math.min(a.length, b.length);
  let [head, tail] = [0, 0];
  while (head < most && a[head] === b[head]) head++;
  while (head + tail < most && a[a.length - 1 - tail] === b[b.length - 1 - tail]) tail++;
  const common = commonLines(a.slice(head, a.length - tail), b.slice(head, b.length - tail));

  /** @type {{equal: string[], removed: string[], added: string[]}[]} */
  const pieces = [];
  let [i, j] = [0, 0];
  const differUpTo = (/** @type {number} */ inA, /** @type {number} */ inB) => {
    if (inA > i || inB > j) pieces.push({ equal: [], removed: a.slice(i, inA), added: b.slice(j, inB) });
  };
  const match = (/** @type {number} */ inA, /** @type {number} */ inB) => {
    differUpTo(inA, inB);
    if (!pieces.at(-1)?.equal.length) pieces.push({ equal: [], removed: [], added: [] });
    pieces[pieces.length - 1].equal.push(a[inA]);
    [i, j] = [inA + 1, inB + 1];
  };
  while (i < head) match(i, j);
  for (const line of common ?? []) match(a.indexOf(line, i), b.indexOf(line, j));
  for (let rest = tail; rest > 0; rest--) match(a.length - rest, b.length - rest);
  differUpTo(a.length, b.length);
  return { pieces, exact: common !== undefined };
}
