// The busiest subtrees of all members.

import { get } from "../lib/api.js";
import { bytes, count, noun, visiblePath } from "../lib/format.js";
import { to } from "../lib/route.js";
import { Hidden, PathLink, Problem, useAnswer } from "../lib/widgets.js";
import { html, useRef } from "../vendor/preact.js";
import { Missings, rate, Titles } from "./client.js";

/**
 * @typedef {{path: string, requests: number, bytes_in: number, bytes_out: number, watches: number}} Subtree
 * @typedef {{total: Subtree, subtrees: Subtree[], matching: number, hidden?: number, approximate: boolean,
 *   missing: import("./client.js").Missing[]}} List
 */

/** @param {number} n */
const size = (n) => bytes(Math.round(n));

/** @param {{query: Record<string, string>, tools: any, action?: (selector: {path: string}) => any}} props action renders a row's button */
export function Subtrees({ query, tools, action }) {
  const { by, path, depth } = query;
  const { value, error } = useAnswer(
    (signal) => get("/console/api/clients", { query: { group: "path", by, path, depth }, signal }),
    [by, path, depth],
    1000, // the request itself takes a second
  );
  const last = useRef(/** @type {List | undefined} */ (undefined));
  last.current = value ?? (error ? undefined : last.current); // keep the old rows until the new ones arrive
  const list = last.current;
  return html`
    <${Problem} error=${error} />
    ${list && html`<${Missings} missing=${list.missing} />`}
    <section class="card">
      <header><h1>Busiest subtrees</h1></header>
      ${tools}
      ${path && path !== "/" && html`<p class="subtree-root">Below <${PathLink} path=${path} /> · <a href=${to("clients", { ...query, path: path.slice(0, path.lastIndexOf("/")) })}>Up one level</a></p>`}
      ${list ? html`<${Rows} list=${list} query=${query} action=${action} />` : !error && html`<p class="dim">Measuring for one second…</p>`}
    </section>`;
}

/** @param {{list: List, query: Record<string, string>, action?: (selector: {path: string}) => any}} props */
function Rows({ list, query, action }) {
  const cells = (/** @type {Subtree} */ one) => html`
    <td class="n" data-name="Requests/s">${rate(one.requests)}</td>
    <td class="n" data-name="Data/s">${size(one.bytes_in + one.bytes_out)} <span class="dim">(${size(one.bytes_in)} in)</span></td>
    <td class="n" data-name="Watches">${count(one.watches)}</td>`;
  const titles = [
    ["requests", "Requests/s"],
    ["bytes", "Data/s"],
    ["watches", "Watches"],
  ];
  return html`<div class="scroll"><table class="stack subtrees">
      <thead><tr><th>Subtree</th><${Titles} by=${query.by || "requests"} query=${query} names=${titles} />${action && html`<td />`}</tr></thead>
      <tbody>
        <tr><td class="what"><b>Total</b></td>${cells(list.total)}${action && html`<td />`}</tr>
        ${list.subtrees.map(
          (one) => html`<tr key=${one.path}>
            <td class="what"><a class="mono" href=${to("clients", { ...query, path: one.path })}>${visiblePath(one.path)}</a></td>
            ${cells(one)}${action && html`<td class="n">${action({ path: one.path })}</td>`}
          </tr>`,
        )}
      </tbody>
    </table></div>
    ${list.matching > list.subtrees.length && html`<p class="dim">Showing the first ${count(list.subtrees.length)} of ${noun(list.matching, "subtree")}.</p>`}
    ${list.approximate && html`<p class="dim">There are too many subtrees to count them all. Small ones may be missing or too low.</p>`}
    <${Hidden} count=${list.hidden} what="subtree" />`;
}
