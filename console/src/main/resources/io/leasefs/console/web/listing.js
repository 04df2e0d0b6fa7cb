/** The controls that lists of files share: the name filter, pages and messages. */
/** @import { ComponentChild } from "./preact.js" */
import { h } from "./preact.js";
import { printable } from "./format.js";
import { link, loadPage, route, state, update } from "./store.js";
import { alert, button, div } from "./widgets.js";

const FILTER_DELAY_MILLIS = 250;
const MAX_REMEMBERED_PAGES = 2000;

/** The address of the page before each one that was reached by "Next page". @type {Map<string, string>} */
const previousPages = new Map();
/** @type {ReturnType<typeof setTimeout> | undefined} */
let filterTimer;
let typedAddress = "";

/** Whether the filter set the present address. Its input must then stay as it is. */
export function isTyping() {
  const typed = location.hash === typedAddress;
  typedAddress = "";
  return typed && location.hash !== "";
}

/** A link to the current view with other parameters. @param {Record<string, string | undefined>} parameters */
export const relink = (parameters) => link({ ...route(), cursor: undefined, ...parameters });

/** @param {string} label */
export function filterInput(label) {
  /** @param {{ currentTarget: HTMLInputElement }} event */
  const onInput = ({ currentTarget: { value } }) => {
    update({ nameFilter: value });
    const from = location.hash;
    clearTimeout(filterTimer);
    filterTimer = setTimeout(() => {
      if (location.hash !== from) return;
      typedAddress = relink({ filter: value });
      location.replace(typedAddress);
    }, FILTER_DELAY_MILLIS);
  };
  return h("input", {
    type: "search",
    placeholder: label,
    "aria-label": label,
    value: state.nameFilter,
    onInput,
  });
}

export const refreshButton = () => button("Refresh", loadPage);

/** @param {string | undefined} next */
export function pager(next) {
  const href = relink({ cursor: next });
  const previous = previousPages.get(location.hash);
  const onClick = () => {
    if (previousPages.size >= MAX_REMEMBERED_PAGES) previousPages.clear();
    previousPages.set(href, relink({ cursor: route().cursor }));
  };
  return div(
    "tools",
    route().cursor && h("a", { href: relink({}) }, "First page"),
    previous && h("a", { href: previous }, "Previous page"),
    next && h("a", { href, onClick }, "Next page"),
  );
}

/** The outcome of the last request, or that it is under way. */
export const messages = () => [
  alert(printable(state.pageError)),
  alert(printable(state.actionError)),
  state.notice && h("p", { class: "alert good", role: "status" }, printable(state.notice)),
  !state.pageError && Object.keys(state.page).length === 0 && div("empty", "Loading…"),
];

/**
 * A name that is cut to the width of its column.
 * @type {(text: string, href?: string) => ComponentChild}
 */
export const nameCell = (text, href) =>
  h(href ? "a" : "span", { class: "name", href, title: printable(text) }, printable(text));

/** @type {(path: string, view?: string) => ComponentChild} */
export function breadcrumbs(path, view = "files") {
  const names = path.split("/").filter(Boolean);
  const links = ["root", ...names].map((name, depth) =>
    h("a", { href: link({ [view]: `/${names.slice(0, depth).join("/")}` }) }, printable(name)),
  );
  return h("nav", { class: "path", "aria-label": "Path" }, links);
}
