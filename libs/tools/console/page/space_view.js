// The view Space: what fills the database.
import { link } from "./address.js";
import { canAsk, isReport } from "./api.js";
import { fill, h, styled } from "./dom.js";
import { count, percent, share } from "./format.js";
import { partName, treemap } from "./treemap.js";
import {
  Pane,
  caveats,
  choices,
  command,
  crumbs,
  databaseOf,
  empty,
  figures,
  noDatabase,
  sized,
  storeControls,
  table,
} from "./widgets.js";

/**
 * @param {Part} whole
 * @param {(part: Part) => string | undefined} linkTo
 */
function ranking(whole, linkTo) {
  const largest = d3.max(whole.parts ?? [], (part) => part.bytes) ?? 0;
  const rows = (whole.parts ?? []).map((part) => {
    const bar = h(
      "div.bar",
      {},
      styled(h("i.live"), { width: percent(part.live, largest) }),
      styled(h("i.history"), { width: percent(part.bytes - part.live, largest) }),
    );
    const href = linkTo(part);
    return h(
      "tr",
      {},
      h("td.name", {}, h("a", { href, title: part.name, "data-row": href && "" }, partName(part)), bar),
      h("td.number", {}, sized(part.bytes)),
      h("td.number", {}, sized(part.live)),
      h("td.number", {}, count(part.keys)),
    );
  });
  return table(["Largest first", ">All", ">Live", ">Keys"], rows);
}

/**
 * @param {Space} space
 * @param {Params} question
 */
function spacePlace(space, { source, namespace }) {
  if (space.by === "prefix")
    return crumbs(space.whole.name, (prefix) => link("space", { source, by: "prefix", prefix }));
  const all = h("a.top", { href: link("space", { source, by: space.by }) }, `All ${space.by}s`);
  return h("nav.crumbs", {}, all, namespace !== undefined && h("a", {}, String(namespace)));
}

/**
 * @param {Space} space
 * @param {Params} question
 * @param {number} width
 */
function spaceCards(space, question, width) {
  const { whole } = space;
  const { source } = question;
  if (whole.bytes === 0) return h("div.card", {}, empty("There are no keys here", "So nothing takes space."));
  const linkTo = (/** @type {Part} */ part) => {
    if (part.opens)
      return canAsk("space", { source, ...part.opens }) ? link("space", { source, ...part.opens }) : undefined;
    const prefix = part.key?.slice(0, part.key.lastIndexOf("/") + 1);
    return part.key && !isReport
      ? link("keys", { source, prefix, key: part.key, list: part.keys > 0 ? "" : "deleted" })
      : undefined;
  };
  const history = whole.bytes - whole.live;
  const height = Math.max(320, innerHeight - 255);
  return [
    figures([
      ["All", sized(whole.bytes)],
      ["Live", [h("i.swatch.live"), sized(whole.live)]],
      ["History", [h("i.swatch.history"), sized(history), h("small", {}, ` ${share(history, whole.bytes)}`)]],
      ["Keys", count(whole.keys)],
      ["Deleted keys", count(whole.deleted)],
      ["At revision", count(space.newest)],
    ]),
    h(
      "div.split.space",
      {},
      h("section.card", {}, treemap(whole, width > 900 ? 0.64 * width : width, height, linkTo)),
      h("section.card.list", {}, styled(h("div.scroll", {}, ranking(whole, linkTo)), { "max-height": `${height}px` })),
    ),
    space.compaction &&
      history > whole.live && [
        h("p.dim", {}, "A compaction removes the history of all keys. Deleted keys then come back only from a backup."),
        command(space.compaction),
      ],
  ];
}

/** @type {View} */
export function spaceView(root, about) {
  if (databaseOf(about, {}) < 0) return () => fill(root, noDatabase());
  const pane = new Pane("div.stack");
  fill(root, pane.element);
  return (address) => {
    const source = databaseOf(about, address);
    const question = { source, by: address.by, prefix: address.prefix, namespace: address.namespace };
    void pane.show(question, async (ask) => {
      const space = await ask("space", question);
      const options = ["resource", "namespace", "prefix"].map((by) => ({
        text: `By ${by}`,
        href: link("space", { source, by }),
        chosen: by === space.by,
      }));
      const controls = storeControls(about, "space", question);
      return [
        h("div.toolbar", {}, space.kubernetes && choices("Grouping", options), spacePlace(space, question), controls),
        caveats(about, space),
        spaceCards(space, question, root.clientWidth),
      ];
    });
  };
}
