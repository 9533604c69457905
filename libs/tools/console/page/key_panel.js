// One key: its timeline, what has changed, its value and its lease.
import { amend } from "./address.js";
import { difference } from "./difference.js";
import { h } from "./dom.js";
import { count, counted } from "./format.js";
import { timeline } from "./timeline.js";
import { Pane, command, figures, longText, notice, sized, yamlText } from "./widgets.js";

/**
 * @param {number} source
 * @param {string} id
 */
function leaseLine(source, id) {
  const pane = new Pane("div.lease");
  void pane.show({ id }, async (ask) => {
    const lease = await ask("lease", { source, id });
    const left = lease.remaining === undefined ? "" : `, and has ${count(lease.remaining)} s left`;
    return [
      "Lease ",
      h("code", {}, id),
      lease.ended ? " has ended." : ` was granted for ${count(lease.granted ?? 0)} s${left}.`,
    ];
  });
  return pane.element;
}

/**
 * A list of the revisions of a key. A choice goes into the address.
 * @param {"at" | "against"} parameter
 * @param {string} label
 * @param {KeyChange[]} changes
 * @param {number | undefined} chosen
 */
function revisionChooser(parameter, label, changes, chosen) {
  const options = changes.map(({ revision, deleted }) =>
    h(
      "option",
      { value: revision, selected: revision === chosen },
      `${count(revision)}${deleted ? " (deletion)" : ""}`,
    ),
  );
  const none = chosen === undefined && h("option", { value: "" }, "none");
  const select = /** @type {HTMLSelectElement} */ (h("select", { "data-focus": parameter }, none, options.reverse()));
  select.addEventListener("change", () => amend({ against: undefined, [parameter]: select.value }));
  return h("label", {}, label, select);
}

/**
 * @param {KeyStory} story
 * @param {number} source
 * @param {(revision: number) => string} linkTo
 */
export function keyPanel(story, source, linkTo) {
  const { value, difference: changed } = story;
  const others = story.changes.filter((change) => !change.deleted && change.revision !== value?.revision);
  const undo = story.command && command(story.command);
  const lost = value ? "No command can name this key." : "A compaction has removed its value.";
  return [
    h("div.key", {}, longText(story.key, undefined, 1000)),
    story.deleted && notice("warn", `Deleted at revision ${count(story.chosen)}.`, undo || h("p", {}, lost)),
    value &&
      figures([
        ["Written at", count(value.revision)],
        ["Created at", count(value.created)],
        ["Version", count(value.version)],
        ["Value", sized(value.bytes)],
      ]),
    value?.lease && leaseLine(source, value.lease),
    h(
      "div.toolbar",
      {},
      h("h4.grow", {}, counted(story.count, "change")),
      revisionChooser("at", "Revision", story.changes, story.chosen),
      others.length > 0 && revisionChooser("against", "compared with", others, changed?.against),
    ),
    timeline(story, linkTo),
    changed && [
      h("h4", {}, `From revision ${count(changed.from)} to ${count(changed.to)}`),
      difference(changed.fields),
    ],
    value && [
      h("h4", {}, story.deleted ? "Last value" : "Value"),
      h(
        "div.value",
        {},
        value.bytes === 0 ? h("p.dim", {}, "The value is empty.") : (value.yaml ? yamlText : longText)(value.text),
      ),
    ],
    !story.deleted && undo && [h("h4", {}, "To put this value back"), undo],
  ];
}
