/** Uploads local files, one at a time, and shows their progress. */
/** @import { Upload } from "./types.js" */
import { h } from "./preact.js";
import { get, messageOf, sendFile, url } from "./api.js";
import { confirm } from "./dialog.js";
import { bytes, child, count, printable } from "./format.js";
import { nameCell } from "./listing.js";
import { loadPage, state, update, view } from "./store.js";
import { badge, button, card, div, meter, span, table } from "./widgets.js";

const MAX_ROWS = 20;
const TONES = { waiting: "", sending: "info", stored: "good", cancelled: "", failed: "bad" };
/** The order of the rows. */
const STATES = ["sending", "failed", "waiting", "cancelled", "stored"];

let queue = Promise.resolve();

/** @param {Upload} upload */
const isActive = (upload) => upload.state === "waiting" || upload.state === "sending";

/** @type {(upload: Upload, values: Partial<Upload>) => void} */
function report(upload, values) {
  Object.assign(upload, values);
  update({});
}

/** Returns false if the user keeps an existing file. @param {Upload} upload */
async function store(upload) {
  const { path, file, cancel } = upload;
  const parameters = { path, size: file.size, replace: 0 };
  try {
    await get("check-upload", parameters);
  } catch (error) {
    if (Object(error).status !== 409) throw error;
    const fate = state.page.files?.versioned ? "Keep it as an old version" : "Move it to the trash";
    const text = `${path} exists. ${fate} and store the new file?`;
    if (!(await confirm({ title: "Replace", text, action: "Replace" }))) return false;
    parameters.replace = 1;
    await get("check-upload", parameters);
  }
  await sendFile(url("upload", parameters), file, cancel.signal, (sent) =>
    report(upload, { sent }),
  );
  return true;
}

/** @param {Upload} upload */
async function run(upload) {
  if (upload.state !== "waiting") return;
  report(upload, { state: "sending" });
  try {
    report(upload, { state: (await store(upload)) ? "stored" : "cancelled" });
  } catch (error) {
    report(
      upload,
      upload.cancel.signal.aborted
        ? { state: "cancelled" }
        : { state: "failed", error: messageOf(error) },
    );
  }
}

/** @type {(directory: string, files: File[]) => void} */
function enqueue(directory, files) {
  /** @type {Upload[]} */
  const added = files.map((file) => ({
    path: child(directory, file.name),
    file,
    sent: 0,
    state: "waiting",
    cancel: new AbortController(),
  }));
  update({ uploads: [...(state.uploads.some(isActive) ? state.uploads : []), ...added] });
  queue = queue.then(async () => {
    for (const upload of added) await run(upload);
    if (view() === "files") await loadPage();
  });
}

/** @param {string} directory */
export function uploadButton(directory) {
  /** @param {{ currentTarget: HTMLInputElement }} event */
  const onChange = ({ currentTarget: input }) => {
    enqueue(directory, [...(input.files ?? [])]);
    input.value = "";
  };
  return [
    h("input", { id: "upload", type: "file", multiple: true, hidden: true, onChange }),
    button("Upload", () => document.getElementById("upload")?.click(), { class: "start" }),
  ];
}

/** The properties of an element that accepts dropped files. @param {string} directory */
export const dropTarget = (directory) => ({
  /** @param {DragEvent} event */
  onDragOver: (event) => event.preventDefault(),
  /** @param {DragEvent} event */
  onDrop(event) {
    event.preventDefault();
    if (
      [...(event.dataTransfer?.items ?? [])].some((item) => item.webkitGetAsEntry()?.isDirectory)
    ) {
      update({
        actionError: "The console uploads only files; use 'leasefs put -r' for a directory.",
      });
    } else {
      enqueue(directory, [...(event.dataTransfer?.files ?? [])]);
    }
  },
});

function cancelAll() {
  for (const upload of state.uploads.filter(isActive)) {
    upload.cancel.abort();
    if (upload.state === "waiting") report(upload, { state: "cancelled" });
  }
}

/** @param {Upload} upload */
const cells = ({ path, file, sent, state, error }) => [
  nameCell(path),
  badge(TONES[state], state),
  state === "sending"
    ? div(
        "detail",
        meter("Upload progress", sent, file.size),
        `${bytes(sent)} of ${bytes(file.size)}`,
      )
    : span(error ? "bad wrap" : "muted", error ? printable(error) : bytes(file.size)),
];

export function uploadsCard() {
  const { uploads } = state;
  if (!uploads.length) return null;
  const stored = uploads.filter((upload) => upload.state === "stored").length;
  const rows = uploads
    .toSorted((a, b) => STATES.indexOf(a.state) - STATES.indexOf(b.state))
    .slice(0, MAX_ROWS);
  return card(
    "Uploads",
    [
      span("muted", `${stored} of ${count(uploads.length, "file")} stored`),
      div(
        "tools",
        uploads.some(isActive)
          ? button("Cancel uploads", cancelAll)
          : button("Close", () => update({ uploads: [] })),
      ),
    ],
    table(["Path", "State", "Details"], rows.map(cells)),
  );
}

addEventListener("beforeunload", (event) => state.uploads.some(isActive) && event.preventDefault());
