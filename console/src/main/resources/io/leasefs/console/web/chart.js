/** Draws leases, renewals, expiry times and gaps on a time axis. */
/** @import { ComponentChild } from "./preact.js" */
/** @import { Bar, ClientLane, Gap, Lane, Overview, Writer } from "./types.js" */
import { h } from "./preact.js";
import { baseName, duration, printable, time } from "./format.js";
import { link } from "./store.js";
import { color, div, serverName, span } from "./widgets.js";

const MAX_TICKS = 250;
const CLIENT_KINDS = { DELEGATION: "Delegation", LOCK: "Lock", CACHE: "Cache" };

/** Places elements by time. It reaches a little more than one lease duration into the future. */
export class Axis {
  /**
   * @param {number} now
   * @param {number} pastMillis
   * @param {number} ttlMillis
   */
  constructor(now, pastMillis, ttlMillis) {
    this.now = now;
    this.past = pastMillis;
    this.from = now - pastMillis;
    this.to = now + ttlMillis * 1.1 + pastMillis * 0.04;
  }

  /** @param {number} millis */
  percent(millis) {
    return Math.max(0, Math.min(100, (100 * (millis - this.from)) / (this.to - this.from)));
  }

  /** @type {(className: string, from: number, to: number, label?: ComponentChild, title?: string) => ComponentChild} */
  range(className, from, to, label, title) {
    if (to < this.from || to < from) return null;
    const left = this.percent(from);
    const style = { left: `${left}%`, width: `${this.percent(to) - left}%` };
    return h("div", { class: className, style, title }, label && span("", label));
  }

  /** @type {(className: string, at: number, label?: string) => ComponentChild} */
  point(className, at, label) {
    return this.range(className, at, at, label, time(at));
  }
}

/** @type {(className: string, label: ComponentChild, ...marks: ComponentChild[]) => ComponentChild} */
const row = (className, label, ...marks) =>
  div(`row ${className}`, div("row-label", label), div("track", ...marks));

/** @type {(axis: Axis, bar: Bar, label: string) => ComponentChild} */
function held(axis, bar, label) {
  const end = bar.to ? `${bar.how.toLowerCase().replace("_", " ")} ${time(bar.to)}` : "still held";
  const start = bar.from ? `granted ${time(bar.from)}, ` : "";
  const title = `${bar.holder}: chunk ${bar.chunk}, version ${bar.version}, ${start}${end}`;
  return axis.range(
    `lease ${color(bar.holder)}`,
    bar.from,
    bar.lost ?? bar.to ?? axis.now,
    label,
    title,
  );
}

/**
 * The part of a lease that is granted but not used: in the future, or after its holder failed.
 * @type {(axis: Axis, bar: Bar) => ComponentChild}
 */
function remainder(axis, { expiry, lost, to }) {
  if (!expiry) return lost && axis.range("remainder", lost, to ?? axis.now);
  return [
    axis.range("remainder", lost ?? axis.now, expiry.holder),
    axis.point("expiry holder", expiry.holder, "holder's expiry"),
    axis.point("expiry master", expiry.master, "master's expiry"),
  ];
}

/** @type {(axis: Axis, bar: Bar) => ComponentChild} */
function revocation(axis, { revoked }) {
  if (!revoked) return null;
  const { millis, operation, path } = revoked;
  return axis.range("revoked", millis, millis, `revoked for a ${operation}`, printable(path));
}

/** @type {(axis: Axis, server: string, bars: Bar[], renewals: number[]) => ComponentChild} */
function serverRow(axis, server, bars, renewals) {
  const ticks = renewals.filter((at) =>
    bars.some((bar) => at >= bar.from && at <= (bar.lost ?? bar.to ?? axis.now)),
  );
  return row(
    color(server),
    serverName(server),
    bars.map((bar) => held(axis, bar, `${bar.chunk} v${bar.version}`)),
    bars.map((bar) => remainder(axis, bar)),
    bars.map((bar) => revocation(axis, bar)),
    ticks.length <= MAX_TICKS && ticks.map((at) => axis.point("renewal", at)),
  );
}

/** @type {(axis: Axis, writer: Writer) => ComponentChild} */
function writerRow(axis, { first, last, pauses }) {
  const starts = [first, ...pauses.map((pause) => pause.to)];
  return row(
    "writer",
    "Writer",
    starts.map((from, i) => axis.range("acknowledged", from, pauses[i]?.from ?? last)),
    pauses.map(({ from, to }) => {
      const text = `waited ${duration(to - from, 2)}`;
      return axis.range("pause", from, to, text, text);
    }),
  );
}

/** @type {(axis: Axis, gap: Gap) => ComponentChild} */
function gapMark(axis, { from, to }) {
  const text = `gap ${duration((to ?? axis.now) - from, to ? 2 : 1)}`;
  return axis.range("gap", from, to ?? axis.now, text, text);
}

/** @param {Axis} axis */
function grid(axis) {
  const ages = [1, 2, 3].map((i) => (i * axis.past) / 3);
  return [
    ages.map((age) => axis.point("gridline", axis.now - age, `−${duration(age, 0)}`)),
    axis.range("future", axis.now, axis.to),
    axis.point("gridline now", axis.now, time(axis.now)),
  ];
}

/**
 * One file in detail, with a row for each server that held its lease.
 * @type {(axis: Axis, lane: Lane, overview: Overview) => ComponentChild}
 */
export function detailChart(axis, lane, { renewals, writer }) {
  const bars = lane.bars.filter((bar) => (bar.to ?? axis.now) >= axis.from);
  const rows = [...new Set(bars.map((bar) => bar.holder))].map((server) => {
    const own = bars.filter((bar) => bar.holder === server);
    return serverRow(axis, server, own, renewals[server] ?? []);
  });
  const gaps = lane.gaps.map((gap) => gapMark(axis, gap));
  return div(
    "chart",
    div("backdrop", grid(axis), gaps),
    rows,
    writer?.path === lane.path && writerRow(axis, writer),
  );
}

/**
 * One file in a single row.
 * @type {(axis: Axis, lane: Lane) => ComponentChild}
 */
export function compactRow(axis, { path, bars, gaps }) {
  const name = printable(baseName(path));
  return row(
    "compact",
    h("a", { href: link({ leases: path }), title: printable(path) }, name),
    bars.map((bar) => held(axis, bar, bar.holder)),
    bars.map((bar) => revocation(axis, bar)),
    gaps.map((gap) => gapMark(axis, gap)),
  );
}

/**
 * A delegated directory, a lock or a client's cache, in a single row.
 * @type {(axis: Axis, lane: ClientLane) => ComponentChild}
 */
function clientRow(axis, { kind, name, bars }) {
  const what = printable(name);
  const marks = bars.map(({ holder, client, from, recalled, to, expired }) => {
    const end = to ? `${expired ? "expired" : "ended"} ${time(to)}` : "still held";
    const label = kind === "CACHE" ? what : `${what}: ${printable(holder)}`;
    const title = `${label}, granted ${time(from)}, ${end}`;
    const text = client ? h("a", { href: link({ client }) }, label || client) : label;
    return [
      axis.range(`lease ${color(holder)}`, from, to ?? axis.now, text, title),
      recalled &&
        axis.range("recalled", recalled, to ?? axis.now, "", `recalled ${time(recalled)}`),
      expired && to && axis.range("expired", to, to, "", `expired ${time(to)}`),
    ];
  });
  return row("compact", h("span", { title: what }, CLIENT_KINDS[kind]), marks);
}

/**
 * What clients hold. It has its own grid, because there may be no chunk lease above it.
 * @type {(axis: Axis, lanes: ClientLane[]) => ComponentChild}
 */
export function clientChart(axis, lanes) {
  const rows = lanes.map((lane) => clientRow(axis, lane));
  return div("chart clients", div("backdrop", grid(axis)), rows);
}
