/** Lists, restores and purges deleted files. */
/** @import { TrashPage } from "./types.js" */
import { h } from "./preact.js";
import { confirm } from "./dialog.js";
import { bytes, date, printable } from "./format.js";
import { filterInput, messages, nameCell, pager, refreshButton } from "./listing.js";
import { change, mayChange, route, state } from "./store.js";
import { historyLink, restore } from "./versions.js";
import { button, card, div, span, table } from "./widgets.js";

/** @param {TrashPage["entries"][0]} entry */
async function purge({ path, id, lengthBytes, deletedMillis }) {
  const text = `Permanently delete ${path} (${bytes(lengthBytes)}), which was removed at ${date(deletedMillis, true)}? This cannot be undone.`;
  if (await confirm({ title: "Purge", text, action: "Delete permanently" })) {
    await change({ action: "purge", path, id, deleted: String(deletedMillis) }, `Purged ${path}.`);
  }
}

/** @param {TrashPage["entries"]} entries */
const rows = (entries) =>
  entries.map((entry, i) => {
    const { path, folder, lengthBytes, deletedMillis } = entry;
    const latest = entries.findIndex((other) => other.path === path) === i;
    /** @param {string} verb */
    const labelled = (verb) => ({
      "aria-label": `${verb} ${printable(path)}`,
      disabled: state.acting,
    });
    return [
      nameCell(path + (folder ? "/" : "")),
      bytes(lengthBytes),
      span("muted", date(deletedMillis)),
      div(
        "tools",
        latest
          ? mayChange() && button("Restore", () => restore({ path }), labelled("Restore"))
          : "an earlier version",
        historyLink(path),
        mayChange() && button("Purge", () => purge(entry), labelled("Purge")),
      ),
    ];
  });

export function trashCard() {
  const page = state.page.trash;
  return card(
    "Trash",
    div("tools", filterInput("Filter by path"), refreshButton()),
    messages(),
    page && [
      page.entries.length
        ? table(["Path", "Size", "Deleted", span("unseen", "Actions")], rows(page.entries))
        : div("empty", route().filter ? "No path matches." : "The trash is empty."),
      page.partial && div("note", "Only the newest 100,000 entries were searched."),
      div(
        "actions",
        span(
          "",
          "Entries expire by themselves. To purge them all, run ",
          h("code", null, "leasefs trash empty"),
        ),
        pager(page.next),
      ),
    ],
  );
}
