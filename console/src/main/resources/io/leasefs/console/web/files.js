/** The file browser and the replica map. */
/** @import { FilePage, FileStatus } from "./types.js" */
import { h } from "./preact.js";
import { bytes, count, printable } from "./format.js";
import { link, route, state } from "./store.js";
import { alert, badge, card, div, serverName, span, table } from "./widgets.js";

const DATE = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });
/** @type {Record<string, string>} */
const ROLE_TONES = { PRIMARY: "info", REPLICA: "good", UNREACHABLE: "warn", CORRUPT: "bad" };

/** @param {string} path */
function breadcrumbs(path) {
  const names = path.split("/").filter(Boolean);
  const links = ["root", ...names].map((name, depth) =>
    h("a", { href: link({ files: `/${names.slice(0, depth).join("/")}` }) }, printable(name)),
  );
  return h("nav", { class: "path", "aria-label": "Path" }, links);
}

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

/** @param {FileStatus} file */
function size({ folder, chunkCount, lengthBytes, lengthIncomplete, openWriters }) {
  if (folder) return count(chunkCount, "entry", "entries");
  if (openWriters) return `at least ${bytes(lengthBytes)}, being written`;
  return lengthIncomplete ? `at least ${bytes(lengthBytes)}` : bytes(lengthBytes);
}

/** @param {FileStatus} file */
function entryCells(file) {
  const name = file.path.slice(file.path.lastIndexOf("/") + 1) + (file.folder ? "/" : "");
  return [
    h("a", { href: link({ files: file.path }) }, printable(name)),
    size(file),
    !file.folder && file.chunkCount,
    !file.folder && file.replication,
    span("muted", DATE.format(file.modifiedMillis)),
  ];
}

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

/** @param {FilePage} page */
function footer({ status, next }) {
  const files = status.path;
  return div(
    "actions",
    span("", size(status)),
    !status.folder && [
      span(
        "",
        `${count(status.chunkCount, "chunk")}, replication ${status.replication}, durability ${status.durability.toLowerCase()}`,
      ),
      h("a", { href: link({ leases: files }) }, "Show leases"),
    ],
    div(
      "tools",
      route().cursor && h("a", { href: link({ files }) }, "First page"),
      next && h("a", { href: link({ files, cursor: next }) }, "Next page"),
    ),
  );
}

/** @param {FilePage} page */
function contents({ status, entries, chunks }) {
  if (status.chunkCount === 0)
    return div("empty", `This ${status.folder ? "directory" : "file"} is empty.`);
  return status.folder
    ? table(["Name", "Size", "Chunks", "Replication", "Modified"], entries.map(entryCells))
    : replicaMap(chunks);
}

/** @param {string} path */
export function filesCard(path) {
  const page = state.files;
  return card(
    "Files",
    [breadcrumbs(path), pathInput()],
    alert(printable(state.filesError)),
    page && [contents(page), footer(page)],
  );
}
