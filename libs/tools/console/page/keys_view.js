// The view Keys: a list on the left, and the chosen key on the right.
import { amend, link } from "./address.js";
import { fill, h } from "./dom.js";
import { count, counted } from "./format.js";
import { keyPanel } from "./key_panel.js";
import {
  Pane,
  caveats,
  choices,
  command,
  crumbs,
  databaseOf,
  empty,
  finding,
  noDatabase,
  sized,
  storeControls,
  table,
} from "./widgets.js";

/**
 * A field that writes itself into the address.
 * @param {string} parameter
 * @param {Record<string, string | number>} attributes
 */
function addressField(parameter, attributes) {
  const input = /** @type {HTMLInputElement} */ (h("input", { name: parameter, spellcheck: "false", ...attributes }));
  let timer = 0;
  input.addEventListener("input", () => {
    clearTimeout(timer);
    const forgotten = parameter === "rev" ? { at: undefined, against: undefined } : {};
    timer = setTimeout(
      () => input.isConnected && amend({ [parameter]: input.value, skip: undefined, ...forgotten }),
      120,
    );
  });
  return input;
}

/**
 * @param {KeyRow} row
 * @param {Params} question that the list answers
 */
function keyRow(row, question) {
  const isFolder = row.keys !== undefined;
  const at = question.list === "changes" ? row.revision : undefined;
  const href = link(
    "keys",
    isFolder ? { ...question, prefix: row.name, skip: undefined } : { ...question, key: row.name, at },
  );
  const name = row.name.slice(String(question.prefix ?? "").length) || row.name;
  const attributes = { href, title: row.name, "data-row": "", "data-focus": row.name };
  const line = h(
    `tr.${isFolder ? "folder" : "leaf"}.${row.deleted ? "deleted" : ""}`,
    { "data-key": !isFolder && row.name, "data-at": at },
    h("td.name", {}, h("a", attributes, name)),
    !question.list && h("td.number", {}, isFolder && count(row.keys ?? 0)),
    h("td.number", {}, row.deleted ? question.list === "changes" && "deleted" : sized(row.bytes)),
    h("td.number", {}, count(row.revision)),
  );
  return [line, row.command && h("tr.undo", {}, h("td", { colspan: 3 }, command(row.command)))];
}

/**
 * @param {KeyList} list
 * @param {Params} question
 */
function pager({ skip, page, total, rows }, question) {
  /**
   * @param {string} label
   * @param {number} to
   * @param {string} key
   */
  const step = (label, to, key) =>
    to >= 0 && to < total && to !== skip
      ? h(
          "a.button",
          { href: link("keys", { ...question, skip: to || undefined }), "data-focus": label, "data-shortcut": key },
          label,
        )
      : h("span.button.off", {}, label);
  return h(
    "nav.toolbar.pager",
    { "aria-label": "Pages" },
    h("span.dim.grow", {}, rows.length > 0 && `${count(skip + 1)} – ${count(skip + rows.length)} of ${count(total)}`),
    step("First", 0, ""),
    step("Previous", skip > 0 ? Math.max(skip - page, 0) : -1, "p"),
    step("Next", skip + page, "n"),
    step("Last", Math.floor((total - 1) / page) * page, ""),
  );
}

/**
 * @param {KeyList} list
 * @param {Params} question
 */
function keyTable(list, question) {
  const noun = { deleted: "deleted key", changes: "change" }[String(question.list)] ?? "key";
  const number = question.list === "changes" ? list.total : list.keys;
  const head = h(
    "div.toolbar",
    {},
    crumbs(String(question.prefix ?? ""), (prefix) => link("keys", { ...question, prefix, skip: undefined })),
    h(
      "span.dim.total",
      {},
      `${counted(number, noun)} ${noun === "change" ? "up to" : "at"} revision ${count(list.revision)}`,
    ),
  );
  if (list.total === 0) {
    const compaction =
      !!question.list &&
      list.compacted > 0 &&
      `A compaction has removed the history before revision ${count(list.compacted)}.`;
    return [
      head,
      empty(question.search ? `No ${noun} has this text in its name` : `There are no ${noun}s here`, compaction),
    ];
  }
  const headings = question.list === "deleted" ? ["Key", ">", ">Deleted at"] : ["Key", ">Stored", ">Revision"];
  if (!question.list) headings.splice(1, 0, ">Keys");
  const rows = table(
    headings,
    list.rows.map((row) => keyRow(row, question)),
  );
  return [head, h("div.scroll", {}, rows), (list.total > list.page || list.skip > 0) && pager(list, question)];
}

/** @type {View} */
export function keysView(root, about) {
  if (databaseOf(about, {}) < 0) return () => fill(root, noDatabase());
  const search = addressField("search", {
    type: "search",
    placeholder: "Search in the names of keys",
    "aria-label": "Search",
  });
  const revision = addressField("rev", { type: "number", min: 1, placeholder: "newest" });
  const [lists, controls, warnings] = [h("div"), h("div"), h("div.stack")];
  const [list, key] = [new Pane("section.card.list"), new Pane("section.card.stack.detail")];
  const toolbar = h("div.toolbar", {}, lists, search, h("label", {}, "At revision", revision), controls);
  fill(root, toolbar, warnings, h("div.split", {}, list.element, key.element));

  return async (address) => {
    const source = databaseOf(about, address);
    const { prefix, skip, rev } = address;
    const question = { source, prefix, skip, rev, search: address.search, list: address.list };
    for (const input of [search, revision])
      if (input !== document.activeElement) input.value = address[input.name] ?? "";
    const options = Object.entries({ Keys: "", Deleted: "deleted", Changes: "changes" }).map(([text, which]) => ({
      text,
      href: link("keys", { ...question, skip: undefined, list: which }),
      chosen: which === (address.list ?? ""),
    }));
    fill(lists, choices("List", options));
    fill(controls, storeControls(about, "keys", { ...address, source }));

    const chosen = { source, key: address.key, at: address.at ?? rev, against: address.against };
    void key.show({ ...question, ...chosen }, async (ask) => {
      if (!chosen.key) return empty("Choose a key", "Its value, its changes and its lease appear here.");
      return keyPanel(await ask("key", chosen), source, (at) => link("keys", { ...question, key: chosen.key, at }));
    });
    await list.show(question, async (ask) => {
      const answer = await ask("keys", question);
      revision.placeholder = String(answer.newest);
      revision.title = `From ${Math.max(answer.compacted, 1)} to ${answer.newest}`;
      fill(
        warnings,
        caveats(about, answer),
        answer.prefixes.map((each) => finding("plain", each)),
      );
      return keyTable(answer, question);
    });
    for (const row of list.element.querySelectorAll("tr")) {
      row.classList.toggle(
        "chosen",
        !!chosen.key && row.dataset.key === chosen.key && (row.dataset.at ?? address.at) === address.at,
      );
    }
  };
}
