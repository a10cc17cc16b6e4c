// Displays a diff of two texts. As in a unified diff, the old and the new form of a line are separate lines that start with - and +, so the
// diff keeps its meaning without colors, in copied text and in a screen reader.

import { noun } from "../lib/format.js";
import { html } from "../vendor/preact.js";
import { Plain } from "./valueview.js";

/**
 * A line of a diff, as returned by /console/api/check.
 * @typedef {{kind: "same" | "deleted" | "added" | "changed" | "skipped" | "omitted", count?: number, parts?: Part[]}} Line
 * @typedef {{kind?: string, text: string}} Part
 */

const marksPerPart = 10;
const signs = { same: " ", deleted: "-", added: "+" };

/** @param {{lines: Line[] | null, name: string}} props */
export function Difference({ lines, name }) {
  if (!lines) return html`<p class="dim">No differences.</p>`;
  let [old, now] = [0, 0]; // the last line number in each text
  const rows = lines.map(({ kind, count = 0, parts = [] }) => {
    if (kind === "omitted") return html`<div class="dim">⋯ The remaining differences are too large to show.</div>`;
    if (kind === "skipped") {
      old += count;
      now += count;
      return html`<div class="dim">⋯ ${noun(count, "unchanged line")}</div>`;
    }
    if (kind === "same") return row("same", parts, ++old, ++now);
    const own = kind === "changed" ? parts : parts.map(({ text }) => ({ kind, text }));
    return [kind !== "added" && row("deleted", own, ++old, undefined), kind !== "deleted" && row("added", own, undefined, ++now)];
  });
  const style = { "--digits": String(String(Math.max(old, now)).length) };
  return html`<pre class="value diff" tabindex="0" aria-label=${name} style=${style}>${rows}</pre>`;
}

/**
 * Draws the parts that belong to one side of the diff.
 * @param {keyof typeof signs} side @param {Part[]} parts @param {number | undefined} old @param {number | undefined} now
 */
function row(side, parts, old, now) {
  const shown = parts.map(({ kind, text }) => {
    const plain = html`<${Plain} text=${text} marks=${marksPerPart} />`;
    if (!kind) return plain;
    return kind === side && (side === "deleted" ? html`<del>${plain}</del>` : html`<ins>${plain}</ins>`);
  });
  const label = `${side === "same" ? "unchanged" : side} line ${now ?? old}:`;
  return html`<div class=${side}>
    <span class="line-number before" data-line=${old} aria-hidden="true"></span>
    <span class="line-number" data-line=${now} aria-hidden="true"></span>
    <span class="sign" role="img" aria-label=${label}>${`${signs[side]} `}</span>${shown}
  </div>`;
}
