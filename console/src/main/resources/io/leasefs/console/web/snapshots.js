/** Lists, creates, restores, deletes and compares snapshots. */
/** @import { Difference, Snapshot } from "./types.js" */
import { h } from "./preact.js";
import { ask, confirm } from "./dialog.js";
import { bytes, child, count, date, duration, printable } from "./format.js";
import { breadcrumbs, messages, nameCell, pager, refreshButton, relink } from "./listing.js";
import { change, link, mayChange, route, state } from "./store.js";
import { alert, badge, button, card, div, span, table } from "./widgets.js";

const TONES = { CREATED: "good", DELETED: "bad", MODIFIED: "warn" };

/** @type {(directory: string, name: string) => string} */
const snapshotPath = (directory, name) => child(directory, `.snapshot/${name}`);

/** @param {string} path */
export const isInSnapshot = (path) => path.split("/").includes(".snapshot");

/** The present time in UTC, in a form that is a valid name everywhere. */
const defaultName = () => new Date().toISOString().slice(0, 19).replaceAll(":", "");

/** @type {(path: string, name?: string) => Promise<unknown>} */
export const takeSnapshot = (path, name = defaultName()) =>
  change({ action: "create-snapshot", path, name }, `Created ${snapshotPath(path, name)}.`);

/** @param {string} path */
async function create(path) {
  const name = await ask({
    title: "Take snapshot",
    text: `A read-only copy of ${path} as it is now.`,
    input: "Name",
    value: defaultName(),
    action: "Create",
  });
  if (name) await takeSnapshot(path, name);
}

/** @param {Snapshot} snapshot */
async function restore({ directory: path, name }) {
  const text = `Replace everything in ${path} with the snapshot ${name}? The present content goes to the trash.`;
  if (await confirm({ title: "Restore", text, action: "Restore" })) {
    await change({ action: "restore-snapshot", path, name }, `Restored ${path} to ${name}.`);
  }
}

/** @param {Snapshot} snapshot */
async function remove({ directory: path, name }) {
  const text = `Delete the snapshot ${name} of ${path}? This cannot be undone.`;
  if (await confirm({ title: "Delete", text, action: "Delete permanently" })) {
    await change({ action: "delete-snapshot", path, name }, `Deleted the snapshot ${name}.`);
  }
}

/** @param {Snapshot} snapshot */
function snapshotCells(snapshot) {
  const { directory, name, lockedMillis } = snapshot;
  /** @param {string} verb */
  const labelled = (verb) => ({
    "aria-label": `${verb} ${printable(name)}`,
    disabled: state.acting,
  });
  return [
    nameCell(name, link({ files: snapshotPath(directory, name) })),
    nameCell(directory, link({ snapshots: directory })),
    span("muted", date(snapshot.createdMillis)),
    `${count(snapshot.files, "file")}, ${bytes(snapshot.lengthBytes)}`,
    bytes(snapshot.storedBytes),
    div(
      "tools",
      h(
        "a",
        {
          class: "button",
          href: link({ diff: directory, from: name }),
          "aria-label": `Changes since ${printable(name)}`,
        },
        "Changes",
      ),
      mayChange() && [
        button("Restore", () => restore(snapshot), labelled("Restore")),
        lockedMillis === 0 && button("Delete", () => remove(snapshot), labelled("Delete")),
      ],
      lockedMillis > 0 && badge("info", `locked for ${duration(lockedMillis, 0)}`),
    ),
  ];
}

export function snapshotsCard() {
  const path = route().snapshots;
  const page = state.page.snapshots;
  const headings = [
    "Name",
    "Directory",
    "Created",
    "Content",
    "Space held",
    span("unseen", "Actions"),
  ];
  return card(
    "Snapshots",
    [
      breadcrumbs(path),
      div(
        "tools",
        refreshButton(),
        mayChange() && button("Take snapshot", () => create(path), { class: "start" }),
      ),
    ],
    messages(),
    page?.problems.map((cause) => alert(`Warning: ${printable(cause)}`)),
    page && [
      page.entries.length
        ? table(headings, page.entries.map(snapshotCells))
        : div("empty", "There are no snapshots in or below this directory."),
      div(
        "actions",
        "A snapshot holds space only for chunks that its files have since dropped, with all their replicas.",
        pager(page.next),
      ),
    ],
  );
}

/** @type {(label: string, parameter: string, names: string[]) => import("./preact.js").ComponentChild} */
function choice(label, parameter, names) {
  /** @param {{ currentTarget: HTMLSelectElement }} event */
  const onChange = ({ currentTarget }) =>
    (location.hash = relink({ [parameter]: currentTarget.value }));
  const options = names.map((name) =>
    h(
      "option",
      { value: name, selected: name === (route()[parameter] ?? "") },
      printable(name) || "(now)",
    ),
  );
  return h("label", null, label, h("select", { onChange }, options));
}

/** A deleted entry links to its old version, and any other to its new one. @param {Difference} difference */
function differenceCells({ kind, path, directory }) {
  const { diff, from, to } = route();
  const side = kind === "DELETED" ? from : to;
  const root = side ? snapshotPath(diff, side) : diff;
  return [
    nameCell(
      (path || ".") + (directory ? "/" : ""),
      link({ files: path ? child(root, path) : root }),
    ),
    badge(TONES[kind], kind.toLowerCase()),
  ];
}

export function diffCard() {
  const path = route().diff;
  const { names, differences } = state.page.diff ?? {};
  return card(
    "Changes",
    [
      breadcrumbs(path),
      names &&
        div(
          "tools",
          choice("From", "from", names),
          choice("To", "to", [...names, ""]),
          refreshButton(),
        ),
    ],
    messages(),
    differences && [
      differences.entries.length
        ? table(["Path", "Change"], differences.entries.map(differenceCells))
        : div("empty", "Nothing has changed."),
      differences.partial &&
        div("note", "For the rest, run ", h("code", null, "leasefs snapshot diff")),
      div(
        "actions",
        h("a", { href: link({ snapshots: path }) }, "All snapshots"),
        pager(differences.next),
      ),
    ],
  );
}
