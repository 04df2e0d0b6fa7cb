/** The files behind a degraded or damaged cluster, as `leasefs fsck` finds them. */
/** @import { Problems } from "./types.js" */
import { printable } from "./format.js";
import { messages, nameCell, pager, refreshButton } from "./listing.js";
import { link, state } from "./store.js";
import { badge, card, div, span, table } from "./widgets.js";

const TONES = { PENDING: "warn", DAMAGED: "bad", UNAVAILABLE: "bad" };

/** @param {Problems["findings"][0]} finding */
const cells = ({ path, chunk, severity, what }) => [
  nameCell(path, link(what.startsWith("in the trash") ? { trash: "1" } : { files: path })),
  chunk,
  badge(TONES[severity], severity.toLowerCase()),
  span("wrap", printable(what)),
];

export function problemsCard() {
  const page = state.page.problems;
  return card(
    "Affected files",
    div("tools", refreshButton()),
    messages(),
    page && [
      page.findings.length
        ? table(["Path", "Chunk", "State", "Details"], page.findings.map(cells))
        : div("empty", "No file is missing a replica or has a corrupt one."),
      div("actions", "Pending problems are repaired automatically.", pager(page.next)),
    ],
  );
}
