// The changes that a WAL or an archive records: what was written or deleted, when, and by whom.
import { amend, link } from "./address.js";
import { fill, h } from "./dom.js";
import { count, counted, sentence } from "./format.js";
import { Pane, choices, empty, figures, notice, sized, table, yamlText } from "./widgets.js";

/** @param {number} milliseconds */
function utcTime(milliseconds) {
  return new Date(milliseconds).toISOString().slice(0, 19).replace("T", " ");
}

/**
 * @param {string | undefined} text of a field, in UTC
 * @param {number} extra milliseconds to add
 */
function parseUtcTime(text, extra) {
  const time = Date.parse(`${text}Z`);
  return time > 0 ? time + extra : undefined;
}

/**
 * A field that applies when it is left or Enter is pressed, because each search reads the whole WAL.
 * @param {string} name of the parameter
 * @param {Record<string, string>} attributes
 */
function historyField(name, attributes) {
  const input = /** @type {HTMLInputElement} */ (h("input", { name, spellcheck: "false", ...attributes }));
  const apply = () => input.isConnected && amend({ [name]: input.value, end: undefined, row: undefined });
  input.addEventListener(input.type === "datetime-local" ? "blur" : "change", apply);
  input.addEventListener("keydown", (event) => event.key === "Enter" && apply());
  return input;
}

/** @param {WalChange} change */
function changeBadges({ event, cause, uncertain }) {
  const tone = cause ? "plain" : { deleted: "bad", created: "good", modified: "plain", put: "plain" }[event];
  return [h(`span.badge.${tone}`, {}, cause || event), " ", uncertain && h("span.badge.warn", {}, "uncertain")];
}

/** @param {WalChange} change */
function changedKeys({ key, rangeEnd }) {
  return rangeEnd ? `${key} … ${rangeEnd}` : key;
}

/** @param {WalChange} change */
function changeDetails(change) {
  const { time, notBefore, value } = change;
  const ambiguous = "The WAL does not say which. With authentication, an expiry is logged as a request of root.";
  const bounds = notBefore === undefined ? "by" : `between ${utcTime(notBefore)} and`;
  return [
    h("div.key", {}, h("pre", {}, changedKeys(change))),
    figures([
      ["Change", change.event],
      ["User", change.user],
      ["Revision", change.revision ? count(change.revision) : "unknown"],
      ["Entry", count(change.index)],
      ["Lease", change.lease],
      ["Size", change.bytes !== undefined && sized(change.bytes)],
    ]),
    time !== undefined && h("p.dim", {}, `Applied ${bounds} ${utcTime(time + 999)} UTC.`),
    change.cause &&
      notice("plain", sentence(`the ${change.cause}`), change.cause.includes(" or ") && h("p", {}, ambiguous)),
    change.uncertain && notice("warn", `This change is uncertain: ${change.uncertain}.`),
    value && yamlText(value),
  ];
}

/**
 * @param {WalHistory} found
 * @param {Record<string, string>} address
 * @param {boolean} hasTimes
 */
function historyPage({ rows, total, pageSize }, address, hasTimes) {
  if (rows.length === 0) return h("div.card", {}, empty("No change matches", "Try fewer filters."));
  const chosen = rows[Number(address.row)] ?? rows[0];
  const lines = rows.map((change, row) => {
    const attributes = { href: link("history", { ...address, row }), "data-row": true, "data-focus": `change ${row}` };
    return h(
      change === chosen ? "tr.chosen" : "tr",
      {},
      h("td", {}, hasTimes ? change.time !== undefined && utcTime(change.time) : count(change.index)),
      h("td.name", {}, h("a", attributes, changedKeys(change))),
      h("td", {}, changeBadges(change)),
      h("td.user", {}, change.user),
    );
  });
  const end = Math.min(Number(address.end) || total, total);
  /**
   * @param {string} label
   * @param {string} key
   * @param {number | false} next
   */
  const step = (label, key, next) =>
    next
      ? h("a.button", { href: link("history", { ...address, end: next, row: undefined }), "data-shortcut": key }, label)
      : h("span.button.off", {}, label);
  const position = `${count(total - end + 1)} to ${count(total - end + rows.length)} of ${counted(total, "change")}`;
  return h(
    "div.split.changes",
    {},
    h(
      "section.card.list",
      {},
      h("div.scroll", {}, table([hasTimes ? "Time (UTC)" : "Entry", "Key", "Change", "User"], lines)),
      h(
        "nav.toolbar.pager",
        {},
        h("span.dim.grow", {}, position),
        step("Newer", "p", end < total && end + pageSize),
        step("Older", "n", end > pageSize && end - pageSize),
      ),
    ),
    h("section.card.stack.detail", {}, changeDetails(chosen)),
  );
}

/** @type {View} */
export function historyView(root, about) {
  const sources = about.sources.flatMap((each, source) => (each.log || each.archive ? [{ ...each, source }] : []));
  const prefix = historyField("prefix", { type: "search", placeholder: "Key or prefix", "aria-label": "Prefix" });
  const user = historyField("user", { placeholder: "User", "aria-label": "User", size: "10" });
  const [since, until] = ["since", "until"].map((name) => historyField(name, { type: "datetime-local", step: "1" }));
  const [switches, pane] = [h("div.toolbar"), new Pane("div.stack")];
  const times = h("div.toolbar", {}, h("label", {}, "From (UTC)", since), h("label", {}, "to", until));
  fill(root, h("div.toolbar", {}, prefix, user, times, switches), pane.element);

  let shownQuestion = "";
  return async (address) => {
    const { source, archive } = sources.find((each) => each.source === Number(address.source)) ?? sources[0];
    for (const input of [prefix, user, since, until])
      if (input !== document.activeElement) input.value = address[input.name] ?? "";
    times.style.display = archive ? "" : "none";
    const linkWith = (/** @type {Params} */ more) => link("history", { ...address, end: "", row: "", ...more });
    const options = sources.map((each) => ({
      text: each.name,
      href: linkWith({ source: each.source }),
      chosen: each.source === source,
    }));
    fill(
      switches,
      choices("Changes", [
        { text: "All", href: linkWith({ deletions: "" }), chosen: !address.deletions },
        { text: "Deletions", href: linkWith({ deletions: 1 }), chosen: Boolean(address.deletions) },
      ]),
      sources.length > 1 && choices("Source", options),
    );
    const range = { since: parseUtcTime(address.since, 0), until: parseUtcTime(address.until, 999) };
    const question = { ...address, ...range, source, row: "" };
    const scrolled = link("", question) === shownQuestion ? root.querySelector(".scroll")?.scrollTop : 0;
    shownQuestion = link("", question);
    await pane.show(address, async (ask) => {
      const found = await ask("history", question);
      const notes = archive ? found.notes : [...found.notes, "A WAL has no times; an archive does."];
      return [notes.length > 0 && notice("plain", notes.join(" ")), historyPage(found, address, archive)];
    });
    root.querySelector(".scroll")?.scrollTo(0, scrolled ?? 0);
  };
}
