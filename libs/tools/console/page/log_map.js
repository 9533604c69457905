// The maps of logs: each segment by its bytes, and several logs by their indices.
import { link } from "./address.js";
import { canAsk, isReport } from "./api.js";
import { h, styled } from "./dom.js";
import { colour, count, percent, segmentName, size } from "./format.js";

/**
 * The address of a frame, unless this is a report that lacks it.
 * @param {Params} place
 */
export function frameLink(place) {
  return canAsk("frames", { ...place, bare: 1 }) ? link("log", place) : undefined;
}

/**
 * @param {Run} run
 * @param {number} source
 */
function runBlock(run, source) {
  const title = `Term ${run.term}: entries ${count(run.first)} to ${count(run.last)}`;
  const href = frameLink({ source, segment: run.segment, offset: run.offset });
  const block = h("a.run", { href, title, "aria-label": title }, h("span", {}, `term ${run.term}`));
  return styled(block, { "--colour": colour(run.term) });
}

/**
 * @param {"snapshot" | "damage"} kind
 * @param {Mark} mark
 * @param {number} source
 */
function pin(kind, { segment, offset, index, what }, source) {
  const title = kind === "damage" ? `Damage at byte ${count(offset)}: ${what}` : `Snapshot at entry ${count(index)}`;
  return h(`a.pin.${kind}`, { href: frameLink({ source, segment, offset }), title, "aria-label": title });
}

/**
 * The damage of a log. A verdict such as a contradiction has a place too, although no frame is broken there.
 * @param {Log} log
 * @returns {Mark[]}
 */
function damageOf(log) {
  if (log.verdict === "intact" || log.damage.length > 0) return log.damage;
  return [{ ...log.decided, index: log.last, what: log.verdict }];
}

/**
 * A bar in which a click with the mouse leads to the place under it.
 * @param {(fraction: number) => Params} placeAt
 * @param {Child[]} children
 */
function track(placeAt, ...children) {
  const element = h("div.track", {}, children);
  element.addEventListener("click", (event) => {
    const onPin = event.target instanceof Element && event.target.matches(".pin");
    if (isReport || onPin || event.detail === 0) return;
    event.preventDefault();
    const box = element.getBoundingClientRect();
    location.hash = link("log", placeAt(Math.max(0, (event.clientX - box.left) / box.width)));
  });
  return element;
}

/** @param {NamedLog} named */
export function segmentMap({ source, log }) {
  const longest = d3.max(log.segments, (segment) => segment.used) ?? 0;
  const rows = log.segments.map(({ name, used }, segment) => {
    const within = (/** @type {Place} */ place) => place.segment === segment;
    const left = (/** @type {Place} */ place) => percent(Math.min(place.offset, used), used);
    const bar = track(
      (fraction) => ({ source, segment, offset: Math.floor(fraction * used) }),
      log.runs
        .filter(within)
        .map((run) => styled(runBlock(run, source), { left: left(run), width: percent(run.end - run.offset, used) })),
      log.snapshots.filter(within).map((mark) => styled(pin("snapshot", mark, source), { left: left(mark) })),
      damageOf(log)
        .filter(within)
        .map((mark) => styled(pin("damage", mark, source), { left: left(mark) })),
    );
    Object.assign(bar.dataset, { place: `${source}/${segment}`, used });
    const label = h("code", { title: name }, segmentName(name));
    return [label, h("div", {}, styled(bar, { width: percent(used, longest) })), h("span.dim.number", {}, size(used))];
  });
  return h("div.map", {}, rows);
}

/**
 * Shows in the maps where a frame is.
 * @param {HTMLElement} maps
 * @param {number} source
 * @param {Place} place
 */
export function markFrame(maps, source, { segment, offset }) {
  maps.querySelector(".cursor")?.remove();
  const bar = maps.querySelector(`[data-place="${source}/${segment}"]`);
  bar?.append(styled(h("i.cursor"), { left: percent(offset, Number(bar.getAttribute("data-used"))) }));
}

/**
 * @param {NamedLog[]} logs
 * @param {Parting[]} pairs
 */
export function indexMap(logs, pairs) {
  const runs = logs.flatMap(({ log }) => log.runs);
  const range = [d3.min(runs, (run) => run.first) ?? 0, (d3.max(runs, (run) => run.last) ?? 0) + 1];
  const x = d3.scaleLinear().domain(range).range([0, 100]).clamp(true);
  const at = (/** @type {number} */ index) => `${x(index)}%`;
  const rows = logs.map(({ source, name, log }) => {
    const partings = pairs.flatMap(({ a, b, parts }) =>
      parts !== undefined && (a === source || b === source) ? [parts] : [],
    );
    const bar = track(
      (fraction) => ({ source, index: Math.floor(x.invert(100 * fraction)) }),
      log.runs.map((run) =>
        styled(runBlock(run, source), { left: at(run.first), width: at(range[0] + run.last + 1 - run.first) }),
      ),
      log.snapshots.map((mark) => styled(pin("snapshot", mark, source), { left: at(mark.index + 1) })),
      damageOf(log).map((mark) => styled(pin("damage", mark, source), { left: at(mark.index) })),
      partings.map((index) => {
        const title = `It parts from another log at entry ${count(index)}`;
        return styled(h("a.pin.parting", { href: frameLink({ source, index }), title, "aria-label": title }), {
          left: at(index),
        });
      }),
    );
    return [h("code", { title: name }, name), bar, h("span.dim.number", {}, `to ${count(log.last)}`)];
  });
  const ticks = x
    .ticks(8)
    .filter(Number.isInteger)
    .map((index) => styled(h("span", {}, count(index)), { left: at(index) }));
  return h("div.map", {}, rows, h("span.dim", {}, "index"), h("div.ticks", {}, ticks), h("span"));
}

/** @param {boolean} withPartings */
export function mapLegend(withPartings) {
  const pins = { snapshot: "snapshot", damage: "damage", ...(withPartings ? { parting: "the logs part" } : {}) };
  return h(
    "div.legend",
    {},
    Object.entries(pins).map(([kind, text]) => h("span", {}, h(`i.pin.${kind}`), text)),
  );
}
