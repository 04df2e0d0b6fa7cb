/** The cards around the timeline. */
/** @import { ComponentChild } from "./preact.js" */
/** @import { Overview, Server } from "./types.js" */
import { h } from "./preact.js";
import { bytes, count, duration, number, printable, time } from "./format.js";
import { link, refresh, state, update } from "./store.js";
import { badge, card, div, meter, serverName, span, table } from "./widgets.js";

const MAX_PROBLEMS_PER_KIND = 5;
const HEALTH_STATES = {
  HEALTHY: ["good", "Healthy"],
  DEGRADED: ["warn", "Degraded"],
  STARTING: ["info", "Starting"],
  DAMAGED: ["bad", "Damaged"],
};
const SERVER_STATES = {
  LIVE: ["good", "live"],
  SILENT: ["warn", "unresponsive"],
  DRAINING: ["info", "draining"],
  DRAINED: ["info", "drained"],
  DEAD: ["bad", "dead"],
};
/** @type {Record<string, string>} */
const EVENT_TONES = {
  SERVER_SILENT: "warn",
  SESSION_ENDED: "bad",
  LEASE_EXPIRED: "bad",
  CHUNK_UNAVAILABLE: "warn",
  REPLICA_DAMAGED: "bad",
  REMOVAL_REFUSED: "warn",
  LEASE_GRANTED: "good",
  SERVER_REGISTERED: "good",
  MASTER_READY: "info",
  SNAPSHOT_BEGUN: "info",
  SNAPSHOT_SEALING: "warn",
  SNAPSHOT_DONE: "info",
  DELEGATION_GRANTED: "good",
  DELEGATION_RECALLED: "warn",
  DELEGATION_EXPIRED: "bad",
  LOCK_GRANTED: "good",
  LOCK_EXPIRED: "bad",
  CLIENT_EVICTING: "warn",
  CLIENT_EVICTED: "warn",
  CACHE_SESSION_EXPIRED: "warn",
};

/**
 * The tone, the word that `leasefs status` uses, and a detail.
 * @param {Overview} overview
 */
function health({ status, health: { state: word, problems } }) {
  const [tone, label] = HEALTH_STATES[word];
  if (!problems.length) return [tone, label, `${count(status.nodesLive, "chunkserver")} live`];
  return word === "HEALTHY"
    ? ["warn", label, count(problems.length, "warning")]
    : [tone, label, count(problems.length, "problem")];
}

/** The problems that `leasefs status` lists. @param {Overview["health"]} health */
export function healthCard({ problems }) {
  const shown = [...new Set(problems.map(({ kind }) => kind))].flatMap((kind) =>
    problems.filter((problem) => problem.kind === kind).slice(0, MAX_PROBLEMS_PER_KIND),
  );
  const rows = shown.map(({ cause, command }) => [
    span("wrap", printable(cause)),
    command && h("code", null, printable(command)),
  ]);
  const note = shown.length < problems.length && span("tools", "the first few of each kind");
  return rows.length > 0 && card("Problems", note, table(["Cause", "Command"], rows));
}

/** @type {(label: ComponentChild, value: ComponentChild, ...detail: ComponentChild[]) => ComponentChild} */
const tile = (label, value, ...detail) =>
  div("card tile", div("muted", label), div("value", value), div("muted detail", ...detail));

/** @param {Overview["space"]} space */
function spaceTiles(space) {
  if (!space) return [tile("Stored data", "–"), tile("Free disk space", "–")];
  const { lengthBytes, replicaBytes, freeBytes, totalBytes } = space;
  const least = space.lengthIncomplete ? "≥ " : "";
  return [
    tile(
      "Stored data",
      least + bytes(lengthBytes),
      `${least}${bytes(replicaBytes)} in all replicas`,
    ),
    tile("Free disk space", bytes(freeBytes), `of ${bytes(totalBytes)}`),
  ];
}

/** @param {Overview["status"]} status */
function toleranceTile({ tolerance }) {
  if (!tolerance) return tile("Can lose", "–");
  const { servers, racks } = tolerance;
  const voters = state.masters.filter((master) => master.state !== "JOINING");
  const up = voters.filter((master) => master.state !== "UNREACHABLE" && !master.stuck);
  const masters = Math.max(0, up.length - Math.floor(voters.length / 2) - 1);
  return tile(
    "Can lose",
    count(servers, "server"),
    `or ${count(servers, "disk")} or ${count(racks, "rack")}, and ${count(masters, "master")}`,
  );
}

/** @param {Overview["status"]} status */
function erasureTile({ erasure: coded, stripesWithoutRoom }) {
  if (!coded.stripes && !coded.waitingBytes) return null;
  const stored = bytes(coded.dataBytes + coded.parityBytes);
  const degraded = count(coded.degradedStripes, "degraded stripe");
  const detail = `stored in ${stored}, ${bytes(coded.waitingBytes)} waiting, ${degraded}`;
  const blocked = `, ${number(stripesWithoutRoom)} without room to convert back`;
  return tile("Erasure coded", bytes(coded.dataBytes), detail, stripesWithoutRoom > 0 && blocked);
}

/** @param {Overview} overview */
export function tiles(overview) {
  const { status, ttlMillis, heartbeatMillis } = overview;
  const [tone, word, cause] = health(overview);
  const waiting = status.underReplicated;
  const misplaced = status.misplaced.chunks + status.misplaced.stripes;
  const down = status.nodesDead + status.nodesSilent;
  const affected = waiting + status.unavailable + status.damaged + misplaced + down > 0;
  const repaired = state.repairPeak - waiting;
  return div(
    "tiles",
    tile(
      div(
        "detail",
        "Health",
        affected && div("tools", h("a", { href: link({ problems: "1" }) }, "Show files")),
      ),
      span(`dot ${tone}`, word),
      cause,
    ),
    toleranceTile(status),
    tile(
      "Chunk leases",
      number(status.leasesHeld),
      `${ttlMillis / 1000} s, renewed every ${heartbeatMillis / 1000} s`,
    ),
    tile(
      "Files",
      number(status.files),
      `${count(status.chunks, "chunk")}, ${count(status.replicas, "replica")}`,
    ),
    spaceTiles(overview.space),
    erasureTile(status),
    waiting
      ? tile(
          "Repair",
          `${count(waiting, "chunk")} left`,
          meter("Repair progress", repaired, state.repairPeak),
          `${number(repaired)} done`,
        )
      : tile("Repair", "Idle", "no under-replicated chunks"),
  );
}

/** @param {Server["diskReports"]} disks */
function diskCell(disks) {
  const failed = disks.filter((disk) => !disk.totalBytes).length;
  if (failed) return badge("bad", count(failed, "failed disk"));
  const known = disks.map((disk) => disk.details).filter((disk) => disk.path);
  if (known.some((disk) => disk.unresponsive)) return badge("warn", "hanging disk");
  if (!known.length) return span("muted", "–");
  if (known.some((disk) => !disk.scrubbed)) return "never";
  return `${duration(1000 * Math.max(...known.map((disk) => disk.scrubAgeSeconds)))} ago`;
}

/** @param {Server} server */
function serverCells(server) {
  const [tone, word] = SERVER_STATES[server.state];
  const { freeBytes, totalBytes } = server;
  const { version, maxLevel } = server.release;
  // A leader that has never heard from a server has no disk report, and counts from its election.
  const heard = totalBytes > 0 || server.state === "LIVE";
  return [
    serverName(server.server),
    [
      badge(tone, word),
      server.slow && div("muted", "slow"),
      server.maintenanceLeftNanos > 0 &&
        div("muted", `maintenance,\n${duration(server.maintenanceLeftNanos / 1e6, 0)} left`),
    ],
    span("muted", server.address),
    printable(server.rack),
    `${heard ? "" : "over "}${duration(server.silentNanos / 1e6)} ago`,
    number(server.leases),
    number(server.replicas),
    !heard
      ? span("muted", "unknown")
      : div(
          "detail",
          meter("Used space", totalBytes - freeBytes, totalBytes),
          `${bytes(freeBytes)} free`,
        ),
    diskCell(server.diskReports),
    span("muted", version ? `${printable(version)}\nup to level ${maxLevel.number}` : "unknown"),
  ];
}

/** @param {string} server */
function restartHint(server) {
  const mini = h("code", null, `leasefs mini restart ${server}`);
  const compose = h("code", null, `docker compose start ${server}`);
  return div("note", `Restart ${server} with `, mini, " or ", compose);
}

/** @type {(label: string, value: string, onChange: (text: string) => unknown) => ComponentChild} */
function filterBox(label, value, onChange) {
  /** @param {{ currentTarget: HTMLInputElement }} event */
  const onInput = (event) => onChange(event.currentTarget.value);
  return h("input", {
    class: "tools",
    type: "search",
    placeholder: "Filter",
    "aria-label": label,
    value,
    onInput,
  });
}

/** @param {string} serverFilter */
function filterServers(serverFilter) {
  update({ serverFilter });
  return refresh();
}

/** The master has filtered the servers, and put those with problems first. @param {Overview} overview */
export function serversCard({ nodes, matchingNodes, status }) {
  const all = status.nodesLive + status.nodesSilent + status.nodesDraining + status.nodesDead;
  const killed = nodes.some((node) => node.server === state.killed && node.state !== "LIVE");
  const hidden = matchingNodes - nodes.length;
  const headings = [
    "Name",
    "State",
    "Address",
    "Rack",
    "Heartbeat",
    "Leases",
    "Replicas",
    "Disk",
    "Scrubbed",
    "Version",
  ];
  return card(
    "Chunkservers",
    [
      span("muted", `${number(status.nodesLive)} of ${number(all)} live`),
      filterBox("Filter chunkservers", state.serverFilter, filterServers),
    ],
    table(headings, nodes.map(serverCells)),
    all > 0 && !nodes.length && div("empty", "No chunkserver matches the filter."),
    hidden > 0 && div("note", `${number(hidden)} more. Filter by name, rack, state or version.`),
    killed && restartHint(state.killed),
  );
}

/** @param {Overview["events"]} events */
export function eventsCard(events) {
  const filter = filterBox("Filter events", state.eventFilter, (text) =>
    update({ eventFilter: text }),
  );
  const items = events
    .filter(({ text }) => text.toLowerCase().includes(state.eventFilter.toLowerCase()))
    .map(({ millis, kind, text }) =>
      h(
        "li",
        null,
        span("muted", time(millis)),
        span(`dot ${EVENT_TONES[kind] ?? ""}`),
        printable(text),
      ),
    );
  return card("Events", filter, h("ol", { class: "events", tabIndex: 0 }, items));
}
