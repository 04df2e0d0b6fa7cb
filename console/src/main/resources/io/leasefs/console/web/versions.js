/** Lists the versions of a path in the trash, snapshots and its bucket, and restores them. */
/** @import { RestoreOutcome, Version } from "./types.js" */
import { h } from "./preact.js";
import { get, messageOf, post } from "./api.js";
import { ask, confirm } from "./dialog.js";
import { bytes, count, date, printable } from "./format.js";
import { breadcrumbs, messages, nameCell, pager, refreshButton } from "./listing.js";
import { link, loadPage, mayChange, route, state, update } from "./store.js";
import { button, card, div, span, table } from "./widgets.js";

/** @typedef {{ path: string, id?: string, at?: string, target?: string }} Restore */

/** @param {number} value */
const entries = (value) => count(value, "entry", "entries");

/** @param {RestoreOutcome} outcome */
const problemsText = ({ problems, problemCount }) =>
  problemCount === 0
    ? ""
    : `Not restored exactly (${count(problemCount, "path")}): ` +
      problems.map(({ path, reason }) => `${path}: ${reason}`).join("; ");

/** Returns the messages to show afterwards. @param {Restore} request */
async function confirmAndRestore(request) {
  const target = request.target ?? request.path;
  /** @type {RestoreOutcome} */
  const plan = await get("check-restore", request);
  if (plan.restored + plan.trashed === 0) {
    return { notice: `There is nothing to change in ${target}.`, actionError: problemsText(plan) };
  }
  const place = plan.versioned ? "history" : "trash";
  const trashed = plan.trashed ? `, and moves ${entries(plan.trashed)} to the ${place}` : "";
  const text = `Restore ${target}? This brings back ${entries(plan.restored)}${trashed}. ${problemsText(plan)}`;
  if (!(await confirm({ title: "Restore", text, action: "Restore" }))) return {};
  /** @type {RestoreOutcome} */
  const outcome = await post("restore", request);
  return { notice: `Restored ${target}.`, actionError: problemsText(outcome) };
}

/** Without an id or a time, it undoes the last removal. @param {Restore} request */
export async function restore(request) {
  update({ acting: true, actionError: "", notice: "" });
  const result = await confirmAndRestore(request).catch((error) => ({
    actionError: messageOf(error),
  }));
  await loadPage();
  update({ acting: false, ...result });
}

/** @param {Restore} request */
async function restoreElsewhere(request) {
  const value = `${request.path === "/" ? "/root" : request.path}.old`;
  const target = await ask({ title: "Restore a copy", input: "New path", value, action: "Next" });
  if (target) await restore({ ...request, target });
}

/** @param {string} path */
export const historyLink = (path) =>
  h(
    "a",
    {
      class: "button",
      href: link({ versions: path }),
      "aria-label": `History of ${printable(path)}`,
    },
    "History",
  );

/** @type {(path: string, version: Version) => import("./preact.js").ComponentChild[]} */
function cells(path, version) {
  const { id, source, folder, lengthBytes, modifiedMillis, untilMillis } = version;
  const name =
    source === "SNAPSHOT" ? id : `${source === "TRASH" ? "trash entry" : "old version"} ${id}`;
  /** @param {string} verb */
  const labelled = (verb) => ({
    "aria-label": `${verb} ${printable(name)}`,
    disabled: state.acting,
  });
  return [
    span("muted", date(modifiedMillis, true)),
    untilMillis === undefined ? "now" : date(untilMillis, true),
    folder ? "directory" : bytes(lengthBytes),
    source === "TRASH" || source === "OLD_VERSION"
      ? name
      : nameCell(source === "CURRENT" ? "current" : name, link({ files: version.path })),
    mayChange() &&
      source !== "CURRENT" &&
      div(
        "tools",
        button("Restore", () => restore({ path, id }), labelled("Restore")),
        button(
          "Restore a copy…",
          () => restoreElsewhere({ path, id }),
          labelled("Restore a copy of"),
        ),
      ),
  ];
}

/** @param {string} path */
function timeForm(path) {
  /** @param {SubmitEvent & { currentTarget: HTMLFormElement }} event */
  const onSubmit = (event) => {
    event.preventDefault();
    const at = new Date(String(new FormData(event.currentTarget).get("at"))).toISOString();
    (event.submitter?.getAttribute("name") === "copy" ? restoreElsewhere : restore)({ path, at });
  };
  const input = h("input", { type: "datetime-local", name: "at", step: 1, required: true });
  return h(
    "form",
    { class: "actions", onSubmit },
    h("label", null, "State at ", input),
    div(
      "tools",
      h("button", { disabled: state.acting }, "Restore to that time"),
      h("button", { name: "copy", disabled: state.acting }, "Restore a copy of that time…"),
    ),
  );
}

export function versionsCard() {
  const path = route().versions;
  const page = state.page.versions;
  const headings = ["Modified", "Until", "Size", "Source", span("unseen", "Actions")];
  return card(
    "History",
    [breadcrumbs(path), div("tools", refreshButton())],
    mayChange() && timeForm(path),
    messages(),
    page && [
      page.entries.length
        ? table(
            headings,
            page.entries.map((version) => cells(path, version)),
          )
        : div("empty", "This path does not exist, and is not in the trash or in a snapshot."),
      div(
        "actions",
        "What a restore replaces goes to the trash, or becomes an old version.",
        pager(page.next),
      ),
    ],
  );
}
