/** The page of clients: their load, their leases, and the list of `leasefs client ls`. */
/** @import { Client, Paged } from "./types.js" */
import { h } from "./preact.js";
import { activityCards, clientLink, NOT_VERIFIED, program, textCell } from "./activity.js";
import { duration, number } from "./format.js";
import { filterInput, messages, pager, refreshButton, relink } from "./listing.js";
import { route, state } from "./store.js";
import { clientTimelineCard } from "./timeline.js";
import { badge, card, div, table } from "./widgets.js";

const KNOWN = ["Client", "State", "Identity", "Address", "Open files", "Locks", "Delegations"];
const REPORTED = ["Host*", "PID*", "User*", "Release*", "Age*", "Program*"];
/** @type {Record<string, string>} */
const STATE_TONES = { ACTIVE: "good", SILENT: "warn", CLOSED: "muted" };

/** @param {Client} client */
export const stateBadge = ({ state }) => badge(STATE_TONES[state] ?? "bad", state.toLowerCase());

/** Empty for a client that has not described itself. @param {Client} client */
export const age = ({ description: said }) => said.release && duration(said.ageMillis, 0);

/** @param {Client} client */
function cells(client) {
  const { host, pid, user, release } = client.description;
  return [
    clientLink(client.client),
    stateBadge(client),
    ...[client.identity, client.address].map(textCell),
    ...[client.openFiles, client.locks, client.delegations].map(number),
    ...[host, String(pid || ""), user, release, age(client), program(client)].map(textCell),
  ];
}

/** @param {Paged<Client>} page */
const list = ({ entries, next, partial }) => [
  entries.length
    ? div("crowded", table([...KNOWN, ...REPORTED], entries.map(cells)))
    : !partial && div("empty", route().filter ? "No client matches." : "No client is connected."),
  partial && div("note", "The search stopped here. It continues on the next page."),
  div("actions", `${NOT_VERIFIED} The identity is proved by its certificate.`, pager(next)),
];

function listCard() {
  const page = state.page.clients;
  const all = Boolean(route().all);
  const onChange = () => location.replace(relink({ all: all ? undefined : "1" }));
  const recent = h("input", { type: "checkbox", checked: all, onChange });
  return card(
    state.session?.admin ? "All clients" : "Your clients",
    div(
      "tools",
      h("label", null, recent, "Include recent clients that hold nothing"),
      filterInput("Filter clients"),
      refreshButton(),
    ),
    messages(),
    page && list(page),
  );
}

export const clientsPage = () => [activityCards(), clientTimelineCard(), listCard()];
