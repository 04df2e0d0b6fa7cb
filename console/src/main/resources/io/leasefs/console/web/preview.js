/** Shows the start of a file as text, or the whole of it as an image. Content never becomes markup. */
/** @import { Entry, Preview } from "./types.js" */
import { h } from "./preact.js";
import { messageOf, send, url } from "./api.js";
import { bytes, printable } from "./format.js";
import { mayRead, state, update } from "./store.js";
import { alert, card, div, span } from "./widgets.js";

const TEXT_BYTES = 64 << 10;
const IMAGE_BYTES = 16 << 20;
/** The formats that FileTransfers.java serves as images. SVG can hold scripts, so it is text. */
const IMAGE_NAME = /\.(png|jpe?g|gif|webp)$/i;

/** @type {(file: Entry) => Promise<Preview>} */
async function read({ path, lengthBytes }) {
  if (IMAGE_NAME.test(path) && lengthBytes <= IMAGE_BYTES) return { path, image: true };
  try {
    const content = await (await send(url("download", { path, limit: TEXT_BYTES }))).arrayBuffer();
    if (new Uint8Array(content).includes(0)) return { path };
    // As a stream, a character that the limit has cut is left out.
    const text = new TextDecoder().decode(content, { stream: true });
    return { path, text, cut: lengthBytes > TEXT_BYTES };
  } catch (error) {
    return { path, error: messageOf(error) };
  }
}

export async function loadPreview() {
  const file = state.page.files?.status;
  if (!file || file.folder || file.linkTarget || !mayRead()) return;
  const preview = await read(file);
  if (state.page.files?.status.path === file.path) update({ preview });
}

/** @param {Preview} preview */
function content({ path, image, text, error }) {
  if (error) return alert(printable(error));
  if (image) {
    const onError = () => update({ preview: { path, error: "This image cannot be shown." } });
    return h("img", {
      class: "preview",
      src: url("download", { path, limit: IMAGE_BYTES }),
      alt: "Preview of the file",
      onError,
    });
  }
  if (!text) return div("empty", text === "" ? "This file is empty." : "This is a binary file.");
  return h("pre", { class: "preview", tabIndex: 0 }, text.replace(/[^\t\r\n]+/g, printable));
}

export function previewCard() {
  const { preview } = state;
  return (
    preview &&
    card(
      "Preview",
      preview.cut && span("tools", `the first ${bytes(TEXT_BYTES)}`),
      content(preview),
    )
  );
}
