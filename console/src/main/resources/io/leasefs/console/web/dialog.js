/** Asks the user to confirm a change or to name something. */
/** @import { Dialog } from "./types.js" */
import { h } from "./preact.js";
import { printable } from "./format.js";
import { state, update } from "./store.js";
import { div } from "./widgets.js";

/** Questions wait for each other, because an upload can ask at any time. @type {Promise<unknown>} */
let previous = Promise.resolve();

/**
 * Returns undefined if the user cancels, and otherwise the text of the input, if there is one.
 * @type {(question: Omit<Dialog, "answer">) => Promise<string | undefined>}
 */
export function ask(question) {
  /** @type {Promise<string | undefined>} */
  const answered = previous.then(
    () => new Promise((answer) => update({ dialog: { ...question, answer } })),
  );
  previous = answered;
  return answered;
}

/** @param {Omit<Dialog, "answer" | "input">} question */
export const confirm = async (question) => (await ask(question)) !== undefined;

/** @param {HTMLDialogElement | null} element */
const show = (element) => element?.showModal();

export function dialog() {
  if (!state.dialog) return null;
  const { title, text, input, value, action, answer } = state.dialog;
  const form = value?.startsWith("/")
    ? { pattern: "\\/.+", title: "A path that starts with a slash" }
    : { pattern: "[^\\/]+", title: "A name without a slash" };
  /** @param {string | undefined} result */
  const finish = (result) => {
    document.querySelector("dialog")?.close(); // returns the focus
    update({ dialog: undefined });
    answer(result);
  };
  /** @param {Event & { currentTarget: HTMLFormElement }} event */
  const onSubmit = (event) => {
    event.preventDefault();
    finish(String(new FormData(event.currentTarget).get("text") ?? ""));
  };
  const cancel = () => finish(undefined);
  return h(
    "dialog",
    { ref: show, onCancel: cancel, "aria-labelledby": "dialog-title" },
    h(
      "form",
      { onSubmit },
      h("h2", { id: "dialog-title" }, title),
      text && h("p", null, printable(text)),
      input &&
        h(
          "label",
          null,
          input,
          h("input", {
            type: "text",
            name: "text",
            required: true,
            defaultValue: value,
            ...form,
          }),
        ),
      div(
        "tools",
        h("button", { type: "button", onClick: cancel }, "Cancel"),
        h("button", { class: "start" }, action),
      ),
    ),
  );
}
