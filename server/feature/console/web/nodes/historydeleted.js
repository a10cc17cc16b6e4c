// Lists, shows and restores deleted nodes.

import { get, lines } from "../lib/api.js";
import { ago, bytes, count, noun, time, visible, visiblePath, whyDeleted } from "../lib/format.js";
import { go } from "../lib/route.js";
import { Ask, Problem, useAnswer } from "../lib/widgets.js";
import { html, useEffect, useState } from "../vendor/preact.js";
import { Rows } from "./find-rows.js";
import { valueAt } from "./history.js";
import { Name, Path, spoken, toNodes } from "./names.js";
import { Session } from "./nodeusers.js";
import { nameOf, parentOf } from "./tree-place.js";
import { ValueView } from "./valueview.js";

/**
 * @typedef {import("./history.js").Change} Change
 * @typedef {{zxid: string, time_ms: number, session?: string, total: number, nodes: Change[], notes?: string[]}} Listing the response of /history/deleted
 */

const pageSize = 1000; // nodes in a Listing
const maxLimit = 10_000; // of /history

/** The deleted children of a node. @param {{path: string, canWrite: boolean, onChange: () => void}} props */
export function Deleted({ path, canWrite, onChange }) {
  const [limit, setLimit] = useState(0);
  const { value, error, busy, again } = useAnswer(
    async (signal) =>
      limit
        ? /** @type {import("./history.js").Changes} */ (await get("/history", { query: { path, deleted: true, limit }, signal }))
        : undefined,
    [path, limit],
  );
  if (!limit) return html`<p><button type="button" onClick=${() => setLimit(100)}>Find deleted children</button></p>`;
  const restored = () => {
    again();
    onChange();
  };
  return html`<h3>Deleted children</h3>
    <${Problem} error=${error} />
    ${busy && html`<p role="status">Reading the transaction log…</p>`}
    ${value && !value.changes.length && html`<p class="dim">No deleted children found.</p>`}
    <ul class="plain">${value?.changes.map(
      (
        one,
      ) => html`<li key=${one.path} class="row"><a class="mono" href=${toNodes({ path: one.path, show: "deleted", deletion: one.zxid })}><${Name} name=${nameOf(one.path)} /></a>
      <span class="dim">${one.time_ms > 0 && ago(one.time_ms)} ${one.session && html`by <${Session} id=${one.session} />`} ${visible(one.user ?? "")} ${whyDeleted(one)}</span>
      ${canWrite && html`<${Restore} path=${one.path} zxid=${one.zxid} onDone=${restored} />`}</li>`,
    )}</ul>
    ${value?.more && limit === maxLimit && html`<p class="dim">Older deletions are not listed. To read one, go to its path.</p>`}
    <p class="row">
      ${value?.more && limit < maxLimit && html`<button type="button" onClick=${() => setLimit(10 * limit)}>Find older deletions</button>`}
      <button type="button" disabled=${busy} onClick=${again}>Search again</button>
    </p>`;
}

/**
 * A subtree as it was before its latest deletion. In the URL, `old` is the selected node, `skip` the start of the page, and
 * `deletion` the zxid that the deletion must have.
 * @param {{path: string, query: Record<string, string>, canWrite: boolean}} props
 */
export function DeletedTree({ path, query, canWrite }) {
  const skip = Number(query.skip) || 0;
  const { value, error } = useAnswer(
    (signal) => /** @type {Promise<Listing>} */ (get("/history/deleted", { query: { path, skip, zxid: query.deletion }, signal })),
    [path, skip, query.deletion],
  );
  const nodes = value?.nodes ?? [];
  const selected = nodes.find((one) => one.path === query.old) ?? nodes[0];
  const rows = nodes.map((one) => ({
    key: one.path,
    href: toNodes({ ...query, old: one.path }),
    name: one.path.split("/").map(spoken).join("/"),
    title: visiblePath(one.path),
    content: html`<span class="found"><${Path} path=${one.path} /></span><span class="end dim">${bytes(one.bytes)}</span>`,
  }));
  const page = (/** @type {number} */ at) => toNodes({ path, show: "deleted", deletion: value?.zxid, skip: String(Math.max(at, 0)) });
  return html`<div class="two nodes">
    <section class="card" aria-label="Deleted nodes">
      <header><h1>Deleted: <span class="mono"><${Path} path=${path} /></span></h1></header>
      <${Problem} error=${error} />
      ${!value && !error && html`<p role="status">Reading the deleted nodes…</p>`}
      ${value && html`<p class="dim">${noun(value.total, "node")}, deleted at ${time(value.time_ms)} ${value.session && html`by <${Session} id=${value.session} />`}</p>`}
      <${Notes} notes=${value?.notes} />
      ${selected && html`<${Rows} label="Deleted nodes" rows=${rows} current=${selected.path} />`}
      <p class="row">
        ${skip > 0 && html`<a href=${page(skip - pageSize)}>previous</a>`}
        ${value && skip + nodes.length < value.total && html`<a href=${page(skip + nodes.length)}>next</a>`}
        <a href=${toNodes({ path: parentOf(path), show: "history" })}>History of its parent</a>
        ${value && canWrite && html`<${Restore} path=${path} zxid=${value.zxid} onDone=${() => go(toNodes({ path }))} />`}
      </p>
    </section>
    ${selected && html`<${OldValue} key=${selected.path} node=${selected} />`}
  </div>`;
}

/** @param {{node: Change}} props */
function OldValue({ node: { path, zxid, version, time_ms: changed } }) {
  const { value: old, error } = useAnswer(() => valueAt(path, zxid), [path, zxid]);
  return html`<section class="card node" aria-label="Deleted node">
    <header>
      <h2 class="mono"><${Path} path=${path} /></h2>
      <span class="dim">deleted · version ${count(version)} · changed at ${time(changed)}</span>
    </header>
    <${Problem} error=${error} />
    ${old && html`<${ValueView} path=${path} value=${old.value} size=${old.stored.length} whole=${async () => old.stored} />`}
  </section>`;
}

/** @param {{notes?: string[]}} props */
const Notes = ({ notes = [] }) => notes.map((note) => html`<p class="notice warn">${visible(note)}</p>`);

/** @param {{path: string, zxid: string, onDone: () => void}} props zxid is that of the deletion */
function Restore({ path, zxid, onDone }) {
  const [asking, setAsking] = useState(false);
  return html`<button type="button" class="link" onClick=${() => setAsking(true)}>Restore</button>
    ${asking && html`<${PutBack} path=${path} zxid=${zxid} onClose=${() => setAsking(false)} onDone=${onDone} />`}`;
}

/** @typedef {{nodes: number, missing: number, missing_bytes: number, existing_nodes: number, put: number, examples: string[], other_users?: string[], notes?: string[], finished: boolean, error?: string}} Undeletion */

/** @param {{path: string, zxid: string, onClose: () => void, onDone: () => void}} props */
function PutBack({ path, zxid, onClose, onDone }) {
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
      { method: "POST", query: { path, zxid, dry_run: dry } },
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
  return html`<${Ask} title=${`Restore ${visiblePath(path)}?`} action=${plan ? `Restore ${noun(plan.missing, "node")}` : "Restore"} busy=${busy}
    disabled=${!plan || !!error} onYes=${yes} onNo=${onClose}>
    ${!plan && !error && html`<p role="status">Reading the deleted nodes…</p>`}
    ${
      plan &&
      html`<p>${noun(plan.missing, "node")} (${bytes(plan.missing_bytes)}) will be restored, with versions, timestamps and ACLs as of the deletion.
      ${plan.existing_nodes > 0 && ` ${noun(plan.existing_nodes, "existing node")} will not be changed.`}</p>
      <${Notes} notes=${plan.notes} />
      ${plan.other_users && html`<p role="alert">The ACLs admit users that do not own this subtree: ${visible(plan.other_users.join(", "))}.</p>`}
      <ul class="plain mono">${plan.examples.map((one) => html`<li>${visiblePath(one)}</li>`)}</ul>`
    }
    ${busy && html`<p role="status">${count(done)} restored…</p>`}
    <${Problem} error=${error} />
  <//>`;
}
