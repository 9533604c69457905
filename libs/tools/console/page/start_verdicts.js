// The verdict that a start would reach on each path. It stands above every view of files.
import { h } from "./dom.js";
import { sentence } from "./format.js";
import { Pane, command, notice } from "./widgets.js";

/**
 * @param {Start} start
 * @param {string} name of the path, if there are several
 */
function startVerdict({ tone, headline, remarks }, name) {
  if (!headline) return null;
  const details = remarks.map((each) => [h("p", {}, sentence(each.what)), each.commands.map(command)]);
  return notice(tone, name ? `${name}: ${headline}` : sentence(headline), details);
}

/** @param {About} about */
export function startVerdicts({ sources }) {
  const panes = sources.map(({ name, archive }, source) => {
    if (archive) return null;
    const pane = new Pane();
    void pane.show({ source }, async (ask) => startVerdict(await ask("start", { source }), sources[1] ? name : ""));
    return pane.element;
  });
  return h("div.stack.verdicts", {}, panes);
}
