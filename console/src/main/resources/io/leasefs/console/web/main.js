/** Lays out the page and keeps it up to date. */
/** @import { Master, Overview } from "./types.js" */
import { h, render } from "./preact.js";
import { clientPage } from "./client.js";
import { clientsPage } from "./clients.js";
import { cacheCard, locksCard, mastersCard, rebalanceCard } from "./coordination.js";
import { dialog } from "./dialog.js";
import { filesPage } from "./files.js";
import { printable } from "./format.js";
import { historyPage } from "./history.js";
import { isTyping } from "./listing.js";
import { mirrorsCard } from "./mirrors.js";
import { eventsCard, healthCard, serversCard, tiles } from "./panels.js";
import { loadPreview } from "./preview.js";
import { problemsCard } from "./problems.js";
import {
  authenticate,
  changes,
  link,
  loadActivity,
  loadCacheHolders,
  loadPage,
  refresh,
  route,
  state,
  update,
  view,
} from "./store.js";
import { diffCard, snapshotsCard } from "./snapshots.js";
import { spacePage } from "./space.js";
import { timelineCard } from "./timeline.js";
import { trashCard } from "./trash.js";
import { uploadsCard } from "./uploads.js";
import { versionsCard } from "./versions.js";
import { alert, card, consoleLink, div, span } from "./widgets.js";

const POLL_MILLIS = 500;
const SLOW_POLL_MILLIS = 2000;
const FRAME_MILLIS = 100;
const TIMELINE_VIEWS = ["overview", "clients", "client"];

const isLive = () => !state.paused && !state.loginNeeded && !document.hidden;

function header() {
  const status = state.overview?.status;
  const { user, admin } = state.session ?? {};
  const logOut = () => authenticate("logout").then(refresh);
  /** @type {(name: string, label: string, href: string) => import("./preact.js").ComponentChild} */
  const tab = (name, label, href) => h("a", { href, "aria-current": view() === name }, label);
  return h(
    "header",
    null,
    h("h1", null, h("img", { src: "icon.svg", alt: "" }), "LeaseFS"),
    state.session &&
      h(
        "nav",
        { "aria-label": "Pages" },
        admin && tab("overview", "Overview", "#"),
        tab("clients", "Clients", link({ clients: "1" })),
        tab("files", "Files", link({ files: "/" })),
        tab("snapshots", "Snapshots", link({ snapshots: "/" })),
        tab("trash", "Trash", link({ trash: "1" })),
        tab("space", "Space", link({ space: "/" })),
        admin && tab("history", "Charts", link({ history: "1" })),
      ),
    span(
      "tools",
      status &&
        `cluster ${status.clusterId.slice(0, 8)} · version ${status.version} · level ${status.featureLevel.number}`,
      status?.canFinalize && " (ready to finalize)",
    ),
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
    healthCard(overview.health),
    mirrorsCard(overview.mirrors),
    div(
      "columns",
      serversCard(overview),
      mastersCard(state.masters),
      eventsCard(overview.events),
      rebalanceCard(overview.rebalance),
      locksCard(overview.locks),
      cacheCard(),
    ),
  ];
}

function loginPage() {
  const command = h("code", null, "leasefs console");
  const help = h("p", { class: "note" }, "Run ", command, " and open the link that it prints.");
  return h("main", null, card("Log in", null, alert(state.loginError), help));
}

/** @param {Master[]} masters */
function outdatedNotice(masters) {
  const others = masters.filter(
    ({ id, state: role }) => id !== state.session?.master && role !== "UNREACHABLE",
  );
  const links = others.flatMap((master, i) => [i ? " or " : " Continue on ", consoleLink(master)]);
  return alert([
    `This page is out of date: ${printable(state.overviewError)}. Retrying.`,
    links,
    others.length > 0 && ".",
  ]);
}

const PAGES = {
  overview: () => (state.overview ? overviewPage(state.overview) : mastersCard(state.masters)),
  files: filesPage,
  trash: trashCard,
  versions: versionsCard,
  space: spacePage,
  problems: problemsCard,
  history: historyPage,
  snapshots: snapshotsCard,
  diff: diffCard,
  clients: clientsPage,
  client: clientPage,
};

function draw() {
  const main = () =>
    h(
      "main",
      { class: state.overviewError && "outdated" },
      state.overviewError && outdatedNotice(state.masters),
      uploadsCard(),
      h("div", { class: "view", key: view() }, state.session && PAGES[view()]()),
    );
  const content = state.loginNeeded ? loginPage() : main();
  render(
    [header(), content, dialog()],
    /** @type {HTMLElement} */ (document.getElementById("app")),
  );
}

/** Listings are not polled, because they can be expensive for the master. */
async function poll() {
  if (isLive()) {
    const recovering = Boolean(state.overviewError);
    await refresh();
    const live = view() === "history" || view() === "client" || state.page.files?.chunks.length;
    if (!state.overviewError && (live || recovering)) await loadPage();
    if (!state.overviewError && view() === "clients") await loadActivity();
  }
  setTimeout(poll, view() === "overview" ? POLL_MILLIS : SLOW_POLL_MILLIS);
}

/** Uses the code of a login link, and keeps it out of the browser's history. */
async function followLoginLink() {
  const { login } = route();
  if (!login) return;
  history.replaceState(null, "", location.pathname);
  await authenticate("login", login);
}

async function navigate() {
  await followLoginLink();
  const typing = isTyping();
  update({ pageError: "", actionError: "", notice: "", paused: false, preview: undefined });
  if (!typing) update({ page: {}, nameFilter: route().filter ?? "" });
  if (!state.session || TIMELINE_VIEWS.includes(view())) await refresh();
  if (!state.session) return;
  if (view() === "clients" && !typing) loadActivity();
  await (view() === "overview" ? loadCacheHolders() : loadPage().then(loadPreview));
}

changes.addEventListener("change", draw);
addEventListener("hashchange", navigate);
if (!matchMedia("(prefers-reduced-motion)").matches) {
  setInterval(() => isLive() && view() === "overview" && draw(), FRAME_MILLIS);
}
navigate().then(poll);
