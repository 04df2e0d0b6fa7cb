/** The lease timeline card: a summary sentence, the chart and the failover buttons. */
/** @import { ComponentChild } from "./preact.js" */
/** @import { Bar, Lane, Overview, Server, Writer } from "./types.js" */
import { h } from "./preact.js";
import { Axis, clientChart, compactRow, detailChart } from "./chart.js";
import { count, duration, printable } from "./format.js";
import { takeSnapshot } from "./snapshots.js";
import { act, link, mayChange, refresh, route, state, update } from "./store.js";
import { alert, card, div, span } from "./widgets.js";

const WINDOWS = { "30 s": 30, "3 min": 180, "1 h": 3600 };
const LEGEND = {
  lease: "Lease held",
  renewal: "Renewal",
  remainder: "Time left on the lease",
  gap: "No primary",
};
const CLIENT_LEGEND = { lease: "Held by a client", recalled: "Being recalled", expired: "Expired" };

/** @param {Record<string, string>} marks */
function legend(marks) {
  const keys = Object.entries(marks).map(([name, text]) =>
    span("key", span(`swatch-${name}`), text),
  );
  return div("legend", keys);
}

/**
 * Shows a gap as soon as the holder is unresponsive, before the master has begun the failover.
 * @type {(lane: Lane, servers: Server[], now: number) => Lane}
 */
function withSuspectedFailure(lane, servers, now) {
  const last = lane.bars.at(-1);
  const holder = servers.find((server) => server.server === last?.holder);
  if (!last || last.to || last.lost || holder?.state !== "SILENT") return lane;
  const lost = Math.max(last.from, now - holder.silentNanos / 1e6);
  const gap = { from: lost, before: last.holder, sameChunk: true, failure: true };
  return { ...lane, bars: lane.bars.with(-1, { ...last, lost }), gaps: [...lane.gaps, gap] };
}

/** @type {(bar: Bar, next: Bar | undefined) => string} */
function revocationSummary({ holder, to, revoked }, next) {
  if (!to) return `A ${revoked?.operation} is revoking the lease of ${holder}.`;
  const cause = `A ${revoked?.operation} revoked the lease of ${holder}.`;
  return next
    ? `${cause} ${next.holder} got the next one after ${duration(next.from - (revoked?.millis ?? to), 2)}.`
    : `${cause} The next write gets a new one.`;
}

/** @type {(lane: Lane, axis: Axis) => string} */
function summary(lane, axis) {
  const bar = lane.bars.at(-1);
  const gap = lane.gaps.at(-1);
  const revoked = lane.bars.findLast((one) => one.revoked);
  const end = revoked?.to ?? axis.now;
  if (
    revoked &&
    end >= axis.from &&
    !(gap && (gap.failure || gap.from > end) && (gap.to ?? axis.now) >= end)
  ) {
    return revocationSummary(revoked, lane.bars[lane.bars.indexOf(revoked) + 1]);
  }
  if (gap && (gap.to ?? axis.now) >= axis.from) {
    const cause = `${gap.before} ${gap.failure ? "stopped responding" : "gave up its lease"}.`;
    if (gap.to) {
      const how = gap.sameChunk ? "took over the same chunk" : "continued in a new chunk";
      return `${cause} ${gap.after} ${how} after ${duration(gap.to - gap.from, 2)}.`;
    }
    const left = (bar?.expiry?.master ?? 0) - axis.now;
    return left > 0
      ? `${cause} The master can reassign its lease in ${duration(left)}.`
      : `${cause} Waiting for a new primary.`;
  }
  return bar && !bar.to
    ? `${bar.holder} is the primary. Each heartbeat renews its lease.`
    : "No server holds a lease on this file. The next write gets one.";
}

function viewControls() {
  /** @type {(label: string, pressed: boolean, change: Partial<typeof state>) => ComponentChild} */
  const toggle = (label, pressed, change) => {
    const onClick = () => {
      update(change);
      refresh();
    };
    return h("button", { "aria-pressed": pressed, onClick }, label);
  };
  const windows = Object.entries(WINDOWS).map(([label, seconds]) =>
    toggle(label, state.seconds === seconds, { seconds }),
  );
  return div(
    "tools",
    div("segments", windows),
    div("segments", toggle("Pause", state.paused, { paused: !state.paused })),
  );
}

/** @param {Writer} writer */
function writerStatus({ state, records, failure }) {
  if (state === "FAILED") return `The writer failed: ${failure}`;
  return `${count(records, "record")} ${state === "VERIFIED" ? "read back, each exactly once" : "acknowledged"}`;
}

/** @param {Writer | undefined} writer */
function failoverControls(writer) {
  const writing = writer?.state === "WRITING";
  const ready = writing && writer.records > 0;
  /** @type {(name: Parameters<typeof act>[0], label: string, enabled: boolean) => ComponentChild} */
  const button = (name, label, enabled) =>
    h(
      "button",
      { class: name, disabled: !enabled || state.acting, onClick: () => act(name) },
      label,
    );
  const snapshot = () => writer && takeSnapshot(writer.path.replace(/\/[^/]+$/, ""));
  const mode = h("input", {
    type: "checkbox",
    checked: state.newChunk,
    disabled: writing,
    onChange: () => update({ newChunk: !state.newChunk }),
  });
  return div(
    "actions",
    writing
      ? button("stop", "Stop and verify", true)
      : button("start", "Start sample writer", true),
    button("kill", "Kill primary", ready),
    button("freeze", "Freeze primary", ready),
    mayChange() &&
      h("button", { disabled: !ready || state.acting, onClick: snapshot }, "Take snapshot"),
    h("label", null, mode, "Fail over to a new chunk, without waiting for the lease"),
    span("tools", writer && writerStatus(writer)),
  );
}

/** @param {Overview} overview */
function emptyChart({ allowFaults }) {
  const next = allowFaults
    ? "Start the sample writer, then kill its primary and watch the lease move."
    : "A lease appears here when a file is written. Servers started with --allow-faults add buttons to try a failover.";
  return div("empty", h("strong", null, "No chunk leases in this period"), next);
}

/** @type {(overview: Overview, now: number) => ComponentChild} */
export function timelineCard(overview, now) {
  const axis = new Axis(now, state.seconds * 1000, overview.ttlMillis);
  const lanes = overview.lanes.map((lane) =>
    withSuspectedFailure(lane, overview.holders, overview.now),
  );
  const selected = route().leases;
  if (selected && lanes[0]?.path !== selected)
    lanes.unshift({ path: selected, bars: [], gaps: [] });
  const [lane, ...others] = lanes;
  const path =
    lane && h("a", { class: "path", href: link({ files: lane.path }) }, printable(lane.path));
  const { clientLanes } = overview;
  return card(
    "Lease timeline",
    [path, viewControls()],
    lane
      ? [
          h("p", { class: "summary" }, summary(lane, axis)),
          detailChart(axis, lane, overview),
          others.map((other) => compactRow(axis, other)),
          legend(LEGEND),
        ]
      : emptyChart(overview),
    clientLanes.length > 0 && [clientChart(axis, clientLanes), legend(CLIENT_LEGEND)],
    alert(state.actionError),
    overview.allowFaults && failoverControls(overview.writer),
  );
}

/**
 * The part of the timeline that shows what clients hold. Only administrators have it, because it is
 * made from the cluster's events.
 * @param {string} [client] limits it to one client
 */
export function clientTimelineCard(client) {
  const { overview } = state;
  if (!overview) return null;
  // Just after a link was followed, the overview is still that of the previous view.
  const lanes = overview.clientLanes.filter(
    ({ bars }) => !client || bars.every((bar) => bar.client === client),
  );
  const axis = new Axis(overview.now, state.seconds * 1000, overview.ttlMillis);
  return card(
    "Lease timeline",
    viewControls(),
    lanes.length
      ? [clientChart(axis, lanes), legend(CLIENT_LEGEND)]
      : div("note", "The leader recorded no delegation, lock or cache session in this period."),
  );
}
