// The view Overview: what each path has, and whether it is whole.
import { link } from "./address.js";
import { fill, h } from "./dom.js";
import { count, counted, segmentName, sentence } from "./format.js";
import { Pane, command, figures, finding, notice, sized } from "./widgets.js";

/**
 * The verdict of `waldump --verify`.
 * @param {Log} log
 * @param {Child[]} more
 */
export function logVerdict(log, ...more) {
  if (log.verdict === "intact") return notice("good", "The log is intact.", more);
  /** @type {Record<string, string>} */
  const headlines = {
    "torn tail": "The log has a torn tail.",
    "hidden data": "The log has hidden data.",
    contradiction: "The log contradicts itself.",
  };
  const headline = headlines[log.verdict] ?? `The log is ${log.verdict}.`;
  const tone = log.verdict === "torn tail" ? "warn" : "bad";
  const reason = log.text.replace(/^crc/, "CRC").replace(/\S*\/(\S*\.wal)/g, (_, name) => segmentName(name));
  return notice(tone, headline, h("p", {}, sentence(reason)), more);
}

/** @param {Log} log */
export function logFigures(log) {
  return figures([
    ["Entries", log.first > 0 ? `${count(log.first)} – ${count(log.last)}` : "none"],
    ["Committed", count(log.commit)],
    ["Frames", count(log.frames)],
    ["Broken", log.broken > 0 && count(log.broken)],
  ]);
}

/** @param {Check} check */
function checkVerdict(check) {
  if (check.verdict === "whole") return notice("good", "The database is whole.");
  if (check.verdict !== "damaged") return notice("warn", sentence(check.verdict));
  const problems = check.listed.map((each) => h("li", {}, `${each.where}: ${each.problem}`));
  const headline = `The database is damaged: ${counted(check.problems, "problem")}.`;
  return notice("bad", headline, h("ul", {}, problems), check.commands.map(command));
}

/** @param {Database} database */
function databaseFacts({ meta, members, alarm }) {
  const names = members
    .filter((member) => member.state === "member")
    .map((member) => (member.name || member.id) + (member.is_learner ? " (learner)" : ""));
  return [
    figures([
      ["Revision", count(meta.revision)],
      ["Compacted at", meta.scheduled_compact_revision !== undefined && count(meta.scheduled_compact_revision)],
      ["Applied entry", meta.consistent_index !== undefined && count(meta.consistent_index)],
      ["File", sized(meta.file_size)],
      ["Leases", count(meta.rows.lease)],
    ]),
    h(
      "p.dim",
      {},
      [meta.format, meta.cluster_version, names.length > 0 && `members ${names.join(", ")}`]
        .filter(Boolean)
        .join(" · "),
    ),
    alarm && finding("warn", alarm),
  ];
}

/**
 * @param {About["sources"][number]} path
 * @param {number} source
 */
function pathCard(path, source) {
  if (path.archive) {
    const open = h("a", { href: link("history", { source }) }, "Show the history of this archive");
    return h("section.card.stack.path", {}, h("h2", {}, path.name), h("p", {}, open));
  }
  const [facts, check, log] = [new Pane("div.stack"), new Pane(), new Pane("div.stack")];
  if (path.database) {
    void facts.show({ source }, async (ask) => databaseFacts(await ask("database", { source })));
    void check.show({ source }, async (ask) => checkVerdict(await ask("check", { source })));
  }
  if (path.log) {
    void log.show({ source }, async (ask) => {
      const found = await ask("log", { source });
      const show = h("p", {}, h("a", { href: link("log", { source, ...found.decided }) }, "Show this place"));
      return [
        logVerdict(found, found.verdict !== "intact" && show, found.commands.map(command)),
        logFigures(found),
        found.member && h("p.dim", {}, `member ${found.member} of cluster ${found.cluster}`),
      ];
    });
  }
  const none = () => h("p.dim", {}, "This path has none.");
  return h(
    "section.card.stack.path",
    {},
    h("h2", {}, path.name),
    h(
      "div.halves",
      {},
      h("div.stack", {}, h("h4", {}, "Database"), path.database ? [check.element, facts.element] : none()),
      h("div.stack", {}, h("h4", {}, "Log"), path.log ? log.element : none()),
    ),
  );
}

/** @type {View} */
export function filesView(root, about) {
  fill(root, about.sources.map(pathCard));
  return () => {};
}
