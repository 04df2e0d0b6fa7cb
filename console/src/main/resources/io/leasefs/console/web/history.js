/** The charts of throughput and capacity. */
/** @import { ComponentChild } from "./preact.js" */
/** @import { History, Point } from "./types.js" */
import { h } from "./preact.js";
import { bytes, count, time } from "./format.js";
import { messages } from "./listing.js";
import { loadPage, state, update } from "./store.js";
import { button, card, div, span } from "./widgets.js";

/** @typedef {[label: string, value: (point: Point) => number | undefined]} Series */

const WINDOWS = { "1 min": 60, "5 min": 300, "1 h": 3600 };
const WIDTH = 1000;
const HEIGHT = 100;
const GRID = [1, 0.75, 0.5, 0.25, 0];

/** @type {Series[]} */
const THROUGHPUT = [
  ["Client writes", (point) => point.rates?.write],
  ["Client reads", (point) => point.rates?.read],
  ["Repair and rebalancing", (point) => point.rates?.copy],
];
/** @type {Series[]} */
const STORED = [
  ["File data", (point) => point.space.lengthBytes],
  ["All replicas", (point) => point.space.replicaBytes],
];
/** @type {Series[]} */
const CAPACITY = [
  ["Free", (point) => point.space.freeBytes],
  ["Total", (point) => point.space.totalBytes],
];

/**
 * An SVG path that is broken where samples are missing.
 * @type {(history: History, value: Series[1], top: number) => string}
 */
function line({ now, stepMillis, points }, value, top) {
  let previous = -Infinity;
  return points
    .map((point) => {
      const y = value(point);
      if (y === undefined) return "";
      const at = `${WIDTH * (1 - (now - point.millis) / (1000 * state.chartSeconds))},${HEIGHT * (1 - y / top)}`;
      const joined = point.millis - previous <= 4 * stepMillis;
      previous = point.millis;
      return joined ? `L${at}` : `M${at}h0`;
    })
    .join("");
}

/** @type {(title: string, history: History, series: Series[], unit: string, note: ComponentChild) => ComponentChild} */
function graph(title, history, series, unit, note) {
  /** @param {number} value */
  const format = (value) => bytes(Math.round(value)) + unit;
  const values = series.map(([, value]) => history.points.flatMap((point) => value(point) ?? []));
  const top = 2 ** Math.ceil(Math.log2(Math.max(4096, ...values.flat())));
  const legend = series.map(([label], i) => {
    const last = values[i].at(-1);
    const peak = unit && last !== undefined && `, peak ${format(Math.max(...values[i]))}`;
    return span(
      `key series-${i}`,
      span("swatch-line"),
      `${label} `,
      h("strong", null, last === undefined ? "–" : format(last)),
      peak,
    );
  });
  const lines = series.map(([, value], i) =>
    h("path", { class: `series-${i}`, d: line(history, value, top) }),
  );
  return card(
    title,
    div("tools legend", legend),
    div(
      "graph",
      div(
        "y-axis",
        GRID.map((part) => span("", format(top * part))),
      ),
      h(
        "svg",
        {
          viewBox: `0 0 ${WIDTH} ${HEIGHT}`,
          preserveAspectRatio: "none",
          role: "img",
          "aria-label": `${title} over time`,
        },
        h("path", {
          class: "grid",
          d: GRID.map((part) => `M0,${HEIGHT * part}H${WIDTH}`).join(""),
        }),
        lines,
      ),
      div(
        "x-axis",
        [1, 0.5, 0].map((age) => span("", time(history.now - age * 1000 * state.chartSeconds))),
      ),
    ),
    div("note", note),
  );
}

function controls() {
  const windows = Object.entries(WINDOWS).map(([label, chartSeconds]) => {
    const choose = () => {
      update({ chartSeconds });
      loadPage();
    };
    return button(label, choose, { "aria-pressed": state.chartSeconds === chartSeconds });
  });
  return div(
    "toolbar",
    div("segments", windows),
    span(
      "muted",
      "Recorded since the console was opened. For a longer history, use the ",
      h("a", { href: "metrics" }, "Prometheus metrics"),
      ".",
    ),
  );
}

export function historyPage() {
  const { history } = state.page;
  const missing = history?.points.at(-1)?.space.unmeasured;
  return [
    controls(),
    messages(),
    history && [
      graph("Throughput", history, THROUGHPUT, "/s", [
        "Measured by the chunkservers. Small files count once for each replica.",
        Boolean(missing) &&
          span("warn", ` ${count(Number(missing), "chunkserver")} did not report.`),
      ]),
      div(
        "halves",
        graph(
          "Stored data",
          history,
          STORED,
          "",
          "Replicas include the trash and snapshots. Open chunks count once they are sealed.",
        ),
        graph(
          "Disk space",
          history,
          CAPACITY,
          "",
          "On live chunkservers, whose disks may hold other data too.",
        ),
      ),
    ],
  ];
}
