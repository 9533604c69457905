// The view Log: the maps of the logs, and below them the frames at the chosen place.
import { link } from "./address.js";
import { isReport } from "./api.js";
import { fill, h } from "./dom.js";
import { logFigures, logVerdict } from "./files_view.js";
import { count, sentence } from "./format.js";
import { framePanel } from "./frame_panel.js";
import { frameLink, indexMap, mapLegend, markFrame, segmentMap } from "./log_map.js";
import { Pane, command, empty, failure, notice, table } from "./widgets.js";

/**
 * @param {NamedLog[]} logs
 * @param {Parting[]} pairs
 */
function comparison(logs, pairs) {
  const name = (/** @type {number} */ source) => logs.find((each) => each.source === source)?.name ?? "";
  const said = (/** @type {Parting} */ { a, b, texts }) =>
    texts
      .map((text) => sentence(text.replace(/^only ([ab])/, (_, side) => `only ${name(side === "a" ? a : b)}`)))
      .join(" ");
  const parted = pairs.filter((pair) => pair.parts !== undefined);
  const notices = parted.map((pair) => {
    const entries = [pair.a, pair.b].map((source) =>
      h("a", { href: frameLink({ source, index: pair.parts }) }, `Show it in ${name(source)}`),
    );
    const headline = `${name(pair.a)} and ${name(pair.b)} part at entry ${count(pair.parts ?? 0)}.`;
    return notice("bad", headline, h("p", {}, said(pair)), h("p.toolbar", {}, entries));
  });
  const others = pairs.filter((pair) => pair.parts === undefined);
  const unrelated = others.some((pair) => /different clusters|nothing to compare/.test(said(pair)));
  const lines = others.map((pair) => h("p.dim", {}, `${name(pair.a)} and ${name(pair.b)}: ${said(pair)}`));
  return [
    parted.length > 0 ? notices : notice("good", "No two logs have different entries at the same index."),
    indexMap(logs, pairs),
    lines.length > 0 && h("details", { open: unrelated }, h("summary.dim", {}, "What was compared"), lines),
  ];
}

/**
 * @param {Frames} frames
 * @param {number} source
 */
function frameTable({ segment, lines, chosen, before, after }, source) {
  const rows = lines.map((line, position) => {
    const href = frameLink({ source, segment, offset: line.offset });
    return h(
      `tr.${position === chosen ? "chosen" : ""}.${line.broken ? "broken" : ""}.${line.index > 0 ? "" : "minor"}`,
      {},
      h("td.number", {}, h("a", { href, "data-row": href && "", "data-focus": `${line.offset}` }, count(line.offset))),
      h("td.number", {}, line.index > 0 && count(line.index)),
      h("td.number", {}, line.index > 0 && count(line.term)),
      h("td", {}, line.broken ? line.verdict : line.kind),
      h("td.name", { title: line.key }, line.key),
    );
  });
  /**
   * @param {string} label
   * @param {Place | null} place
   * @param {string} key
   */
  const step = (label, place, key) =>
    place
      ? h("a.button", { href: link("log", { source, ...place }), "data-focus": label, "data-shortcut": key }, label)
      : h("span.button.off", {}, label);
  const index = /** @type {HTMLInputElement} */ (h("input", { type: "number", min: 1, "data-focus": "index" }));
  index.addEventListener("keydown", (event) => {
    if (event.key === "Enter") location.hash = link("log", { source, index: index.value });
  });
  const steps = [h("label.grow", {}, "Go to entry", index), step("Previous", before, "p"), step("Next", after, "n")];
  return [
    h("div.scroll", {}, table([">Byte", ">Entry", ">Term", "Kind", "Key"], rows)),
    !isReport && h("nav.toolbar.pager", {}, steps),
  ];
}

/**
 * The place that an address names. Without one, it is the first damage, or else the end of the first log.
 * @param {Record<string, string>} address
 * @param {NamedLog[]} logs
 */
function placeOf({ source, segment, offset, index }, logs) {
  const named = logs.find((each) => each.source === Number(source ?? 0));
  if (named && (offset ?? index) !== undefined) return { named, place: index ? { index } : { segment, offset } };
  const first = (source !== undefined && named) || logs.find((each) => each.log.verdict !== "intact") || logs[0];
  return { named: first, place: first.log.decided };
}

/** @type {View} */
export function logView(root, about) {
  const sources = about.sources.flatMap((each, source) => (each.log ? [{ source, name: each.name }] : []));
  if (sources.length === 0) {
    const why = about.live ? "A member does not send its log." : "These paths have only a database.";
    return () =>
      fill(
        root,
        h("div.card", {}, empty("There is no log here", `${why} Name a data directory to see one: etcdppctl ui PATH`)),
      );
  }
  const [maps, partings, frames] = [
    new Pane("div.cards.wide"),
    new Pane("section.card.stack"),
    new Pane("div.split.frames"),
  ];
  fill(root, sources.length > 1 && partings.element, maps.element, frames.element);

  /** @type {NamedLog[]} */
  const logs = [];
  const mapped = maps.show({}, async (ask) => {
    const cards = [];
    for (const { source, name } of sources) {
      const body = await ask("log", { source }).then((log) => {
        logs.push({ source, name, log });
        const verdict = logVerdict(log, sources.length === 1 && log.commands.map(command));
        return [
          verdict,
          h("div.toolbar", {}, logFigures(log), sources.length === 1 && mapLegend(false)),
          segmentMap({ source, name, log }),
        ];
      }, failure);
      cards.push(h("section.card.stack", {}, h("h2", {}, name), body));
    }
    return cards;
  });
  if (sources.length > 1) {
    void partings.show({}, async (ask) => {
      const { pairs } = await ask("partings");
      await mapped;
      return [h("div.toolbar", {}, h("h2.grow", {}, "Side by side"), mapLegend(true)), comparison(logs, pairs)];
    });
  }

  return async (address) => {
    await mapped;
    if (logs.length === 0) return;
    const { named, place } = placeOf(address, logs);
    const { source } = named;
    const scrolled = frames.element.querySelector(".scroll")?.scrollTop ?? 0;
    await frames.show({ source, ...place }, async (ask) => {
      const found = await ask("frames", { source, ...place, bare: isReport ? 1 : undefined });
      markFrame(maps.element, source, { segment: found.segment, offset: found.frame.offset });
      const segment = named.log.segments[found.segment].name + (sources.length > 1 ? ` in ${named.name}` : "");
      return [
        h("section.card.list", {}, frameTable(found, source)),
        h("section.card.stack.detail", {}, framePanel(found, segment)),
      ];
    });
    const [list, row] = [".scroll", "tr.chosen"].map((selector) => frames.element.querySelector(selector));
    if (!list || !(row instanceof HTMLElement)) return;
    const stillVisible = row.offsetTop > scrolled && row.offsetTop + row.offsetHeight < scrolled + list.clientHeight;
    list.scrollTop = stillVisible ? scrolled : row.offsetTop - list.clientHeight / 2;
    // A click in a map must show its result, even if the frames are below the window.
    if ((address.offset ?? address.index) && frames.element.getBoundingClientRect().top > innerHeight - 200) {
      frames.element.scrollIntoView({ block: "nearest" });
    }
  };
}
