// The view Clients: who reads, writes and watches which prefixes, and who holds the leases, as in `top`.
import { link } from "./address.js";
import { ask, isReport, pause } from "./api.js";
import { button, fill, h } from "./dom.js";
import { count, counted, rounded, sentence, share, size } from "./format.js";
import { empty, failure, notice, progress, table } from "./widgets.js";

/** @typedef {[heading: string, counter: ClientCounter, format: (number: number) => string]} ClientColumn */

/** @type {ClientColumn[]} */
const trafficColumns = [
  ["Calls/s", "callsPerSecond", rounded],
  ["In/s", "bytesInPerSecond", size],
  ["Out/s", "bytesOutPerSecond", size],
  ["Keys read/s", "keysReadPerSecond", rounded],
  ["Writes/s", "writesPerSecond", rounded],
  ["Events/s", "eventsPerSecond", rounded],
  ["Waiting", "waiting", rounded],
  ["Refused/s", "refusedPerSecond", rounded],
];

/** @type {ClientColumn[]} */
const holderColumns = [
  ["Watchers", "watchers", count],
  ["Leases", "leases", count],
];

/** @param {ClientName} client */
function clientTitle({ address, user }) {
  return (address || "other clients") + (user && ` (${user})`);
}

/**
 * @param {string} title
 * @param {string[]} headings
 * @param {Child[]} rows
 */
function usageCard(title, headings, rows) {
  const content = rows.length > 0 ? table(headings, rows) : h("p.dim", {}, "None.");
  return h("section.card.usage", { "aria-label": title }, h("h3", {}, title), content);
}

/**
 * @param {string} title
 * @param {ClientUsage[]} clients
 * @param {ClientColumn[]} columns
 */
function clientCard(title, clients, columns) {
  const rows = clients.map((client) => {
    const name = clientTitle(client);
    const numbers = columns.map(([, counter, format]) =>
      client[counter] > 0 ? h("td.number", {}, format(client[counter])) : h("td.number.dim", {}, "–"),
    );
    return h(
      "tr",
      {},
      h("td.name", { title: `${name}\n${client.agent}` }, h("span", {}, name), h("small", {}, client.agent)),
      h("td", {}, client.member),
      numbers,
    );
  });
  return usageCard(title, ["Client", "Member", ...columns.map(([heading]) => `>${heading}`)], rows);
}

/**
 * @param {string} title
 * @param {PrefixUsage[]} prefixes
 * @param {string[]} headings of the numbers
 */
function prefixCard(title, prefixes, headings) {
  const amount = (/** @type {Traffic} */ traffic) => traffic.watchers ?? traffic.perSecond ?? 0;
  const rows = prefixes.map((row) => {
    const { prefix, bytesPerSecond } = row;
    const name =
      prefix && !isReport
        ? h("a", { href: link("keys", { prefix }), "data-focus": title + prefix }, prefix)
        : h("span", {}, prefix || "(no common prefix)");
    const clients = row.clients.map((client) => {
      const part = bytesPerSecond
        ? share(client.bytesPerSecond ?? 0, bytesPerSecond)
        : share(amount(client), amount(row));
      return h("small", {}, `${part} ${clientTitle(client)}`);
    });
    const numbers = bytesPerSecond === undefined ? [count(amount(row))] : [rounded(amount(row)), size(bytesPerSecond)];
    const cells = numbers.map((text) => h("td.number", {}, text));
    return h("tr", {}, h("td.name", { title: prefix }, name, clients), cells);
  });
  return usageCard(title, ["Prefix and its top clients", ...headings], rows);
}

/** @param {Reading} reading */
function usageTables({ usage, notes, revision }) {
  const warnings = notes.map((note) => notice("warn", sentence(note)));
  if (!usage) {
    const why =
      revision > 0
        ? "etcd and older releases of etcdpp do not count them. With authentication on, only the role root sees them."
        : "No member answers. The view Cluster says why.";
    return [warnings, empty("No member reports its clients", why)];
  }
  return [
    warnings,
    clientCard("Busiest clients", usage.clients, trafficColumns),
    h(
      "div.halves",
      {},
      prefixCard("Writes", usage.writes, [">Writes/s", ">Bytes/s"]),
      prefixCard("Reads", usage.reads, [">Reads/s", ">Bytes/s"]),
      prefixCard("Watchers", usage.watchers, [">Watchers"]),
      prefixCard("Events", usage.events, [">Events/s", ">Bytes/s"]),
    ),
    clientCard("Holders of watchers and leases", usage.holders, holderColumns),
  ];
}

/** @param {Usage} usage */
function usageLegend({ seconds }) {
  return [
    `Rates are means over the last ${counted(Math.round(seconds), "second")}. `,
    "An address without a port stands for the closed and the light connections of a host.",
  ];
}

/** @type {View} */
export function clientsView(root) {
  // Rows that move cannot be selected and copied.
  let paused = false;
  const toggle = button("Pause", (element) => {
    paused = !paused;
    element.textContent = paused ? "Resume" : "Pause";
  });
  const legend = h("p.dim.grow");
  const tables = h("div.stack", { "aria-busy": "true" });
  fill(root, h("div.toolbar", {}, legend, !isReport && toggle), tables);

  async function follow() {
    let shownTime = 0;
    do {
      try {
        const reading = (await ask("cluster", {}, (line) => fill(tables, progress(line)))).readings.at(-1);
        if (reading && reading.time !== shownTime) {
          fill(legend, reading.usage && usageLegend(reading.usage));
          fill(tables, usageTables(reading));
          shownTime = reading.time;
        }
      } catch (error) {
        fill(tables, failure(error));
        shownTime = 0;
      }
      tables.removeAttribute("aria-busy");
      do await pause(500);
      while (tables.isConnected && (paused || document.hidden));
    } while (tables.isConnected && !isReport);
  }
  void follow();
  return () => {};
}
