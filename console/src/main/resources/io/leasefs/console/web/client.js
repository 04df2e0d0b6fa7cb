/** The page of one client, as `leasefs client get` shows it. */
/** @import { Client, ClientDetails, Wait } from "./types.js" */
import { h } from "./preact.js";
import { accessKeysCard, directoriesCard, loadSentence, NOT_VERIFIED } from "./activity.js";
import { age, stateBadge } from "./clients.js";
import { bytes, count, duration, latency, number, printable, rate } from "./format.js";
import { messages, nameCell } from "./listing.js";
import { link, state } from "./store.js";
import { clientTimelineCard } from "./timeline.js";
import { badge, card, div, meter, span, table } from "./widgets.js";

const HOLDINGS = {
  WRITER: "Open for writing",
  EXCLUSIVE_WRITER: "Open for exclusive writing",
  DELEGATION: "Delegation",
  FILE_LOCK: "File lock",
  LOCK: "Lock",
  PUT: "Unfinished put",
  REPORTED_OPEN: "Open, as it reports",
};

/** Leaves out what is unknown. @param {Record<string, string | undefined>} values */
function facts(values) {
  const rows = Object.entries(values).map(
    ([name, value]) =>
      value && [h("dt", { class: "muted" }, name), h("dd", null, printable(value))],
  );
  return h("dl", { class: "facts" }, rows);
}

/** @param {Client} client */
const knownCard = (client) =>
  card(
    "What the master knows",
    span("tools", stateBadge(client)),
    facts({
      Identity: client.identity
        ? `${client.identity} (proved by its certificate)`
        : "none (no certificate)",
      Address: client.address,
      "Last contact": `${duration(client.silentMillis)} ago`,
      "Open files": number(client.openFiles),
      Locks: number(client.locks),
      Delegations: number(client.delegations),
      "Cache leases": number(client.cacheLeases),
    }),
  );

/** @param {Client} client */
function reportedCard(client) {
  const { host, pid, user, program, detail, release } = client.description;
  const said = {
    Host: host,
    PID: String(pid || ""),
    User: user,
    Program: program,
    Detail: detail,
    Release: release,
    Age: age(client),
    "Session name": client.sessionName,
  };
  return card(
    "What it says about itself",
    span("tools", badge("warn", "not verified")),
    Object.values(said).some(Boolean)
      ? facts(said)
      : div("note", "It has not described itself to this leader."),
  );
}

/** @param {ClientDetails} details */
function activityCard({ activity: { clients } }) {
  if (!clients.length) {
    return card("Activity", null, div("note", "The master knows of none in the last minute."));
  }
  const [{ requests, reported }] = clients;
  const { load, total } = reported ?? {};
  return card(
    "Activity",
    null,
    facts({
      Requests: `${rate(requests.operations)}/s at the master`,
      "Now*": load && loadSentence(load),
      "Latency*": load?.operations ? latency(load.nanos / load.operations) : "",
      "In all*":
        total &&
        `${count(Math.round(total.operations), "operation")}, ${bytes(Math.round(total.readBytes))} read, ${bytes(Math.round(total.writtenBytes))} written`,
    }),
    div(
      "note",
      reported
        ? NOT_VERIFIED
        : "It has sent no report, so its bytes, its directories and its waits for locks and chunkservers are unknown.",
    ),
  );
}

/** @param {ClientDetails} details */
function waitsCard({ activity: { timeSpent }, masterWait }) {
  if (!timeSpent || !masterWait) return null;
  const { spanNanos, recalls, reported } = timeSpent;
  /** @type {Record<string, Wait>} */
  const waits = { [reported ? "Master*" : "Master"]: masterWait, Recalls: recalls };
  if (reported) waits["Locks*"] = reported.locks;
  for (const [address, wait] of Object.entries(reported?.chunkServers ?? {})) {
    waits[`Chunkserver ${address}*`] = wait;
  }
  const causes = Object.entries(waits)
    .map(([name, { calls, nanos }]) => ({ name, calls: Number(calls), nanos: Number(nanos) }))
    .sort((a, b) => b.nanos - a.nanos);
  const all = causes.reduce((sum, { nanos }) => sum + nanos, 0) || 1;
  const rows = causes.map(({ name, calls, nanos }) => [
    nameCell(name),
    div("detail", meter("Share", nanos, all), `${Math.round((100 * nanos) / all)}%`),
    nanos ? latency(nanos) : "0",
    number(calls),
    calls ? latency(nanos / calls) : "–",
  ]);
  return card(
    "Where its time goes",
    span("tools", `in the last ${duration(spanNanos / 1e6, 0)}`),
    table(["Waits for", "Share", "Time", "Calls", "Mean"], rows),
  );
}

/** @param {ClientDetails} details */
function holdingsCard({ status, holdings }) {
  const rows = holdings.map(({ kind, name }) => {
    const isPath = kind !== "LOCK" && kind !== "PUT" && name.startsWith("/");
    const hasLeases = isPath && kind.endsWith("WRITER") && state.session?.admin;
    return [
      HOLDINGS[kind],
      div(
        "detail",
        nameCell(name, isPath ? link({ files: name }) : undefined),
        hasLeases && div("tools", h("a", { href: link({ leases: name }) }, "Show leases")),
      ),
    ];
  });
  const total = status.openFiles + status.locks + status.delegations + status.heldFiles;
  const omitted = total - rows.length;
  return card(
    "What it holds",
    null,
    rows.length
      ? table(["Kind", "Name"], rows)
      : div("note", "It has no open file, no lock and no delegation."),
    omitted > 0 && div("note", `And ${number(omitted)} more.`),
  );
}

/** @param {Client} client */
const evictionNote = ({ client }) =>
  div(
    "note",
    `To cut it off, ${state.session?.admin ? "run" : "an administrator runs"} `,
    h("code", null, `leasefs client evict ${client}`),
    ". The command says what may be lost, and asks first.",
  );

export function clientPage() {
  const details = state.page.client;
  const back = div("tools", h("a", { href: link({ clients: "1" }) }, "Back to the clients"));
  if (!details) return card("Client", back, messages());
  const { status, activity } = details;
  return [
    card(`Client ${status.client}`, back, evictionNote(status)),
    div(
      "halves",
      knownCard(status),
      reportedCard(status),
      activityCard(details),
      waitsCard(details),
      holdingsCard(details),
      directoriesCard(activity),
      accessKeysCard(activity),
    ),
    clientTimelineCard(status.client),
  ];
}
