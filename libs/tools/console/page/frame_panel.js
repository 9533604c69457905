// One frame of a log: its length word, its checksum, its request and its bytes.
import { isReport } from "./api.js";
import { h } from "./dom.js";
import { count } from "./format.js";
import { longText, notice, yamlText } from "./widgets.js";

/** @type {Record<string, string>} */
const meaningOfVerdict = {
  unchecked: "The checksum cannot be checked, because bytes before this frame are lost.",
  "crc-mismatch": "The checksum is wrong: the bytes are not those that were written.",
  undecodable: "This frame has no valid record.",
  "beyond-file": "The length word leads beyond the end of the file.",
  "short-word": "The file ends within the length word.",
  "zero-word": "The length word is 0, which ends the log, but a complete record follows.",
};

/** @param {Frame} frame */
function frameVerdict(frame) {
  const remarks = [
    frame.torn && "It is torn, as after a crash.",
    frame.phantom && "It is no frame: the padding in the length word before it is damaged.",
    frame["record-intact"] && "Its record is intact.",
    frame["behind-end"] && "It is behind the end of the log, so no member reads it.",
  ]
    .filter(Boolean)
    .join(" ");
  if (frame.verdict === "ok") return remarks && notice("warn", remarks);
  const tone = frame.verdict === "unchecked" ? "warn" : "bad";
  return notice(tone, meaningOfVerdict[frame.verdict] ?? frame.verdict, remarks && h("p", {}, remarks));
}

/**
 * @param {string} kind
 * @param {string} digits
 * @param {string} meaning
 */
function byteField(kind, digits, meaning) {
  return h(`div.bytes.${kind}`, {}, h("code", {}, digits.replace(/..(?!$)/g, "$& ")), h("span", {}, meaning));
}

/** @param {Frame} frame */
function frameHead({ word, padding, crc, "computed-crc": computed }) {
  if (word === undefined) return null;
  const length = BigInt(`0x${word.slice(2)}`).toLocaleString("en-US");
  const lengthWord = [
    byteField("padding", word.slice(0, 2), `padding: ${padding}`),
    byteField("length", word.slice(2), `56-bit length: ${length}`),
  ];
  const tone = crc === computed ? "good" : "bad";
  const checksums = crc && computed && [byteField(tone, crc, "stored"), byteField(tone, computed, "computed")];
  return h(
    "div.frame-head",
    {},
    h(
      "div",
      {},
      h("h4", { title: "The file has these bytes in the reverse order." }, "Length word"),
      h("div", {}, lengthWord),
    ),
    checksums && h("div", {}, h("h4", {}, "Checksum"), h("div", {}, checksums)),
  );
}

/**
 * The fields of a payload, one in each line. Its texts are escaped already.
 * @param {object} fields
 * @returns {string}
 */
function indented(fields, indent = "") {
  const line = (/** @type {[string, unknown]} */ [name, value]) =>
    typeof value === "object" && value !== null
      ? `${indent}${name}:\n${indented(value, `${indent}  `)}`
      : `${indent}${name}: ${value}\n`;
  return Object.entries(fields).map(line).join("");
}

/** @param {string} digits */
function hexDump(digits) {
  const rows = (digits.match(/.{1,32}/g) ?? []).map((row, number) => {
    const bytes = row.match(/../g) ?? [];
    const text = bytes.map((byte) => (byte === "**" ? "*" : String.fromCharCode(parseInt(byte, 16)))).join("");
    const offset = (16 * number).toString(16).padStart(6, "0");
    return `${offset}  ${bytes.join(" ").padEnd(47)}  ${text.replace(/[^ -~]/g, "·")}`;
  });
  return rows.join("\n");
}

/**
 * @param {Frames} frames
 * @param {string} segment its name
 */
export function framePanel({ frame, yaml, lines, chosen }, segment) {
  const line = lines[chosen];
  const title =
    line.index > 0 ? `Entry ${count(line.index)}: ${line.kind}` : frame.type ? `Record: ${frame.type}` : "Frame";
  const payload = frame.payload && indented(frame.payload);
  return [
    h("div", {}, h("h2", {}, title), h("p.dim", {}, `byte ${count(frame.offset)} of ${segment}`)),
    frameVerdict(frame),
    frameHead(frame),
    payload && [h("h4", {}, line.index > 0 ? "Request" : "Record"), longText(payload, undefined, 1500)],
    frame.hex && [h("h4", {}, "Bytes of its data"), h("div.hex", {}, longText(hexDump(frame.hex), undefined, 24 * 74))],
    frame["hex-withheld"] &&
      h("p.dim", {}, "The bytes are not shown, because they may contain a password or a Secret."),
    yaml.includes("\n  apiVersion: ") && [h("h4", {}, "Objects that it writes"), yamlText(yaml.replace(/^---\n/, ""))],
    isReport && h("p.dim", {}, "A report has no contents of records."),
  ];
}
