// The history of a node: its earlier values and its deleted children.

import { ask, get } from "../lib/api.js";
import { ago, bytes, time, visible } from "../lib/format.js";
import { Problem, useAnswer } from "../lib/widgets.js";
import { html, useState } from "../vendor/preact.js";
import { codec, compare, formOf } from "./edit.js";
import { Difference } from "./editdiff.js";
import { Deleted } from "./historydeleted.js";
import { Session } from "./nodeusers.js";
import { open } from "./value.js";

/**
 * Changes as returned by /history, newest first.
 * @typedef {{zxid: string, time_ms: number, path: string, change: "created" | "changed" | "deleted" | "acl", version: number, bytes: number,
 *   session?: string, user?: string, address?: string, put_back?: boolean, session_ended?: boolean, from_snapshot?: boolean,
 *   swept?: string}} Change
 * @typedef {{changes: Change[], more: boolean, reaches_time_ms: number, notes?: string[]}} Changes
 */

/** @param {string} path @param {string} zxid */
export async function valueAt(path, zxid) {
  const stored = new Uint8Array(await (await ask("/history/value", { query: { path, zxid } })).arrayBuffer());
  return { stored, value: await open(stored, false) };
}

/**
 * Compares the values at two zxids, as text if both are text and as hex otherwise.
 * @param {string} path
 * @param {string} from
 * @param {string} upto
 */
async function between(path, from, upto) {
  const [a, b] = await Promise.all([valueAt(path, from), valueAt(path, upto)]);
  const form = formOf(a) === "text" && formOf(b) === "text" ? "text" : "hex";
  return compare(codec(a, form).shown, codec(b, form).shown);
}

/** @param {{node: import("./noderead.js").Read, canWrite: boolean, onWrite: (bytes: Uint8Array) => Promise<void>, onChange: () => void}} props */
export function History({ node, canWrite, onWrite, onChange }) {
  const { path } = node;
  const [limit, setLimit] = useState(50);
  const { value, error, busy } = useAnswer(
    (signal) => /** @type {Promise<Changes>} */ (get("/history", { query: { path, limit }, signal })),
    [path, limit, node.stat.mzxid],
  );
  const values = (value?.changes ?? []).filter(({ change }) => change === "created" || change === "changed");
  const [picked, setPicked] = useState({ from: "", upto: "" });
  const upto = values.some(({ zxid }) => zxid === picked.upto) ? picked.upto : values[0]?.zxid;
  const from = values.some(({ zxid }) => zxid === picked.from) ? picked.from : (values[1] ?? values[0])?.zxid;
  const difference = useAnswer(async () => (from && upto && from !== upto ? between(path, from, upto) : undefined), [path, from, upto]);
  const [failed, setFailed] = useState(/** @type {Error | undefined} */ (undefined));
  const back = async (/** @type {string} */ zxid) => {
    try {
      const { stored } = await valueAt(path, zxid);
      await onWrite(stored);
      setFailed(undefined);
    } catch (failure) {
      setFailed(/** @type {Error} */ (failure));
    }
  };
  const pick = (/** @type {"from" | "upto"} */ end, /** @type {Change} */ { zxid, version }) => html`<td><input type="radio" name=${end}
    aria-label=${`${end === "from" ? "Compare from" : "Compare to"} version ${version}`} checked=${zxid === (end === "from" ? from : upto)}
    onChange=${() => setPicked({ from: from ?? "", upto: upto ?? "", [end]: zxid })} /></td>`;
  return html`<section aria-label="History" class="history">
    <h3>History</h3>
    <${Problem} error=${error ?? failed} />
    ${busy && !value && html`<p role="status">Reading the transaction log…</p>`}
    ${value && !value.changes.length && html`<p class="dim">The transaction log has no entries for this node.</p>`}
    ${
      values.length > 0 &&
      html`<div class="scroll"><table>
      <thead><tr><th>From</th><th>To</th><th>Version</th><th>Time</th><th>Changed by</th><th class="n">Size</th><th></th></tr></thead>
      <tbody>${values.map(
        (one) => html`<tr>
        ${pick("from", one)}${pick("upto", one)}
        <td>${one.version}${one.change === "created" && " created"}${one.put_back && " restored"}</td>
        <td title=${one.time_ms ? time(one.time_ms) : undefined}>${one.time_ms ? ago(one.time_ms) : "unknown"}</td>
        <td>${[...new Set([one.user, one.address])]
          .filter(Boolean)
          .map((text) => visible(text ?? ""))
          .join(" ")} ${one.session && html`<${Session} id=${one.session} />`}</td>
        <td class="n">${bytes(one.bytes)}</td>
        <td>${canWrite && one.zxid !== node.stat.mzxid && html`<button type="button" class="link" onClick=${() => back(one.zxid)}>Restore this value</button>`}</td>
      </tr>`,
      )}</tbody></table></div>`
    }
    <${Problem} error=${difference.error} />
    ${difference.value && html`<${Difference} lines=${difference.value.lines} name="Difference between two versions" />`}
    ${value?.more && html`<p><button type="button" disabled=${busy} onClick=${() => setLimit(Math.min(10 * limit, 10_000))}>Show older versions</button></p>`}
    ${value && !value.more && value.reaches_time_ms > 0 && html`<p class="dim">The transaction log goes back to ${time(value.reaches_time_ms)}.</p>`}
    ${value?.notes?.map((note) => html`<p class="dim">${visible(note)}</p>`)}
    <${Deleted} path=${path} canWrite=${canWrite} onChange=${onChange} />
  </section>`;
}
