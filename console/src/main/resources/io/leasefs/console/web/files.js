/** The file browser and the replica map. */
/** @import { ComponentChild } from "./preact.js" */
/** @import { Entry, FilePage, Quota } from "./types.js" */
import { h } from "./preact.js";
import { url } from "./api.js";
import { ask, confirm } from "./dialog.js";
import { baseName, bytes, child, count, date, number, printable } from "./format.js";
import {
  breadcrumbs,
  filterInput,
  messages,
  nameCell,
  pager,
  refreshButton,
  relink,
} from "./listing.js";
import { previewCard } from "./preview.js";
import { isInSnapshot } from "./snapshots.js";
import { change, link, mayChange, mayRead, route, state } from "./store.js";
import { dropTarget, uploadButton } from "./uploads.js";
import { historyLink } from "./versions.js";
import { badge, button, card, div, meter, serverName, span, table } from "./widgets.js";

/** @type {Record<string, string>} */
const ROLE_TONES = { PRIMARY: "info", REPLICA: "good", UNREACHABLE: "warn", CORRUPT: "bad" };

/** @param {string} path */
const isWritable = (path) => mayChange() && !isInSnapshot(path);

function pathInput() {
  /** @param {{ key: string, currentTarget: HTMLInputElement }} event */
  const onKeyDown = ({ key, currentTarget }) => {
    if (key === "Enter") location.hash = link({ files: currentTarget.value || "/" });
  };
  return h("input", {
    class: "tools",
    type: "search",
    placeholder: "Go to path",
    "aria-label": "Go to path",
    onKeyDown,
  });
}

/** @param {Entry} file */
function size(file) {
  if (file.linkTarget) return "link";
  const length = file.folder ? file.totals : file;
  if (!length) return "no access";
  const text = `${length.lengthIncomplete ? "at least " : ""}${bytes(length.lengthBytes)}`;
  return file.openWriters ? `${text}, being written` : text;
}

/** @param {Quota} quota */
const quotaMeters = ({ maxBytes, usedBytes, maxFiles, usedFiles }) => [
  maxBytes >= 0 &&
    div(
      "detail",
      meter("Quota of bytes", usedBytes, maxBytes),
      `${bytes(usedBytes)} of ${bytes(maxBytes)}`,
    ),
  maxFiles >= 0 &&
    div(
      "detail",
      meter("Quota of entries", usedFiles, maxFiles),
      `${number(usedFiles)} of ${count(maxFiles, "entry", "entries")}`,
    ),
];

/** @param {Entry} file */
async function remove({ path, folder }) {
  const what = `${path}${folder ? " and everything in it" : ""}`;
  const kept = "The bucket keeps removed files as old versions.";
  const [text, action, done] = state.page.files?.versioned
    ? [`Remove ${what}? ${kept}`, "Remove", `Removed ${path}. ${kept}`]
    : [`Move ${what} to the trash?`, "Move to trash", `Moved ${path} to the trash.`];
  if (await confirm({ title: "Delete", text, action })) {
    await change({ action: "delete", path }, done);
  }
}

/** @param {string} directory */
async function makeDirectory(directory) {
  const name = await ask({ title: "New directory", input: "Name", action: "Create" });
  if (name)
    await change(
      { action: "mkdir", path: child(directory, name) },
      `Created ${child(directory, name)}.`,
    );
}

/** Suggests a name next to the original, also for a file in a snapshot. @param {string} path */
async function copy(path) {
  const value = `${path.replace(/\/\.snapshot\/[^/]+/, "") || "/root"}-copy`;
  const text = `The copy shares the chunks of ${path} until either is changed.`;
  const target = await ask({ title: "Copy", text, input: "New path", value, action: "Create" });
  if (target) await change({ action: "copy", path, target }, `Copied ${path} to ${target}.`);
}

/** @param {string} path */
const copyButton = (path) => mayChange() && button("Copy", () => copy(path));

/** @param {string} path */
const downloadLink = (path) =>
  mayRead() &&
  h(
    "a",
    {
      class: "button",
      href: url("download", { path }),
      download: "",
      "aria-label": `Download ${printable(baseName(path))}`,
    },
    "Download",
  );

/** @param {Entry} file */
function entryCells(file) {
  const name = baseName(file.path);
  return [
    nameCell(
      file.linkTarget ? `${name} → ${file.linkTarget}` : name + (file.folder ? "/" : ""),
      link({ files: file.path }),
    ),
    size(file),
    span(
      "muted",
      file.folder
        ? file.totals && count(file.totals.files, "file")
        : !file.linkTarget && `${count(file.chunkCount, "chunk")} × ${file.replication}`,
    ),
    file.quota && quotaMeters(file.quota),
    span("muted", `${file.owner}:${file.group}`),
    permissions(file),
    span("muted", date(file.modifiedMillis)),
    div(
      "tools",
      !file.folder && !file.linkTarget && downloadLink(file.path),
      isWritable(file.path) &&
        button("Delete", () => remove(file), {
          "aria-label": `Delete ${printable(name)}`,
          disabled: state.acting,
        }),
    ),
  ];
}

/** @type {(label: string, sort: string, arrow: string) => ComponentChild} */
function sortLink(label, sort, arrow) {
  const current = (route().sort ?? "name") === sort;
  return h(
    "a",
    { href: relink({ sort }), "aria-current": current },
    label,
    current && h("span", { "aria-hidden": true }, ` ${arrow}`),
  );
}

/** @param {FilePage} page */
function directoryBody({ status, entries, quotas, next, partial }) {
  const headings = [
    sortLink("Name", "name", "↑"),
    sortLink("Size", "size", "↓"),
    "Content",
    "Quota",
    "Owner",
    "Mode",
    sortLink("Modified", "modified", "↓"),
    span("unseen", "Actions"),
  ];
  const byName = (route().sort ?? "name") === "name";
  return [
    quotas.map((quota) =>
      div("actions quota", `Quota of ${printable(quota.path)}`, quotaMeters(quota)),
    ),
    entries.length
      ? table(headings, entries.map(entryCells))
      : div("empty", status.chunkCount ? "No name matches." : "This directory is empty."),
    partial &&
      div(
        "note",
        byName
          ? "The search stopped after 100,000 entries. It continues on the next page."
          : "This directory is too large to sort completely.",
      ),
    div(
      "actions",
      span(
        "",
        count(status.chunkCount, "entry", "entries"),
        status.totals && `; in all ${count(status.totals.files, "file")}, ${size(status)}`,
      ),
      pager(next),
    ),
  ];
}

/** @param {string} path */
const directoryTools = (path) =>
  div(
    "actions",
    filterInput("Filter by name"),
    div(
      "tools",
      refreshButton(),
      !isInSnapshot(path) &&
        h("a", { class: "button", href: link({ snapshots: path }) }, "Snapshots…"),
      !isInSnapshot(path) && historyLink(path),
      path !== "/" && copyButton(path),
      isWritable(path) && [button("New directory", () => makeDirectory(path)), uploadButton(path)],
      isInSnapshot(path) && badge("info", "read-only snapshot"),
      !mayChange() && span("detail", "Changes need ", h("code", null, "--console-access write")),
    ),
  );

/** @param {FilePage["chunks"]} chunks */
function replicaMap(chunks) {
  const servers = [...new Set(chunks.flatMap((chunk) => Object.keys(chunk.replicas)))].sort();
  /** @param {string | undefined} role */
  const cell = (role) => role && badge(ROLE_TONES[role] ?? "", role.toLowerCase());
  return table(
    ["Index", "Chunk", "Version", "Size", ...servers.map(serverName)],
    chunks.map(({ index, handle, version, sealedBytes, replicas }) => [
      index,
      handle,
      version,
      sealedBytes === undefined ? "open" : bytes(sealedBytes),
      ...servers.map((server) => cell(replicas[server])),
    ]),
  );
}

/**
 * As in `ls -l`, a "+" marks an ACL. Its entries are the tooltip.
 * @param {Entry} file
 */
function permissions({ mode, acl }) {
  return acl ? h("code", { title: acl.replaceAll(",", "\n") }, `${mode}+`) : h("code", null, mode);
}

/** @param {FilePage} page */
const fileBody = ({ status, chunks, next }) => [
  div(
    "actions",
    h("strong", null, size(status)),
    permissions(status),
    span("", `${status.owner}:${status.group}`),
    span("", `modified ${date(status.modifiedMillis)}`),
    div(
      "tools",
      !isInSnapshot(status.path) && historyLink(status.path),
      copyButton(status.path),
      downloadLink(status.path),
    ),
  ),
  chunks.length > 0 && replicaMap(chunks),
  div(
    "actions",
    span(
      "",
      `${count(status.chunkCount, "chunk")}, replication ${status.replication}, durability ${status.durability.toLowerCase().replace("_", "-")}`,
    ),
    state.session?.admin && h("a", { href: link({ leases: status.path }) }, "Show leases"),
    pager(next),
  ),
];

/**
 * The master never follows links, so the target is resolved by its text.
 * @type {(path: string, target: string) => ComponentChild}
 */
function linkBody(path, target) {
  const names = target.startsWith("/") ? [] : path.split("/").slice(1, -1);
  for (const name of target.split("/")) {
    if (name === "..") names.pop();
    else if (name && name !== ".") names.push(name);
  }
  return div(
    "actions",
    "Symbolic link to",
    nameCell(target, link({ files: `/${names.join("/")}` })),
  );
}

/** @param {FilePage} page */
function body(page) {
  const { path, folder, linkTarget } = page.status;
  if (linkTarget) return linkBody(path, linkTarget);
  return folder ? directoryBody(page) : fileBody(page);
}

export function filesPage() {
  const page = state.page.files;
  const directory = page?.status.folder ? page.status.path : undefined;
  const files = card(
    "Files",
    [breadcrumbs(route().files ?? "/"), pathInput()],
    directory && directoryTools(directory),
    messages(),
    page && body(page),
  );
  return [
    h("div", directory && isWritable(directory) ? dropTarget(directory) : null, files),
    previewCard(),
  ];
}
