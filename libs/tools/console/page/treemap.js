// A treemap of two levels. The area of a tile is its bytes, and it is filled as high as they are live.
import { h, styled } from "./dom.js";
import { counted, percent, size } from "./format.js";

const groupTitleHeight = 22;

/** @param {Part} part */
export function partName(part) {
  return part.others ? counted(part.others, "other") : part.name;
}

/** @param {Part} part */
function partTooltip(part) {
  const sizes = `${size(part.live)} live, ${size(part.bytes - part.live)} of history`;
  return `${partName(part)}\n${sizes}\n${counted(part.keys, "key")}, ${counted(part.revisions, "revision")}`;
}

/**
 * @param {Part} whole
 * @param {number} width
 * @param {number} height
 * @param {(part: Part) => string | undefined} linkTo
 */
export function treemap(whole, width, height, linkTo) {
  const tree = d3.hierarchy(whole, (part) => part.parts).sum((part) => (part.parts?.length ? 0 : part.bytes));
  const hasTitle = (/** @type {d3.HierarchyRectangularNode<Part>} */ node) =>
    node.depth === 1 && node.y1 - node.y0 > 2 * groupTitleHeight && node.x1 - node.x0 > 48;
  const layout = /** @type {d3.TreemapLayout<Part>} */ (d3.treemap())
    .size([width, height])
    .round(true)
    .paddingInner((node) => (node.depth === 0 ? 5 : 1))
    .paddingTop((node) => (hasTitle(node) ? groupTitleHeight : 0));

  const tiles = layout(tree)
    .descendants()
    .slice(1)
    .map((node) => {
      const { data: part, parent } = node;
      const [wide, high] = [node.x1 - node.x0, node.y1 - node.y0];
      if (wide < 1 || high < 1 || (node.children && !hasTitle(node))) return null;
      // The tiles of a group that is too small for a title lead to the group.
      const target = parent && node.depth === 2 && !hasTitle(parent) ? parent.data : part;
      const labelled = wide > 48 && high > 20 && (target === part || parent?.children?.length === 1);
      const name = target.name === "(no namespace)" && node.depth === 2 ? "" : partName(target);
      const tile = h(
        node.children ? "a.group" : "a.tile",
        { href: linkTo(target), title: partTooltip(target), tabindex: -1 },
        labelled && [h("b", {}, name), (node.children || high > 38) && h("span", {}, size(target.bytes))],
      );
      return styled(tile, {
        left: percent(node.x0, width),
        top: `${node.y0}px`,
        width: percent(wide, width),
        height: `${node.children ? groupTitleHeight : high}px`,
        "--live-part": percent(part.live, part.bytes),
      });
    });
  // The table beside the map has the same parts for the keyboard and for screen readers.
  return styled(h("div.treemap", { "aria-hidden": "true" }, tiles), { height: `${height}px` });
}
