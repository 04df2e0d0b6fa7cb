/** The cards for masters, rebalancing, locks and cache leases. */
/** @import { Lock, Master, Rebalance } from "./types.js" */
import { h } from "./preact.js";
import { bytes, count, duration, number, printable } from "./format.js";
import { loadCacheHolders, state } from "./store.js";
import { alert, badge, card, consoleLink, div, meter, span, table } from "./widgets.js";

/** The master sends one more, to tell that the list goes on. */
const MAX_ROWS = 100;
const MASTER_TONES = { LEADER: "info", FOLLOWER: "good", JOINING: "warn", UNREACHABLE: "bad" };
/** @type {Record<string, string>} */
const REBALANCE_TONES = { RUNNING: "info", BALANCED: "good", PAUSED: "warn", LIMITED: "warn" };

/** @type {(text: string, command: string) => import("./preact.js").ComponentChild} */
const hint = (text, command) => div("note", `${text} `, h("code", null, command));

/** @param {Master[]} masters */
function lastBackup(masters) {
  const interval = Math.max(0, ...masters.map(({ backups }) => backups.intervalMillis));
  const newest = Math.max(0, ...masters.map(({ backups }) => backups.newestMillis));
  if (!interval) return "no scheduled backups";
  if (!newest) return badge("warn", "no backup yet");
  const age = Date.now() - newest;
  return badge(age > 2 * interval ? "warn" : "good", `last backup ${duration(age, 0)} ago`);
}

/** @param {Master[]} masters */
export function mastersCard(masters) {
  const rows = masters.map((master) => [
    h(
      "strong",
      null,
      master.id === state.session?.master || master.state === "UNREACHABLE"
        ? master.id
        : consoleLink(master),
    ),
    master.stuck
      ? badge("bad", "stuck")
      : badge(MASTER_TONES[master.state], master.state.toLowerCase()),
    span("muted", master.address),
    master.term,
    number(master.appliedIndex),
    master.state === "UNREACHABLE" ? "unknown" : count(master.lagEntries, "entry", "entries"),
  ]);
  return card(
    "Masters",
    span("tools", lastBackup(masters)),
    table(["Name", "Role", "Address", "Term", "Log index", "Lag"], rows),
  );
}

/** @param {Rebalance} report */
export function rebalanceCard({ state, dryRun, movedReplicas, movedBytes, remainingBytes }) {
  if (state === "IDLE" || dryRun) {
    return card(
      "Rebalancing",
      span("tools", "not running"),
      hint("After adding a chunkserver, run", "leasefs rebalance"),
    );
  }
  return card(
    "Rebalancing",
    span("tools", badge(REBALANCE_TONES[state] ?? "", state.toLowerCase())),
    div(
      "tile",
      div("value", `${bytes(movedBytes)} moved`),
      div("muted", count(movedReplicas, "replica")),
      div(
        "muted detail",
        meter("Rebalancing progress", movedBytes, movedBytes + remainingBytes),
        `about ${bytes(remainingBytes)} left`,
      ),
    ),
  );
}

/** @param {Lock[]} locks */
export function locksCard(locks) {
  const rows = locks
    .slice(0, MAX_ROWS)
    .map((lock) => [
      h("strong", null, printable(lock.name)),
      printable(lock.owner),
      printable(lock.value),
      String(lock.token),
      number(lock.waiters),
      div(
        "detail",
        meter("Time left", lock.remainingNanos, lock.ttlNanos),
        duration(lock.remainingNanos / 1e6),
      ),
    ]);
  return card(
    "Locks and elections",
    null,
    rows.length
      ? table(["Name", "Holder", "Value", "Token", "Waiting", "Expires in"], rows)
      : hint("No lock is held. Try", "leasefs lock run backup -- sleep 30"),
    locks.length > MAX_ROWS && hint("For the rest, run", "leasefs lock ls"),
  );
}

export function cacheCard() {
  const holders = state.cacheHolders;
  const rows = holders
    .slice(0, MAX_ROWS)
    .map((holder) => [
      printable(holder.name || holder.client),
      holder.delegates ? "delegations" : "shared",
      holder.inherited ? "unknown" : number(holder.leases),
      number(holder.revoked),
    ]);
  return card(
    "Cache leases",
    div("tools", h("button", { onClick: loadCacheHolders }, "Refresh")),
    alert(state.cacheError) ||
      (rows.length
        ? table(["Client", "Kind", "Leases", "Being revoked"], rows)
        : div("note", "No client is caching metadata.")),
    holders.length > MAX_ROWS && div("note", `The ${MAX_ROWS} clients with the most leases.`),
  );
}
