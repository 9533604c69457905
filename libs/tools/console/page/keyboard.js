// The keys of the keyboard. Everything else is a link or a field, and is reached with Tab.
import { h } from "./dom.js";

/** @param {number} step */
function focusRow(step) {
  const rows = /** @type {HTMLElement[]} */ ([...document.querySelectorAll("[data-row]")]);
  const focused = rows.findIndex((row) => row === document.activeElement);
  const from = focused >= 0 ? focused : rows.findIndex((row) => row.closest(".chosen"));
  rows[Math.max(from + step, 0)]?.focus();
}

/**
 * @param {KeyboardEvent} event
 * @returns {boolean} whether the key has a meaning here
 */
function obey({ key, target }) {
  if (!(target instanceof HTMLElement) || target.matches("select")) return false;
  if (target.matches("input")) {
    if (key === "Escape") target.blur();
    if (key !== "ArrowDown" || !target.matches("[type=search]")) return false;
  }
  const inList = target.matches("[data-row], [type=search]");
  const step = { j: 1, k: -1, ...(inList ? { ArrowDown: 1, ArrowUp: -1 } : {}) }[key];
  const search = key === "/" && document.querySelector("[type=search]");
  const up = key === "u" && document.querySelector(".crumbs a:nth-last-child(2)");
  const pressed = up || document.querySelector(`[data-shortcut="${CSS.escape(key)}"]`);
  if (step) focusRow(step);
  else if (search instanceof HTMLElement) search.focus();
  else if (pressed instanceof HTMLElement) pressed.click();
  else return false;
  return true;
}

/** Returns the line that explains the keys. */
export function listenToKeyboard() {
  addEventListener("keydown", (event) => {
    if (event.key && !event.ctrlKey && !event.metaKey && !event.altKey && obey(event)) event.preventDefault();
  });
  const meanings = {
    "1 – 5": "views",
    "/": "search",
    "j k": "rows",
    Enter: "open",
    u: "up",
    "n p": "pages",
    t: "theme",
  };
  return Object.entries(meanings).map(([keys, meaning]) => h("span", {}, h("kbd", {}, keys), meaning));
}
