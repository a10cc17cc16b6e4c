// Displays and edits the ACL of a node.

import { count, noun, visible, visiblePath } from "../lib/format.js";
import { Ask, Problem } from "../lib/widgets.js";
import { html, useEffect, useMemo, useRef, useState } from "../vendor/preact.js";
import { inWords, permissions } from "./aclwords.js";
import { isConflict, work } from "./nodework.js";

/** @typedef {import("./noderead.js").Grant & {password?: string}} Entry */

/** @param {{acl: import("./noderead.js").Grant[]}} props */
export function Rights({ acl }) {
  if (!acl.length) return "no permission to read the ACL";
  return html`<ul class="plain">${inWords(acl).map((sentence) => html`<li>${sentence}</li>`)}</ul>`;
}

const schemes = {
  world: "everyone",
  digest: "digest user",
  ip: "IP address",
  auth: "current user",
  x509: "X.509 certificate",
  sasl: "SASL user",
};

/**
 * onConflict reads the node again after another client has changed it.
 * @param {{node: import("./noderead.js").Read, onClose: () => void, onDone: () => void, onConflict: () => Promise<void>}} props
 */
export function EditRights({ node, onClose, onDone, onConflict }) {
  const [entries, setEntries] = useState(/** @type {Entry[]} */ (node.acl));
  const [conflicts, setConflicts] = useState(0);
  const reviewed = useMemo(() => node, [conflicts]); // has the ACL that the user replaces
  const { czxid, aversion } = reviewed.stat;
  const [below, setBelow] = useState(false);
  const [foreseen, setForeseen] = useState(
    /** @type {{locks_out: boolean, nodes: number, same: number, denied: number, digest?: string} | undefined} */ (undefined),
  );
  const [sure, setSure] = useState(false);
  const [seen, setSeen] = useState(0);
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState(/** @type {Error | undefined} */ (undefined));
  const [left, setLeft] = useState(/** @type {{left: number, nodes: number, why: string[]} | undefined} */ (undefined));
  const stop = useRef(new AbortController());
  useEffect(() => () => stop.current.abort(), []);
  /** @param {number} i @param {Partial<Entry>} change */
  const set = (i, change) => {
    setEntries(entries.map((one, at) => (at === i ? { ...one, ...change } : one)));
    setForeseen(undefined);
  };
  const body = { path: node.path, czxid, aversion, acl: entries, below, digest: foreseen?.digest };
  const yes = async () => {
    const { signal } = stop.current;
    setBusy(true);
    setError(undefined);
    setSeen(0);
    try {
      if (!foreseen) {
        const answer = await work("/console/api/node/acl/preview", { body, signal }, setSeen);
        setForeseen(answer);
        setSure(false);
        if (below || answer.locks_out) return;
      }
      const done = await work("/console/api/node/acl", { body, signal }, setSeen);
      onDone();
      if (done.left) setLeft(done);
      else onClose();
    } catch (failure) {
      if (!signal.aborted) setError(/** @type {Error} */ (failure));
      if (isConflict(failure)) {
        await onConflict();
        setForeseen(undefined);
        setConflicts(conflicts + 1);
      }
    } finally {
      setBusy(false);
    }
  };
  if (left)
    return html`<${Ask} title="Some ACLs were not changed" action="Close" onYes=${onClose} onNo=${onClose}>
      <p>${noun(left.nodes, "node")} changed, ${count(left.left)} not changed:</p>
      <ul>${left.why.map((reason) => html`<li>${visible(reason)}</li>`)}</ul>
    <//>`;
  const action = !foreseen && below ? "Preview" : foreseen && below ? `Change ${noun(foreseen.nodes - foreseen.same, "node")}` : "Save";
  return html`<${Ask} title=${`Edit the ACL of ${visiblePath(node.path)}`} action=${action} busy=${busy} disabled=${!entries.length || (foreseen?.locks_out && !sure)}
    onYes=${yes} onNo=${onClose}>
    ${entries.map(
      (one, i) => html`<${Row} entry=${one} onChange=${(/** @type {Partial<Entry>} */ change) => set(i, change)}
      onRemove=${() => {
        setEntries(entries.filter((_, at) => at !== i));
        setForeseen(undefined);
      }} />`,
    )}
    <p><button type="button" onClick=${() => setEntries([...entries, { scheme: "digest", id: "", perms: "r", password: "" }])}>Add entry</button></p>
    <p><label class="check"><input type="checkbox" checked=${below} onChange=${(/** @type {any} */ event) => {
      setBelow(event.target.checked);
      setForeseen(undefined);
    }} /> Apply the same ACL to all descendants</label></p>
    ${busy && html`<p role="status">${seen ? `${count(seen)} nodes…` : "…"}</p>`}
    ${
      foreseen &&
      below &&
      html`<p role="status">${noun(foreseen.nodes, "node")}, of which ${count(foreseen.same)} already ${foreseen.same === 1 ? "has" : "have"} this ACL${foreseen.denied ? `. You do not have permission to read ${noun(foreseen.denied, "node")}` : ""}.</p>`
    }
    ${
      foreseen?.locks_out &&
      html`<div class="notice bad" role="alert"><div>This ACL locks you out: none of your identities will have permission to change it again.
        <label class="check"><input type="checkbox" checked=${sure} onChange=${(/** @type {any} */ event) => setSure(event.target.checked)} /> Change it anyway</label></div></div>`
    }
    <${Problem} error=${error} />
    ${conflicts > 0 && html`<p>The current ACL of this node, which yours replaces:</p><${Rights} acl=${reviewed.acl} />`}
  <//>`;
}

/** @param {{entry: Entry, onChange: (change: Partial<Entry>) => void, onRemove: () => void}} props */
function Row({ entry, onChange, onRemove }) {
  const named = entry.scheme !== "world" && entry.scheme !== "auth";
  const fresh = entry.scheme === "digest" && !entry.id.includes(":");
  const scheme = (/** @type {any} */ event) => onChange({ scheme: event.target.value, id: event.target.value === "world" ? "anyone" : "" });
  return html`<fieldset class="row">
    <select aria-label="ACL scheme" value=${entry.scheme} onChange=${scheme}>
      ${Object.entries({ [entry.scheme]: entry.scheme, ...schemes }).map(([name, words]) => html`<option value=${name}>${words}</option>`)}
    </select>
    ${named && html`<input aria-label="User" class="mono" value=${entry.id} onInput=${(/** @type {any} */ event) => onChange({ id: event.target.value })} required />`}
    ${
      fresh &&
      html`<input type="password" aria-label="Password for this user" placeholder="password" autocomplete="new-password" required
      value=${entry.password ?? ""} onInput=${(/** @type {any} */ event) => onChange({ password: event.target.value })} />`
    }
    <button type="button" class="end" aria-label="Remove this entry" onClick=${onRemove}>Remove</button>
    <div class="row whole">${Object.entries(permissions).map(
      ([letter, words]) => html`<label class="check"><input type="checkbox" checked=${entry.perms.includes(letter)}
        onChange=${() => onChange({ perms: entry.perms.includes(letter) ? entry.perms.replace(letter, "") : entry.perms + letter })} /> ${words}</label>`,
    )}</div>
  </fieldset>`;
}
