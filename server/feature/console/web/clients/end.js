// Closes a session, after showing which nodes will be deleted and which sessions will acquire its locks.

import { ask, get } from "../lib/api.js";
import { count, visible, visiblePath } from "../lib/format.js";
import { Ask, Hidden, PathLink, Problem, useAnswer } from "../lib/widgets.js";
import { html, useState } from "../vendor/preact.js";
import { ephemerals, From, Missings } from "./client.js";

/** @typedef {{path: string, recipe: string, to: {name: string, label?: string, session: string, client: import("./client.js").Client | null}[]}} Pass */

/** @param {{id: string, onEnd: () => void}} props */
export function EndSession({ id, onEnd }) {
  const [open, setOpen] = useState(false);
  return html`<button type="button" class="danger" aria-label="Close session ${id}" onClick=${() => setOpen(true)}>Close session</button>
    ${open && html`<${Dialog} id=${id} onClose=${() => setOpen(false)} onEnd=${onEnd} />`}`;
}

/** @param {{id: string, onClose: () => void, onEnd: () => void}} props */
function Dialog({ id, onClose, onEnd }) {
  const { value, error } = useAnswer((signal) => get("/console/api/session/legacy", { query: { id }, signal }), [id]);
  const [busy, setBusy] = useState(false);
  const [failed, setFailed] = useState(/** @type {Error | undefined} */ (undefined));
  const end = async () => {
    setBusy(true);
    try {
      await ask("/console/api/session/end", { method: "POST", query: { id } });
      onClose();
      onEnd();
    } catch (problem) {
      setFailed(/** @type {Error} */ (problem));
    }
    setBusy(false);
  };
  return html`<${Ask} title="Close session ${id}?" action="Close the session" danger busy=${busy} disabled=${!value} onYes=${end} onNo=${onClose}>
    <p>The client will lose its ephemeral nodes, locks and watches, and must open a new session.</p>
    <${Problem} error=${failed ?? error} />
    ${value && html`<${Legacy} legacy=${value} />`}
  <//>`;
}

/** @param {{legacy: {ephemerals: number, hidden?: number, paths: string[], passes: Pass[], missing: import("./client.js").Missing[]}}} props */
function Legacy({ legacy }) {
  const { paths, passes } = legacy;
  const more = legacy.ephemerals - paths.length - (legacy.hidden ?? 0);
  return html`<p><b>${legacy.ephemerals ? ephemerals(legacy.ephemerals) : "No nodes"}</b> will be deleted.</p>
    ${paths.length > 0 && html`<ul class="paths">${paths.map((path) => html`<li class="mono">${visiblePath(path)}</li>`)}${more > 0 && html`<li>and ${count(more)} more</li>`}</ul>`}
    <${Hidden} count=${legacy.hidden} what="node" />
    ${passes.map(
      ({ path, recipe, to }) => html`<p>
        The ${recipe} <${PathLink} path=${path} /> ${to.length ? "will pass to " : "will not pass to a waiter now"}${to.map((next, i) => html`${i ? ", " : ""}${next.label && html`<b>${visible(next.label)}</b>, session `}<span class="mono">${next.session}</span> ${next.client && html`<${From} client=${next.client} />`}`)}.
      </p>`,
    )}
    <${Missings} missing=${legacy.missing} />`;
}
