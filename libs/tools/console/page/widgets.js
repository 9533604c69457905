// The parts that several views have.
import { link } from "./address.js";
import { ask, isReport } from "./api.js";
import { button, fill, h } from "./dom.js";
import { count, sentence, size } from "./format.js";

/**
 * A command to paste. One click selects all of it.
 * @param {string} text
 */
export function command(text) {
  const copy = button("Copy", async (element) => {
    await navigator.clipboard.writeText(text);
    element.textContent = "Copied";
  });
  return h("div.command", {}, h("code", {}, text), copy);
}

/**
 * @param {Tone} tone
 * @param {Child} headline
 * @param {Child[]} more
 */
export function notice(tone, headline, ...more) {
  const sign = h("span.sign", { "aria-hidden": "true" }, { good: "✓", warn: "!", bad: "✕", plain: "i" }[tone]);
  return h(`div.notice.${tone}`, {}, sign, h("div", {}, h("p.headline", {}, headline), more));
}

/**
 * @param {Tone} tone
 * @param {Finding} found
 */
export function finding(tone, found) {
  const runbook = found.runbook ? h("p", {}, `Runbook: ${found.runbook}`) : [];
  return notice(tone, found.what, found.commands.map(command), runbook);
}

/** @param {unknown} error */
export function failure(error) {
  const text = error instanceof Error ? error.message : String(error);
  return notice("bad", text.startsWith("etcdppctl") ? text : sentence(text));
}

/**
 * @param {string} headline
 * @param {Child[]} more
 */
export function empty(headline, ...more) {
  return h("div.empty", {}, h("p.headline", {}, headline), h("p", {}, more));
}

/** @param {string} line of base::ProgressBar */
export function progress(line) {
  const bar = h("progress", { max: 100, value: /(\d+) %/.exec(line)?.[1] });
  return h("div.progress", { role: "status" }, bar, sentence(line.replace(/ \[[#.]+\]/, ":")).slice(0, -1));
}

/**
 * A size for people. The exact number is in its tooltip.
 * @param {number} bytes
 */
export function sized(bytes) {
  return h("data", { value: bytes, title: `${count(bytes)} bytes` }, size(bytes));
}

/** @param {[string, Child][]} pairs of a label and a figure. Those without a figure are left out. */
export function figures(pairs) {
  const shown = pairs.filter(([, figure]) => figure);
  const pair = (/** @type {[string, Child]} */ [label, figure]) =>
    h("div", {}, h("dt", {}, label), h("dd", {}, figure));
  return h("dl.figures", {}, shown.map(pair));
}

/**
 * @param {string[]} headings One that begins with ">" is that of numbers.
 * @param {Child[]} rows
 */
export function table(headings, rows) {
  const cells = headings.map((text) => h(text.startsWith(">") ? "th.number" : "th", {}, text.replace(">", "")));
  return h("table", {}, h("thead", {}, h("tr", {}, cells)), h("tbody", {}, rows));
}

/**
 * Links of which one is the present choice.
 * @param {string} label
 * @param {{text: string, href: string, chosen: boolean}[]} options
 */
export function choices(label, options) {
  const links = options.map(({ text, href, chosen }) =>
    h("a", { href, "aria-current": chosen, "data-focus": text }, text),
  );
  return h("nav.choices", { "aria-label": label }, links);
}

/**
 * The prefixes of a prefix, each as a link.
 * @param {string} prefix
 * @param {(prefix: string) => string} linkTo
 */
export function crumbs(prefix, linkTo) {
  let path = "";
  const steps = (prefix.match(/\/?[^/]+\/?|\//g) ?? []).map((step) => h("a", { href: linkTo((path += step)) }, step));
  return h("nav.crumbs", { "aria-label": "Prefix" }, h("a.top", { href: linkTo("") }, "All keys"), steps);
}

/**
 * A block of text. Browsers are slow with a megabyte, so the rest of a long one waits for a click.
 * @param {string} text
 * @param {(text: string) => Child} render
 */
export function longText(text, render = (plain) => plain, limit = 20_000) {
  const block = h("pre", {}, render(text.slice(0, limit)));
  if (text.length <= limit) return block;
  const more = button(`Show all ${count(text.length)} characters`, () => {
    fill(block, render(text));
    more.remove();
  });
  return h("div.long", {}, block, more);
}

/**
 * YAML with its names in colour.
 * @param {string} text
 */
export function yamlText(text) {
  const parts = (/** @type {string} */ shown) =>
    shown.length > 200_000 ? [shown] : shown.split(/^([ -]*[\w./-]+:)(?= |$)/m);
  return longText(text, (shown) => parts(shown).map((part, i) => (i % 2 ? h("span.name", {}, part) : part)));
}

/** A part of a view that shows answers. It keeps what it shows until it has something new. */
export class Pane {
  /** @param {string} selector */
  constructor(selector = "div") {
    this.element = h(selector);
    this.subject = "";
  }

  /**
   * Draws, unless the subject is the one that it shows already.
   * @param {Params} subject
   * @param {(ask: Ask) => Promise<Child>} draw
   */
  async show(subject, draw) {
    const name = link("", subject);
    if (name === this.subject) return;
    this.subject = name;
    const turn = (this.turn = {});
    this.element.setAttribute("aria-busy", "true");
    const showProgress = (/** @type {string} */ line) => {
      if (turn !== this.turn || !this.element.isConnected) throw new Error("nobody waits for this any more");
      fill(this.element, progress(line));
    };
    const drawn = await draw((what, parameters) => ask(what, parameters, showProgress)).catch(failure);
    if (turn !== this.turn) return;
    fill(this.element, drawn);
    this.element.removeAttribute("aria-busy");
  }
}

/**
 * The position of the database that an address means: the one that it names, or else the first.
 * @param {About} about
 * @param {Record<string, string>} address
 */
export function databaseOf(about, address) {
  const named = Number(address.source ?? 0);
  return about.sources[named]?.database ? named : about.sources.findIndex((each) => each.database);
}

/**
 * Lets the user choose the database, or read the keys of the cluster again.
 * @param {About} about
 * @param {string} view
 * @param {Params} address
 */
export function storeControls(about, view, address) {
  if (about.live) return !isReport && button("Read again", () => dispatchEvent(new Event("refresh")));
  const options = about.sources.flatMap((each, source) =>
    each.database
      ? [{ text: each.name, href: link(view, { ...address, source }), chosen: source === address.source }]
      : [],
  );
  return options.length > 1 && choices("Database", options);
}

/**
 * Says why the keys that are shown may not be all, or not the newest ones.
 * @param {About} about
 * @param {Store} store
 */
export function caveats(about, store) {
  const limited = about.prefix && notice("plain", `Only the keys with the prefix ${about.prefix} were read.`);
  return [limited, store.caveats.map((each) => finding("warn", each))];
}

export function noDatabase() {
  return empty("There is no database here", "Name a data directory or a snapshot: etcdppctl ui PATH");
}
