// Copies commands, paths and values to the clipboard.

import { html, useState } from "../vendor/preact.js";

/**
 * Copies text to the clipboard. It falls back to execCommand on pages without TLS, where browsers disable the Clipboard API.
 * @param {string} text
 */
export async function copy(text) {
  if (navigator.clipboard && isSecureContext) return navigator.clipboard.writeText(text);
  const box = document.createElement("textarea");
  box.value = text;
  box.className = "only-readers";
  const focused = document.activeElement;
  (document.querySelector("dialog[open]") ?? document.body).append(box);
  box.select();
  const done = document.execCommand("copy");
  box.remove();
  if (focused instanceof HTMLElement) focused.focus();
  if (!done) throw new Error("The browser denied access to the clipboard. Select the text and press Ctrl+C.");
}

/** A button that copies text. `what` describes the text for screen readers. @param {{text: string, what: string}} props */
export function CopyButton({ text, what }) {
  const [said, setSaid] = useState("");
  const run = async () => {
    try {
      await copy(text);
      setSaid("Copied");
    } catch {
      setSaid("Press Ctrl+C");
    }
    setTimeout(() => setSaid(""), 1500);
  };
  return html`<button type="button" class="copy" aria-label=${`Copy ${what}`} onClick=${run}>${said || "Copy"}</button>`;
}
