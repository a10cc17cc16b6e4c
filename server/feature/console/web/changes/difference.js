// A one-line diff of a value. Its signs are text, so the diff keeps its meaning without colors, in copied text and in a screen reader.

import { bytes, visible, whyDeleted } from "../lib/format.js";
import { html } from "../vendor/preact.js";

/** The number of context characters around a change, and the maximum length of the removed and of the added text. */
const [around, maxLength] = [24, 80];

/** Collapses text to a single line. @param {string} text */
const flat = (text) => visible(text.replace(/\s*\n\s*/g, " ⏎ "));

/** @param {string} text @param {number} length */
const cut = (text, length) => (text.length > length ? `${text.slice(0, length)}…` : text);

/** Reports whether a position lies between the two code units of one character. @param {string} text @param {number} at */
const splitsPair = (text, at) => (text.codePointAt(at - 1) ?? 0) > 0xffff;

/**
 * Returns the range in which two texts differ, extended to whole words and numbers unless they are very long.
 * @param {string} before
 * @param {string} now
 * @returns {{same: string, gone: string, added: string, rest: string}}
 */
export function difference(before, now) {
  const shorter = Math.min(before.length, now.length);
  let start = 0;
  while (start < shorter && before[start] === now[start]) start++;
  for (let n = 0; n < around && start > 0 && /[\w.]/.test(now[start - 1]); n++) start--;
  if (splitsPair(now, start)) start--;
  let end = 0;
  while (end < shorter - start && before[before.length - 1 - end] === now[now.length - 1 - end]) end++;
  for (let n = 0; n < around && end > 0 && /[\w.]/.test(now[now.length - end]); n++) end--;
  if (splitsPair(now, now.length - end)) end--;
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
  if (change.change === "deleted") return html`<span class="dim">${whyDeleted(change)}</span>`;
  if (!text) return change.bytes ? html`<span class="dim">${bytes(change.bytes)}, binary</span>` : null;
  if (before === undefined || before === text) return html`<span class="mono">${cut(flat(text), 2 * maxLength)}</span>`;
  const { same, gone, added, rest } = difference(before, text);
  const old = gone && html`<del>${cut(flat(gone), maxLength)}</del>`;
  const now = added && html`<ins>${cut(flat(added), maxLength)}</ins>`;
  let edit = [old, sign(" → ", "changed to"), now];
  if (!gone) edit = [sign("+ ", "added"), now];
  else if (!added) edit = [sign("- ", "deleted"), old];
  return html`<span class="mono inline-diff">
    ${same.length > around ? "…" : ""}${flat(same.slice(-around))}${same || rest ? ["[", edit, "]"] : edit}${cut(flat(rest), around)}
  </span>`;
}

/** @param {string} text @param {string} meaning the words that a screen reader announces */
const sign = (text, meaning) => html`<span role="img" aria-label=${meaning}>${text}</span>`;
