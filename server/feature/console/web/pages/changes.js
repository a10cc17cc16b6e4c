// The Changes page: live node changes, and the custom stages that can reject or delay writes.

import { Value } from "../changes/difference.js";
import { maxChanges, useChanges } from "../changes/follow.js";
import { Stages } from "../changes/stages.js";
import { count, identities, noun, time, visible } from "../lib/format.js";
import { go, to } from "../lib/route.js";
import { Hidden } from "../lib/widgets.js";
import { DecodeSwitch, NodeLink, useStoredCopies } from "../nodes/names.js";
import { html, useState } from "../vendor/preact.js";

/** @typedef {import("../changes/follow.js").Change} Change */

const kinds = ["created", "changed", "deleted"];

/** @param {import("../app.js").PageProps} props */
export function Changes({ query }) {
  const path = query.path || "/";
  const [paused, setPaused] = useState(false);
  const { list, seen, leftOut, hidden, waiting, connected, error, clear } = useChanges(path, paused);
  useStoredCopies();
  const shown = list.filter((change) => !query.kind || change.gap || change.change === query.kind).slice(0, maxChanges);
  const absent =
    seen + hidden > 0
      ? "None of the changes so far is listed with these settings."
      : "Nothing has changed since this list was opened or cleared.";
  const move = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const typed = String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get("path")).trim();
    go(to("changes", { ...query, path: typed.length > 1 ? typed.replace(/\/+$/, "") : typed }));
  };
  const choose = (/** @type {Event} */ event) => {
    go(to("changes", { ...query, kind: /** @type {HTMLSelectElement} */ (event.target).value }), true);
  };
  return html`
    <section class="card">
      <header>
        <h1>Changes</h1>
        <span class="dim" role="status">${error ? html`<span class="bad">${visible(error.message)}</span>` : connected ? "live" : "connecting"}</span>
      </header>
      <form class="row" onSubmit=${move}>
        <label>Subtree <input class="mono" name="path" key=${path} defaultValue=${path} aria-label="Subtree to watch for changes" /></label>
        <select aria-label="Change type" value=${query.kind ?? ""} onChange=${choose}>
          <option value="">All types</option>
          ${kinds.map((kind) => html`<option value=${kind}>${kind}</option>`)}
        </select>
        <button type="button" onClick=${() => setPaused(!paused)}>${paused ? "Resume" : "Pause"}</button>
        <button type="button" onClick=${clear}>Clear</button>
        <${DecodeSwitch} />
        <span class="dim end">
          ${paused && waiting > 0 && html`${count(waiting)} new while paused · `}
          ${noun(seen, "change")}${leftOut > 0 && html`, ${count(leftOut)} not shown (rate too high)`}
        </span>
      </form>
      ${shown.length > 0 ? html`<${Table} list=${shown} />` : html`<p class="dim">${absent}</p>`}
      <${Hidden} count=${hidden} what="change" />
    </section>
    <${Stages} />`;
}

/** @param {{list: Change[]}} props */
function Table({ list }) {
  return html`<section class="recent" tabindex="0" aria-label="Recent changes, newest first"><table class="stack changes">
    <thead><tr><th>Time</th><th>Change</th><th>Node</th><th>Changed by</th></tr></thead>
    <tbody>${list.map((change) => html`<${Row} key=${change.id} change=${change} />`)}</tbody>
  </table></section>`;
}

const marks = /** @type {Record<string, string>} */ ({ created: "ok", changed: "", deleted: "bad" });

/** @param {{change: Change}} props */
function Row({ change }) {
  const at = time(change.time_ms);
  if (change.gap) {
    return html`<tr><td class="dim" title=${at}>${at.slice(11)}</td><td colspan="3" class="warn">The connection was lost. Changes before this point may be missing.</td></tr>`;
  }
  return html`<tr>
    <td class="dim" title=${`${at}, zxid ${change.zxid}`}>${at.slice(11)}</td>
    <td class=${marks[change.change]}>${change.change}</td>
    <td class="what"><${NodeLink} path=${change.path} />${" "}<${Value} change=${change} /></td>
    <td><${Who} change=${change} /></td>
  </tr>`;
}

/** @param {{change: Change}} props */
function Who({ change }) {
  if (!change.session) return html`<span class="dim">the server</span>`;
  const who = [identities(change.user ?? ""), change.address].filter(Boolean).join(" · ");
  return html`<a class="dim" href=${to("clients", { session: change.session })} title=${`session ${change.session}`}>${who ? visible(who) : change.session}</a>`;
}
