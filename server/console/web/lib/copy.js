// Text that people take along: commands, paths, values.

import { html, useState } from "../vendor/preact.js";

/**
 * Puts text into the clipboard, also on pages without TLS, where browsers keep their newer way to do that from scripts.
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

/** A button that copies. what names it for screen readers. @param {{text: string, what: string}} props */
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
