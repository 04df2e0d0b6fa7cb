/** The load by client, user, directory and access key, as `leasefs top` shows it. */
/** @import { ComponentChild } from "./preact.js" */
/** @import { Activity, Client, Load } from "./types.js" */
import { h } from "./preact.js";
import { bytes, count, latency, number, printable, rate } from "./format.js";
import { nameCell, relink } from "./listing.js";
import { link, route, state } from "./store.js";
import { alert, button, card, div, span, table } from "./widgets.js";

const LOAD_HEADINGS = ["Operations/s*", "Read/s*", "Written/s*", "Latency*"];
const ORDERS = { load: "Load", operations: "Operations", bytes: "Bytes", latency: "Latency" };

export const NOT_VERIFIED = "* As the client reports it. Nothing verifies this.";

/** @param {string | undefined} text */
export const textCell = (text) => (text ? nameCell(text) : "–");

/** @param {string} client */
export const clientLink = (client) => h("a", { href: link({ client }) }, client);

/** The program and its detail, or else the name of its sessions. @param {Client} client */
export const program = ({ description: said, sessionName }) =>
  said.program ? `${said.program} ${said.detail}`.trim() : sessionName;

/** The name in a certificate, or else the account that a client claims. @type {(identity: string, account?: string) => ComponentChild} */
const userCell = (identity, account) => textCell(identity || (account && `${account}*`));

/** @param {string | undefined} path */
const directoryCell = (path) => (path ? nameCell(path, link({ files: path })) : "–");

/** @param {Load} load */
const loadCells = ({ operations, readBytes, writtenBytes, nanos }) => [
  rate(operations),
  bytes(Math.round(readBytes)),
  bytes(Math.round(writtenBytes)),
  operations ? latency(nanos / operations) : "–",
];

/** @param {Load} load */
export function loadSentence(load) {
  const [operations, read, written] = loadCells(load);
  return `${operations} operations/s, ${read}/s read, ${written}/s written`;
}

function orderButtons() {
  const buttons = Object.entries(ORDERS).map(([sort, label]) =>
    button(label, () => location.replace(relink({ sort })), {
      "aria-pressed": (route().sort ?? "load") === sort,
    }),
  );
  return div("tools", "Sort by", div("segments", buttons));
}

/** @param {Activity} activity */
function busiestClients({ activeClients, unreportedClients, total, clients }) {
  if (!activeClients) return div("note", "No client has been active in the last few seconds.");
  const rows = clients.map(({ client, user, status, requests, reported }) => [
    clientLink(client),
    ...(reported ? loadCells(reported.load) : LOAD_HEADINGS.map(() => "unknown")),
    rate(requests.operations),
    userCell(user, status?.description.user),
    textCell(status?.description.host),
    textCell(status && program(status)),
    directoryCell(reported?.directory),
  ]);
  const headings = ["Requests/s", "User", "Host*", "Program*", "Directory*"];
  return [
    h(
      "p",
      { class: "summary" },
      `${count(activeClients, "active client")}: ${loadSentence(total)}`,
    ),
    div("crowded", table(["Client", ...LOAD_HEADINGS, ...headings], rows)),
    div(
      "note",
      `${NOT_VERIFIED} The master itself counts the requests.`,
      unreportedClients > 0 &&
        ` It has no report from ${count(unreportedClients, "client")} (new or short-lived), so the totals have only their requests.`,
    ),
  ];
}

/** @type {(title: string, headings: string[], rows: ComponentChild[][]) => ComponentChild} */
const loadCard = (title, headings, rows) =>
  rows.length > 0 && card(title, null, table([...headings, ...LOAD_HEADINGS], rows));

/** @param {Activity} activity */
const usersCard = ({ users }) =>
  loadCard(
    "Busiest users",
    ["User", "Clients"],
    users.map(({ user, account, clients, load }) => [
      userCell(user, account),
      number(clients),
      ...loadCells(load),
    ]),
  );

/** @param {Activity} activity */
export const directoriesCard = ({ directories }) =>
  loadCard(
    "Busiest directories",
    ["Directory*"],
    directories.map(({ directory, load }) => [directoryCell(directory), ...loadCells(load)]),
  );

/** @param {Activity} activity */
export const accessKeysCard = ({ accessKeys }) =>
  loadCard(
    "Busiest S3 access keys",
    ["Access key*", "User"],
    accessKeys.map(({ accessKey, user, load }) => [
      accessKey ? nameCell(accessKey) : span("muted", "anonymous"),
      textCell(user),
      ...loadCells(load),
    ]),
  );

export function activityCards() {
  const { activity, activityError } = state;
  return [
    card(
      "Busiest clients",
      orderButtons(),
      alert(printable(activityError)),
      activity && busiestClients(activity),
    ),
    activity?.activeClients
      ? div("halves", usersCard(activity), directoriesCard(activity), accessKeysCard(activity))
      : null,
  ];
}
