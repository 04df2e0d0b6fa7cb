/** @import { ComponentChild } from "./preact.js" */
/** @import { Master } from "./types.js" */
import { h } from "./preact.js";

/** @type {(className: string, ...children: ComponentChild[]) => ComponentChild} */
export const div = (className, ...children) => h("div", { class: className }, ...children);

/** @type {(className: string, ...children: ComponentChild[]) => ComponentChild} */
export const span = (className, ...children) => h("span", { class: className }, ...children);

/** @type {(title: string, tools: ComponentChild, ...body: ComponentChild[]) => ComponentChild} */
export const card = (title, tools, ...body) =>
  h(
    "section",
    { class: "card", "aria-label": title },
    div("card-head", h("h2", null, title), tools),
    ...body,
  );

/** @type {(tone: string, text: string) => ComponentChild} */
export const badge = (tone, text) => span(`badge ${tone}`, text);

/** @type {(label: string, onClick: () => unknown, properties?: Record<string, unknown>) => ComponentChild} */
export const button = (label, onClick, properties) =>
  h("button", { onClick, ...properties }, label);

/** @param {ComponentChild} message */
export const alert = (message) => message && h("p", { class: "alert", role: "alert" }, message);

/** @type {(label: string, value: number, max: number) => ComponentChild} */
export const meter = (label, value, max) =>
  h("progress", { "aria-label": label, value, max: max || 1 });

/** @type {(headings: ComponentChild[], rows: ComponentChild[][]) => ComponentChild} */
export function table(headings, rows) {
  /** @type {(tag: string, cells: ComponentChild[]) => ComponentChild} */
  const row = (tag, cells) => h("tr", null, ...cells.map((cell) => h(tag, null, cell)));
  const head = h("thead", null, row("th", headings));
  const body = h("tbody", null, ...rows.map((cells) => row("td", cells)));
  return h("div", { class: "scroll", tabIndex: 0 }, h("table", null, head, body));
}

/**
 * The class that gives a server its color. Names that count up, such as cs1 and cs2, differ.
 * @param {string} server
 */
export const color = (server) =>
  `color-${[...server].reduce((sum, c) => sum + c.charCodeAt(0), 1) % 6}`;

/** @param {string} server */
export const serverName = (server) => span(`server ${color(server)}`, server);

/** A master's name, with a link to the current view in its console. @param {Master} master */
export function consoleLink({ id, address, adminAddress }) {
  if (!address || !adminAddress) return id;
  const wildcard = /^[[\]0.:]+(?=:\d+$)/;
  const host = adminAddress.replace(wildcard, address.replace(/:\d+$/, ""));
  return h("a", { href: `${location.protocol}//${host}/${location.hash}` }, id);
}
