// The generations of a key, with a dot for each change.
import { h, styled } from "./dom.js";
import { count } from "./format.js";

/**
 * @param {KeyStory} story
 * @param {(revision: number) => string} linkTo
 */
export function timeline(story, linkTo) {
  const { changes } = story;
  const last = changes[changes.length - 1];
  // Changes that follow each other closely would hide each other on a true scale, so they have equal distances.
  const x = d3.scaleLinear().domain([-0.4, changes.length]).range([0, 100]);
  const left = (/** @type {number} */ position) => `${x(position)}%`;
  const labelEach = Math.ceil(changes.length / 8);
  const chosen = changes.findIndex((change) => change.revision === story.chosen);

  const generations = changes.flatMap((change, first) => {
    if (changes[first - 1]?.generation === change.generation) return [];
    const deletion = changes.findIndex((each) => each.generation === change.generation && each.deleted);
    const end = deletion < 0 ? changes.length : deletion;
    const span = h("div.generation", {}, h("span", {}, `generation ${change.generation}`));
    return [styled(span, { left: left(first), width: `${(x(end) ?? 0) - (x(first) ?? 0)}%` })];
  });
  const dots = changes.map((change, position) => {
    const label = `${change.deleted ? "Deleted" : "Written"} at revision ${change.revision}`;
    const labelled = position === chosen || (position % labelEach === 0 && Math.abs(position - chosen) >= labelEach);
    const dot = h(
      `a.dot.${change.deleted ? "deleted" : ""}.${change.revision === story.difference?.against ? "against" : ""}`,
      {
        href: linkTo(change.revision),
        title: label,
        "aria-label": label,
        "aria-current": position === chosen,
        tabindex: -1,
      },
      labelled && h("span", {}, count(change.revision)),
    );
    return styled(dot, { left: left(position) });
  });
  const now = last.revision === story.last && !last.deleted && h("span.now", {}, "now");
  return h(`div.timeline.${changes.length > 40 ? "dense" : ""}`, {}, generations, dots, now);
}
