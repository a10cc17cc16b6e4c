// Displays a diff of two texts.

import { noun } from "../lib/format.js";
import { html } from "../vendor/preact.js";
import { Plain } from "./valueview.js";

/**
 * A line of a diff, as returned by /console/api/check.
 * @typedef {{kind: "same" | "deleted" | "added" | "changed" | "skipped" | "omitted", count?: number, parts?: {kind?: string, text: string}[]}} Line
 */

const marksPerPart = 10;
const names = { same: "", deleted: "deleted line", added: "added line", changed: "changed line", skipped: "" };
const signs = { same: " ", deleted: "−", added: "+", changed: "~", skipped: "" };

/** @param {{lines: Line[] | null, name: string}} props */
export function Difference({ lines, name }) {
  if (!lines) return html`<p class="dim">No differences.</p>`;
  return html`<pre class="value diff" tabindex="0" aria-label=${name}>${lines.map((line) => html`<${DiffLine} line=${line} />`)}</pre>`;
}

/** @param {{line: Line}} props */
function DiffLine({ line }) {
  if (line.kind === "skipped") return html`<div class="dim">⋯ ${noun(line.count ?? 0, "unchanged line")}</div>`;
  if (line.kind === "omitted") return html`<div class="dim">⋯ The remaining differences are too large to show.</div>`;
  const parts = (line.parts ?? []).map(({ kind, text }) => {
    const of = kind || (line.kind === "changed" ? "" : line.kind);
    const shown = html`<${Plain} text=${text} marks=${marksPerPart} />`;
    if (of === "deleted") return html`<del>${shown}</del>`;
    return of === "added" ? html`<ins>${shown}</ins>` : shown;
  });
  return html`<div><span class="sign" role="img" aria-label=${names[line.kind] || undefined} aria-hidden=${line.kind === "same"}>${signs[line.kind]}</span>${parts}</div>`;
}
