// Displays the Stat of a node.

import { ago, count, noun, span, time } from "../lib/format.js";
import { sentence } from "../overview/report.js";
import { html } from "../vendor/preact.js";
import { Rights } from "./acl.js";
import { Author, Holder, Watchers } from "./nodeusers.js";

/** @typedef {import("./noderead.js").Read} Read */

/** @param {{node: Read}} props */
export function Summary({ node }) {
  const { stat } = node;
  if (!stat.mtime) return html`<span class="dim">version ${count(stat.version)} · built in</span>`;
  return html`<span class="dim" title=${time(stat.mtime)}>version ${count(stat.version)} · changed ${ago(stat.mtime)}<${Author} node=${node} /></span>`;
}

/** Shows the limits of clients that a node approaches or exceeds. @param {{node: Read}} props */
export function Warnings({ node }) {
  return (node.warnings ?? []).map((text) => html`<p class="notice warn" role="status">${sentence(text)}</p>`);
}

/** Describes the type of a node and when it will be deleted. @param {Read} node */
function lifetime({ kind, ttl = 0, stat, made }) {
  if (kind === "ephemeral") return html`ephemeral: owned by <${Holder} id=${stat.owner} />`;
  if (kind === "container")
    return `container: deleted automatically after its last child is deleted${made === 0 ? " (it has had no children yet)" : ""}`;
  if (kind !== "ttl") return "persistent: remains until it is deleted";
  if (stat.children) return `TTL: expires ${span(ttl)} after its last change, once it has no children`;
  const left = stat.mtime + ttl - Date.now();
  return `TTL: expires ${left > 0 ? `in ${span(left)}` : "at any moment"} (${span(ttl)} after its last change)`;
}

/** The zxid in the Stat of a built-in node, for an event that no transaction has caused. */
const noZxid = "0x0";

/** @param {{stat: import("./noderead.js").Stat}} props */
function Zxids({ stat }) {
  const facts = [
    stat.mzxid !== noZxid && `value last changed at ${stat.mzxid}`,
    stat.pzxid !== noZxid && `children last changed at ${stat.pzxid}`,
    `child version ${count(stat.cversion)}`,
    `ACL version ${stat.aversion}`,
  ];
  return html`<details>
    <summary>${stat.czxid === noZxid ? "not created by a transaction" : `created at ${stat.czxid}`}</summary>
    ${facts.filter(Boolean).join(", ")}
  </details>`;
}

/** @param {{node: Read, rights?: any, create?: any}} props rights and create are the buttons in the ACL and Children rows */
export function Facts({ node, rights, create }) {
  const { stat, made } = node;
  return html`<dl class="facts">
    <dt>Type</dt><dd>${lifetime(node)}</dd>
    <dt>Created</dt><dd>${stat.ctime ? `${time(stat.ctime)}, ${ago(stat.ctime)}` : "with the ensemble (built-in node)"}</dd>
    <dt>Children</dt><dd class="row"><span>${stat.children ? noun(stat.children, "child", "children") : "none"}</span>${create}</dd>
    ${made > 0 && html`<dt>Sequence</dt><dd>next number ${String(made).padStart(10, "0")}</dd>`}
    <dt>ACL</dt><dd class="row"><${Rights} acl=${node.acl} /> ${rights}</dd>
    <${Watchers} node=${node} />
    <dt>Zxids</dt><dd><${Zxids} stat=${stat} /></dd>
  </dl>`;
}
