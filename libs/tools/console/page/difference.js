// Shows how fields differ between two revisions of a key.
import { button, fill, h } from "./dom.js";
import { counted } from "./format.js";
import { compareLines } from "./lines.js";
import { longText } from "./widgets.js";

/** So many equal characters and lines stay on each side of those that differ. */
const contextCharacters = 160;
const contextLines = 3;
const mostFields = 200;
const mostPieces = 1000;

/**
 * The number of characters that two texts have in common at their beginning, and at their end.
 * @param {string} a
 * @param {string} b
 */
function commonEnds(a, b) {
  const most = Math.min(a.length, b.length);
  let head = 0;
  let tail = 0;
  while (head < most && a[head] === b[head]) head++;
  while (head + tail < most && a[a.length - 1 - tail] === b[b.length - 1 - tail]) tail++;
  // The two halves of a surrogate pair stay together.
  if (/[\ud800-\udbff]/.test(a[head - 1] ?? "")) head--;
  if (/[\udc00-\udfff]/.test(a[a.length - tail] ?? "")) tail--;
  return { head, tail };
}

/**
 * @param {"del" | "ins"} tag
 * @param {string} text
 * @param {{head: number, tail: number}} common
 */
function sideOfField(tag, text, { head, tail }) {
  const end = text.length - tail;
  const before = (head > contextCharacters ? "…" : "") + text.slice(Math.max(0, head - contextCharacters), head);
  const after = text.slice(end, end + contextCharacters) + (tail > contextCharacters ? "…" : "");
  const marked = longText(text.slice(head, end), (middle) => [before, h("mark", {}, middle), after], 4000);
  return h(tag, {}, marked);
}

/**
 * Lines that have not changed. Those far from a change wait for a click.
 * @param {string[]} lines
 * @param {number} head how many to show at the beginning
 * @param {number} tail and at the end
 */
function equalLines(lines, head, tail) {
  const text = (/** @type {string[]} */ some) => some.length > 0 && longText(some.join(""), undefined, 4000);
  const hidden = lines.length - head - tail;
  if (hidden < 2) return h("div.equal", {}, text(lines));
  const block = h("div.equal");
  const all = button(counted(hidden, "equal line"), () => fill(block, text(lines)));
  fill(block, text(lines.slice(0, head)), all, text(lines.slice(lines.length - tail)));
  return block;
}

/** @param {{before?: string, after?: string}} texts */
function bothSides({ before, after }) {
  const common = commonEnds(before ?? "", after ?? "");
  return [
    before !== undefined && sideOfField("del", before, common),
    after !== undefined && sideOfField("ins", after, common),
  ];
}

/** @param {ChangedField} field */
function changedLines(field) {
  if (!field.before || !field.after) return bothSides(field);
  const { pieces, exact } = compareLines(field.before, field.after);
  const shown = pieces.slice(0, mostPieces).map(({ equal, removed, added }, position) => {
    if (equal.length > 0)
      return equalLines(equal, position > 0 ? contextLines : 0, position < pieces.length - 1 ? contextLines : 0);
    return bothSides({ before: removed.join("") || undefined, after: added.join("") || undefined });
  });
  return [
    shown,
    pieces.length > mostPieces && h("p.dim", {}, "More lines differ."),
    !exact && h("p.dim", {}, "Too many lines have moved to match them, so some of the marked ones may be equal."),
  ];
}

/** @param {ChangedField[]} fields */
export function difference(fields) {
  if (fields.length === 0) return h("p.dim", {}, "The value is the same.");
  const shown = fields
    .slice(0, mostFields)
    .map((each) => h("div.change", {}, h("code.field", {}, each.field), changedLines(each)));
  const more =
    fields.length > mostFields && h("p.dim", {}, `${counted(fields.length - mostFields, "more field")} differ.`);
  return h("div.difference", {}, shown, more);
}
