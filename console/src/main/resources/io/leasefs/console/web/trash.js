/** Lists and restores deleted files. */
/** @import { TrashPage } from "./types.js" */
import { h } from "./preact.js";
import { bytes, date, printable } from "./format.js";
import { filterInput, messages, nameCell, pager, refreshButton } from "./listing.js";
import { change, mayChange, route, state } from "./store.js";
import { button, card, div, span, table } from "./widgets.js";

/** @param {TrashPage["entries"]} entries */
const rows = (entries) =>
  entries.map(({ path, id, folder, lengthBytes, deletedMillis }, i) => {
    const restore = () => change({ action: "restore", path, id }, `Restored ${path}.`);
    const latest = entries.findIndex((other) => other.path === path) === i;
    return [
      nameCell(path + (folder ? "/" : "")),
      folder && !lengthBytes ? "" : bytes(lengthBytes),
      span("muted", date(deletedMillis)),
      div(
        "tools",
        latest
          ? mayChange() &&
              button("Restore", restore, {
                "aria-label": `Restore ${printable(path)}`,
                disabled: state.acting,
              })
          : "an earlier version",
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
          "Entries expire by themselves. To free their space now, run ",
          h("code", null, "leasefs trash empty"),
        ),
        pager(page.next),
      ),
    ],
  );
}
