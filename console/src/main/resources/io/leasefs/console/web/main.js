/** Lays out the page and keeps it up to date. */
/** @import { Overview } from "./types.js" */
import { h, render } from "./preact.js";
import { cacheCard, locksCard, mastersCard, rebalanceCard } from "./coordination.js";
import { filesCard } from "./files.js";
import { printable } from "./format.js";
import { eventsCard, serversCard, tiles } from "./panels.js";
import {
  authenticate,
  changes,
  link,
  loadCacheHolders,
  refresh,
  route,
  state,
  update,
} from "./store.js";
import { timelineCard } from "./timeline.js";
import { alert, card, div, span } from "./widgets.js";

const POLL_MILLIS = 500;
const FRAME_MILLIS = 100;

const isLive = () => !state.paused && !state.loginNeeded && !document.hidden;

function header() {
  const status = state.overview?.status;
  const user = state.overview?.user;
  const logOut = () => authenticate("logout").then(refresh);
  const browsing = Boolean(route().files);
  return h(
    "header",
    null,
    h("h1", null, h("img", { src: "icon.svg", alt: "" }), "LeaseFS"),
    h(
      "nav",
      { "aria-label": "Pages" },
      h("a", { href: "#", "aria-current": !browsing }, "Overview"),
      h("a", { href: link({ files: "/" }), "aria-current": browsing }, "Files"),
      h("a", { href: "metrics" }, "Metrics"),
    ),
    status && span("tools", `cluster ${status.clusterId.slice(0, 8)} · version ${status.version}`),
    user && h("button", { onClick: logOut }, `Log out ${user}`),
  );
}

/** @param {Overview} overview */
function overviewPage(overview) {
  // The chart moves on between answers, but never far beyond what the master has reported.
  const ahead = isLive() ? Math.min(performance.now() - state.receivedAt, 2 * POLL_MILLIS) : 0;
  return [
    tiles(overview),
    timelineCard(overview, overview.now + ahead),
    div(
      "columns",
      serversCard(overview.nodes),
      eventsCard(overview.events),
      mastersCard(state.masters),
      rebalanceCard(overview.rebalance),
      locksCard(overview.locks),
      cacheCard(),
    ),
  ];
}

function loginPage() {
  const command = h("code", null, "leasefs console");
  const help = h("p", null, "Run ", command, " as an admin and open the link that it prints.");
  return h("main", null, card("Log in", null, alert(state.loginError), help));
}

/** Uses the code of a login link, and keeps it out of the browser's history. */
async function followLoginLink() {
  const { login } = route();
  if (!login) return;
  history.replaceState(null, "", location.pathname);
  await authenticate("login", login);
}

function draw() {
  const { overview, overviewError } = state;
  const path = route().files;
  const problem =
    overviewError && alert(`This page is out of date: ${printable(overviewError)}. Retrying.`);
  const page = path ? filesCard(path) : overview && overviewPage(overview);
  const main = h(
    "main",
    { class: overviewError && "outdated" },
    problem,
    page ?? mastersCard(state.masters),
  );
  const content = state.loginNeeded ? loginPage() : main;
  render([header(), content], /** @type {HTMLElement} */ (document.getElementById("app")));
}

async function poll() {
  if (isLive()) await refresh();
  setTimeout(poll, POLL_MILLIS);
}

changes.addEventListener("change", draw);
addEventListener("hashchange", async () => {
  if (route().login) await followLoginLink().then(loadCacheHolders);
  update({ files: undefined, filesError: "", paused: false });
  refresh();
});
if (!matchMedia("(prefers-reduced-motion)").matches) {
  setInterval(() => isLive() && !route().files && draw(), FRAME_MILLIS);
}
draw();
followLoginLink().then(() => {
  poll();
  loadCacheHolders();
});
