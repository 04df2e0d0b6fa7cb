/** The card for mirrored directories. */
/** @import { Mirror } from "./types.js" */
import { bytes, duration, printable } from "./format.js";
import { nameCell } from "./listing.js";
import { link } from "./store.js";
import { badge, card, div, meter, table } from "./widgets.js";

/** A running mirror reports every second. */
const SILENT_NANOS = 10e9;

/** @param {Mirror} mirror */
function role({ state, writable }) {
  const name = state.role.toLowerCase();
  if (state.role === "STANDBY") return badge("info", name);
  return writable ? badge("good", name) : badge("bad", `${name}, read-only`);
}

/** @param {Mirror} mirror */
function activity({ state, report, silentNanos }) {
  if (state.restored) return "Stopped by a restore from a backup";
  if (!report || silentNanos > SILENT_NANOS) return `No report for ${duration(silentNanos / 1e6)}`;
  if (report.error) return printable(report.error);
  return report.bytesLeft > 0 ? `${bytes(report.bytesLeft)} left` : "Running";
}

/** @param {Mirror} mirror */
function cells(mirror) {
  const { directory, peer, lastRound, leaseNanos } = mirror.state;
  const left = mirror.remainingNanos;
  return [
    nameCell(directory, link({ files: directory })),
    role(mirror),
    printable(`${peer.directory} in cluster ${peer.clusterId.slice(0, 8)}`),
    lastRound ? duration(mirror.lagMillis) : "first copy",
    leaseNanos > 0
      ? div("detail", meter("Time left", left, leaseNanos), duration(left / 1e6))
      : "off",
    activity(mirror),
  ];
}

/** @param {Mirror[]} mirrors */
export function mirrorsCard(mirrors) {
  const headings = ["Directory", "Role", "Other side", "Lag", "Site lease", "Activity"];
  return mirrors.length > 0 && card("Mirrors", null, table(headings, mirrors.map(cells)));
}
