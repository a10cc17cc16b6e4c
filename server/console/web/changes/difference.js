// A one-line diff of a value.

import { bytes, visible } from "../lib/format.js";
import { html } from "../vendor/preact.js";

/** The number of context characters around a change, and the maximum length of the removed and of the added text. */
const [around, maxLength] = [24, 80];

/** Collapses text to a single line. @param {string} text */
const flat = (text) => visible(text.replace(/\s*\n\s*/g, " ⏎ "));

/** @param {string} text @param {number} length */
const cut = (text, length) => (text.length > length ? `${text.slice(0, length)}…` : text);

/**
 * Returns the range in which two texts differ, extended to whole words and numbers.
 * @param {string} before
 * @param {string} now
 * @returns {{same: string, gone: string, added: string, rest: string}}
 */
export function difference(before, now) {
  const shorter = Math.min(before.length, now.length);
  let start = 0;
  while (start < shorter && before[start] === now[start]) start++;
  while (start > 0 && /[\w.]/.test(now[start - 1])) start--;
  let end = 0;
  while (end < shorter - start && before[before.length - 1 - end] === now[now.length - 1 - end]) end++;
  while (end > 0 && /[\w.]/.test(now[now.length - end])) end--;
  return {
    same: now.slice(0, start),
    gone: before.slice(start, before.length - end),
    added: now.slice(start, now.length - end),
    rest: now.slice(now.length - end),
  };
}

/** Displays the new value of a change, or a diff if the previous value is known. @param {{change: import("./follow.js").Change}} props */
export function Value({ change }) {
  const { text, before } = change;
  if (change.change === "deleted") return change.session_ended ? html`<span class="dim">because its session ended</span>` : null;
  if (!text) return change.bytes ? html`<span class="dim">${bytes(change.bytes)}, binary</span>` : null;
  if (before === undefined || before === text) return html`<span class="mono">${cut(flat(text), 2 * maxLength)}</span>`;
  const { same, gone, added, rest } = difference(before, text);
  return html`<span class="mono">
    ${same.length > around ? "…" : ""}${flat(same.slice(-around))}${gone && html`<del>${cut(flat(gone), maxLength)}</del>`}${
      added && html`<ins>${cut(flat(added), maxLength)}</ins>`
    }${cut(flat(rest), around)}
  </span>`;
}
