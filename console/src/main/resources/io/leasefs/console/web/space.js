/** What uses the disks, as `leasefs df --report` shows it. */
/** @import { Share, SpaceReport } from "./types.js" */
import { bytes, printable } from "./format.js";
import { breadcrumbs, messages, nameCell, refreshButton } from "./listing.js";
import { link, route, state } from "./store.js";
import { alert, card, div, meter, table } from "./widgets.js";

const HEADINGS = ["Files", "Snapshots", "Trash", "Deleted but open", "Deleting would free"];

/** @param {Share["freed"]} freed */
function freedText({ files, snapshots, trash, all }) {
  const parts = Object.entries({ files, snapshots, trash }).filter(([, size]) => size > 0);
  if (!parts.some(([, size]) => size === all) && all > 0) parts.push(["everything", all]);
  return parts.map(([what, size]) => `${what}: ${bytes(size)}`).join(", ") || "nothing";
}

/** @param {Share} share */
const cells = ({ stored: { files, snapshots, trash, open }, freed }) => [
  ...[files, snapshots, trash, open].map(bytes),
  freedText(freed),
];

/** @param {SpaceReport} report */
function directoryTable({ path, directories, total }) {
  const rows = directories.map(({ name, share }) => [
    name === path ? "Files in this directory" : nameCell(name, link({ space: name })),
    ...cells(share),
  ]);
  return table(["Directory", ...HEADINGS], [...rows, ["Total", ...cells(total)]]);
}

/** @param {SpaceReport} report */
const ownersCard = ({ owners }) =>
  owners.length > 0 &&
  card(
    "By owner",
    null,
    table(
      ["Owner", ...HEADINGS],
      owners.map(({ name, share }) => [nameCell(name), ...cells(share)]),
    ),
  );

/** @param {SpaceReport} report */
function disksCard({ total: { stored }, disks }) {
  if (!disks) return null;
  /** @type {(use: string, size: number) => import("./preact.js").ComponentChild[]} */
  const part = (use, size) => [use, bytes(size), meter(use, size, disks.accountedBytes)];
  const rows = [
    part("Files", stored.files),
    part("Snapshots", stored.snapshots),
    part("Trash", stored.trash),
    part("Deleted files that are still open", stored.open),
    ...disks.overhead.map((one) => part(`Overhead: ${one.description}`, one.bytes)),
    ["Total", bytes(disks.accountedBytes), ""],
    ["Measured in the data directories", bytes(disks.measuredBytes), ""],
    ["Other data on the same disks", bytes(disks.otherBytes), ""],
  ];
  return card("Disks", null, table(["Use", "Stored", "Share"], rows));
}

export function spacePage() {
  const { report, partial } = state.page.space ?? {};
  return [
    card(
      "Space",
      [breadcrumbs(route().space, "space"), div("tools", refreshButton())],
      messages(),
      report && [
        report.warnings.map((warning) => alert(`Warning: ${printable(warning)}`)),
        directoryTable(report),
        partial && div("note", "Only the largest directories and owners are listed."),
        div(
          "actions",
          "Sizes include replicas. Shared data counts once, and is freed only when nothing contains it.",
        ),
      ],
    ),
    report && [ownersCard(report), disksCard(report)],
  ];
}
