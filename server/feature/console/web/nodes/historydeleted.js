// Lists and restores deleted children.

import { get, lines } from "../lib/api.js";
import { ago, bytes, count, noun, visible, whyDeleted } from "../lib/format.js";
import { Ask, Problem, useAnswer } from "../lib/widgets.js";
import { html, useEffect, useState } from "../vendor/preact.js";
import { Name } from "./names.js";
import { Session } from "./nodeusers.js";
import { nameOf, parentOf } from "./tree-place.js";

/** @typedef {import("./history.js").Change} Change */

/**
 * Returns the children whose last change is a deletion. It omits ephemeral nodes that were deleted because their session ended.
 * @param {Change[]} changes newest first @param {string} path
 */
export function gone(changes, path) {
  const seen = new Set();
  return changes.filter((one) => {
    if (one.change === "acl" || one.path === path || parentOf(one.path) !== path || seen.has(one.path)) return false;
    seen.add(one.path);
    return one.change === "deleted" && !one.session_ended;
  });
}

/** @param {{path: string, canWrite: boolean, onChange: () => void}} props */
export function Deleted({ path, canWrite, onChange }) {
  const [asked, setAsked] = useState("");
  const [putting, setPutting] = useState("");
  const on = asked === path;
  const { value, error, busy, again } = useAnswer(
    async (signal) => (on ? get("/history", { query: { path, all: true, limit: 10_000 }, signal }) : undefined),
    [path, on],
  );
  if (!on) return html`<p><button type="button" onClick=${() => setAsked(path)}>Find deleted children</button></p>`;
  const list = value ? gone(value.changes, path) : [];
  return html`<h3>Deleted children</h3>
    <${Problem} error=${error} />
    ${busy && !value && html`<p role="status">Reading the transaction log…</p>`}
    ${value && !list.length && html`<p class="dim">No deleted children found in ${value.more ? "the last 10,000 changes" : "the transaction log"}.</p>`}
    <ul class="plain">${list.map(
      (one) => html`<li class="row"><span class="mono"><${Name} name=${nameOf(one.path)} /></span>
      <span class="dim">${one.time_ms > 0 && ago(one.time_ms)} ${one.session && html`by <${Session} id=${one.session} />`} ${visible(one.user ?? "")} ${whyDeleted(one)}</span>
      ${canWrite && html`<button type="button" class="link" onClick=${() => setPutting(one.path)}>Restore</button>`}</li>`,
    )}</ul>
    ${
      putting &&
      html`<${PutBack} path=${putting} onClose=${() => setPutting("")} onDone=${() => {
        again();
        onChange();
      }} />`
    }`;
}

/** @typedef {{nodes: number, missing: number, missing_bytes: number, existing_nodes: number, put: number, examples: string[], other_users?: string[], finished: boolean, error?: string}} Undeletion */

/** @param {{path: string, onClose: () => void, onDone: () => void}} props */
function PutBack({ path, onClose, onDone }) {
  const [plan, setPlan] = useState(/** @type {Undeletion | undefined} */ (undefined));
  const [done, setDone] = useState(0);
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState(/** @type {Error | undefined} */ (undefined));
  /** @param {boolean} dry @param {(line: Undeletion) => void} each */
  const undelete = async (dry, each) => {
    /** @type {Undeletion | undefined} */
    let last;
    await lines(
      "/undelete",
      (line) => {
        last = line;
        each(line);
      },
      { method: "POST", query: { path, dry_run: dry } },
    );
    if (last?.error || !last?.finished)
      throw new Error(last?.error ?? "The connection to the server was lost before the restore finished.");
  };
  useEffect(() => {
    undelete(true, setPlan).catch(setError);
  }, [path]);
  const yes = async () => {
    setBusy(true);
    try {
      await undelete(false, (line) => setDone(line.put));
      onDone();
      onClose();
    } catch (failure) {
      setError(/** @type {Error} */ (failure));
      setBusy(false);
    }
  };
  return html`<${Ask} title=${`Restore ${visible(path)}?`} action=${plan ? `Restore ${noun(plan.missing, "node")}` : "Restore"} busy=${busy}
    disabled=${!plan || !!error} onYes=${yes} onNo=${onClose}>
    ${!plan && !error && html`<p role="status">Reading the deleted nodes…</p>`}
    ${
      plan &&
      html`<p>${noun(plan.missing, "node")} (${bytes(plan.missing_bytes)}) will be restored, with versions, timestamps and ACLs as of the deletion.
      ${plan.existing_nodes > 0 && ` ${noun(plan.existing_nodes, "existing node")} will not be changed.`}</p>
      ${plan.other_users && html`<p role="alert">The ACLs admit users that do not own this subtree: ${visible(plan.other_users.join(", "))}.</p>`}
      <ul class="plain mono">${plan.examples.map((one) => html`<li>${visible(one)}</li>`)}</ul>`
    }
    ${busy && html`<p role="status">${count(done)} restored…</p>`}
    <${Problem} error=${error} />
  <//>`;
}
