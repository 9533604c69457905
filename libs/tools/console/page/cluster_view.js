// The view Cluster: the findings of `status`, the members, and the readings of `top`.
import { ask, isReport, pause } from "./api.js";
import { fill, h, styled } from "./dom.js";
import { colour, count, counted, percent, rounded, share, size } from "./format.js";
import { plot } from "./plot.js";
import { Pane, failure, figures, finding, notice, progress, sized, table } from "./widgets.js";

/** @type {Record<string, Tone>} */
const toneOfRole = {
  leader: "good",
  follower: "plain",
  learner: "plain",
  shadow: "plain",
  "not started": "warn",
  unknown: "warn",
};

/** @param {Cluster} cluster */
function verdict({ findings, examined }) {
  const notes = (findings.notes ?? []).map((note) => notice("plain", note));
  if (findings.problems.length > 0) return [findings.problems.map((problem) => finding("bad", problem)), notes];
  return examined ? [notice("good", "No problem was found."), notes] : progress("examining the cluster");
}

/** @param {NonNullable<Member["status"]>} status */
function quotaBar({ dbSize = 0, dbSizeInUse = 0, dbSizeQuota = 0 }) {
  const whole = Math.max(dbSizeQuota, dbSize);
  const bar = h(
    `div.bar.${dbSizeQuota > 0 && dbSize >= 0.8 * dbSizeQuota ? "full" : ""}`,
    {},
    styled(h("i.live"), { width: percent(dbSizeInUse, whole) }),
    styled(h("i.free"), { width: percent(dbSize - dbSizeInUse, whole) }),
  );
  const quota =
    dbSizeQuota > 0 ? `${share(dbSize, dbSizeQuota)} of the quota of ${size(dbSizeQuota)}` : "quota unknown";
  return [bar, h("p.dim", {}, quota)];
}

/**
 * @param {Cluster} cluster
 * @param {Member} member
 * @param {number} position
 */
function memberCard(cluster, member, position) {
  const tone = member.status && !member.status.leader ? "bad" : (toneOfRole[member.role] ?? "bad");
  const behind = cluster.readings.at(-1)?.members.find((each) => each.id === member.id)?.behind ?? 0;
  const { program = "", release = "" } = cluster.findings.members?.find((each) => each.id === member.id) ?? {};
  const status = member.status;
  const swatch = styled(h("i.swatch"), { background: colour(position) });
  return h(
    `section.card.member.${tone}`,
    {},
    h(
      "h3",
      {},
      swatch,
      h("span.grow", {}, member.name || member.endpoint || member.id),
      h(`span.badge.${tone}`, {}, member.role),
    ),
    h("p.dim", {}, [member.endpoint, status && `${program} ${status.version ?? ""}`].filter(Boolean).join(" · ")),
    release && h("p.dim", {}, `release ${release}`),
    member.error && h("p.wrong", {}, member.error),
    status && [
      figures([
        ["Entries behind", count(behind)],
        ["Database", sized(status.dbSize ?? 0)],
        ["In use", sized(status.dbSizeInUse ?? 0)],
      ]),
      quotaBar(status),
      status.errors?.map((error) => h("p.wrong", {}, error.replace(/^memberID:\d+ alarm:/, "Alarm "))),
    ],
  );
}

/**
 * @param {Cluster} cluster
 * @param {number} width of all plots together
 */
function plots({ status, readings }, width) {
  /** @param {Exclude<keyof MemberReading, "id">} field */
  const ofMembers = (field) =>
    status.members.map((member, position) => ({
      name: member.name,
      colour: colour(position),
      value: (/** @type {Reading} */ reading) => {
        const value = reading.members.find((each) => each.id === member.id)?.[field];
        // Without a sync, there is no duration.
        return field === "syncMilliseconds" && value === 0 ? undefined : value;
      },
    }));
  /** @type {Series} */
  const writes = {
    name: "cluster",
    colour: "var(--text)",
    // The revision is 0 if no member has answered.
    value: (reading, previous) => (reading.revision > 0 && previous?.revision ? reading.revisionsPerSecond : undefined),
  };
  const each = Math.max(width / Math.max(1, Math.min(3, Math.floor(width / 360))) - 44, 200);
  const slowest = (readings.at(-1)?.slowestRequests ?? []).map((request) => {
    const numbers = [request.meanMilliseconds, request.requestsPerSecond].map((n) => h("td.number", {}, rounded(n)));
    return h("tr", {}, h("td", {}, request.kind), h("td", {}, request.member), numbers);
  });
  return [
    plot("Revisions per second", readings, [writes], each),
    plot("Requests per second", readings, ofMembers("requestsPerSecond"), each),
    plot("Sync of the log, in milliseconds", readings, ofMembers("syncMilliseconds"), each),
    plot("Failed requests per second", readings, ofMembers("failedPerSecond"), each),
    plot("Entries behind", readings, ofMembers("behind"), each),
    h(
      "figure.card.plot",
      {},
      h("figcaption", {}, "Slowest requests"),
      slowest.length > 0
        ? table(["Kind", "Member", ">ms", ">per s"], slowest)
        : h("p.dim", {}, "None in the last reading."),
    ),
  ];
}

/**
 * @param {Cluster} cluster
 * @param {number} width
 */
function clusterState(cluster, width) {
  const { status, readings } = cluster;
  const answering = status.members.filter((member) => member.status);
  const reading = readings.at(-1);
  return [
    answering.length > 0 &&
      figures([
        ["Answering", `${answering.length} of ${counted(status.members.length, "member")}`],
        ["Leader", status.members.find((member) => member.role === "leader")?.name ?? "none"],
        ["Term", count(d3.max(answering, (member) => member.status?.raftTerm) ?? 0)],
        ["Revision", count(reading?.revision ?? 0)],
        ["Cluster", status.cluster],
      ]),
    h(
      "div.cards",
      {},
      status.members.map((member, position) => memberCard(cluster, member, position)),
    ),
    answering.length > 0 && [
      h("div.cards", {}, plots(cluster, width)),
      reading?.notes.map((note) => h("p.dim", {}, note)),
    ],
  ];
}

/** @type {View} */
export function clusterView(root) {
  // The findings are drawn only when they change, so that a command stays selected.
  const findings = new Pane("div.stack.findings");
  const state = h("div.stack", { "aria-busy": "true" });
  fill(root, findings.element, state);

  async function follow() {
    let shownTime = 0;
    do {
      try {
        const cluster = await ask("cluster", {}, (line) => fill(state, progress(line)));
        if (!state.isConnected) return;
        cluster.status.members.sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
        const found = JSON.stringify([cluster.examined, cluster.findings.problems, cluster.findings.notes]);
        await findings.show({ found }, async () => verdict(cluster));
        const time = cluster.readings.at(-1)?.time ?? 0;
        if (time !== shownTime) fill(state, clusterState(cluster, state.clientWidth));
        shownTime = time;
      } catch (error) {
        await findings.show({ error: String(error) }, async () => failure(error));
        fill(state);
        shownTime = 0;
      }
      state.removeAttribute("aria-busy");
      do await pause(500);
      while (document.hidden);
    } while (state.isConnected && !isReport);
  }
  void follow();
  return () => {};
}
