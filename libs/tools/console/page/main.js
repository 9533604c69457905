// The frame of the page. It shows the view that the address names.
import { here, link } from "./address.js";
import { ask, isReport } from "./api.js";
import { clientsView } from "./clients_view.js";
import { clusterView } from "./cluster_view.js";
import { button, fill, h } from "./dom.js";
import { filesView } from "./files_view.js";
import { count } from "./format.js";
import { historyView } from "./history_view.js";
import { listenToKeyboard } from "./keyboard.js";
import { keysView } from "./keys_view.js";
import { logView } from "./log_view.js";
import { spaceView } from "./space_view.js";
import { startVerdicts } from "./start_verdicts.js";
import { failure, notice } from "./widgets.js";

const [header, main, footer] = /** @type {HTMLElement[]} */ ([...document.querySelectorAll("body > :not(script)")]);

/** It follows the system until the user chooses. */
function themeButton() {
  const root = document.documentElement;
  const system = matchMedia("(prefers-color-scheme: dark)");
  const choose = (/** @type {boolean} */ dark) => root.classList.toggle("dark", dark);
  system.addEventListener("change", () => choose(system.matches));
  choose(system.matches);
  const element = button("Theme", () => choose(!root.classList.contains("dark")));
  element.dataset.shortcut = "t";
  return element;
}

/**
 * The keys of a cluster are read once. This makes the server read them again, if that is quick or if it is `forced`.
 * @param {boolean} forced
 * @returns {Promise<Child>} a warning, if they stay old
 */
async function refreshKeys(forced) {
  try {
    const { revision, shown } = await ask("refresh", { force: forced ? 1 : undefined });
    const text = `The cluster is at revision ${count(revision ?? 0)} by now. "Read again" shows it.`;
    return shown !== undefined && shown !== revision && notice("plain", text);
  } catch (error) {
    return notice("warn", "The cluster does not answer, so these keys may be old.", h("p", {}, String(error)));
  }
}

/**
 * Leaves out the folders that all paths have in common. The head of the page has the whole paths.
 * @param {About["sources"]} sources
 */
function shortenNames(sources) {
  while (sources.length > 1) {
    const folder = /^[^/]*\/(?=.)/.exec(sources[0].name)?.[0];
    if (!folder || !sources.every(({ name }) => name.startsWith(folder) && name !== folder)) return;
    for (const each of sources) each.name = each.name.slice(folder.length);
  }
}

/** @param {About} about */
function start(about) {
  /** @type {[string, View][]} */
  const all = [
    about.live ? ["Cluster", clusterView] : ["Overview", filesView],
    ["Keys", keysView],
    ["Space", spaceView],
    ["Log", logView],
  ];
  if (about.live) all.push(["Clients", clientsView]);
  if (about.sources.every((each) => each.archive)) all.length = 0;
  if (!isReport && about.sources.some((each) => each.log || each.archive)) all.push(["History", historyView]);
  const views = all
    .map(([title, view], position) => {
      const name = title.toLowerCase();
      return { name, title, view, tab: h("a", { href: link(name), "data-shortcut": position + 1 }, title) };
    })
    .filter(({ name }) => !isReport || name !== "keys");
  const subject = about.sources.map((each) => each.name).join(", ");
  shortenNames(about.sources);
  fill(
    header,
    h("span.brand", {}, "etcd", h("b", {}, "pp")),
    h(
      "nav.tabs",
      { "aria-label": "Views" },
      views.map(({ tab }) => tab),
    ),
    h("span.subject", { title: subject }, subject),
    h(
      "span.badge.plain",
      {},
      isReport ? `report of ${new Date(about.time).toISOString().slice(0, 16).replace("T", " ")} UTC` : "read only",
    ),
    theme,
  );
  const verdicts = !about.live && startVerdicts(about);

  /** @type {{name: string, show: Promise<ReturnType<View>>} | undefined} */
  let open;
  /** @param {"navigated" | "resized" | "refreshed"} why */
  async function show(why) {
    const { name, title, view } = views.find((each) => each.name === here().view) ?? views[0];
    if (open?.name !== name || why !== "navigated") {
      for (const each of views) each.tab.setAttribute("aria-current", String(each.name === name));
      document.title = `${title} · ${subject} · etcdpp`;
      const root = h("div.stack", { "aria-busy": "true" });
      fill(main, verdicts, root);
      const stale = about.live && !isReport && why !== "resized" && (name === "keys" || name === "space");
      const refreshed = stale ? refreshKeys(why === "refreshed") : Promise.resolve(null);
      const mount = (/** @type {Child} */ warning) => {
        if (warning instanceof Node) root.before(warning);
        root.removeAttribute("aria-busy");
        return view(root, about);
      };
      open = { name, show: refreshed.then(mount) };
    }
    (await open.show)(here().parameters);
  }
  addEventListener("hashchange", () => show("navigated"));
  addEventListener("refresh", () => show("refreshed"));
  let timer = 0;
  addEventListener("resize", () => {
    clearTimeout(timer);
    if (open?.name === "space") timer = setTimeout(() => show("resized"), 150);
  });
  return show("navigated");
}

const theme = themeButton();
fill(footer, listenToKeyboard());
ask("about").then(start, (error) => fill(main, failure(error)));
