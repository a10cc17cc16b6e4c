// Deletes a node, after showing what will be deleted with it.

import { get } from "../lib/api.js";
import { bytes, count, noun, visiblePath } from "../lib/format.js";
import { go } from "../lib/route.js";
import { Ask, Problem } from "../lib/widgets.js";
import { html, useEffect, useRef, useState } from "../vendor/preact.js";
import { toNodes } from "./names.js";
import { isConflict, work } from "./nodework.js";
import { nameOf, parentOf } from "./tree-place.js";

/**
 * The size of a subtree, as measured by the server. `digest` identifies its set of nodes.
 * @typedef {{nodes: number, denied: number, digest: string, bytes: number, ephemerals: number, holders: {session: string, ephemerals: number, example: string}[]}} Measured
 */

const many = 100; // to delete more nodes than this, the user must type the node's name

/**
 * onConflict reads the node again after another client has changed it.
 * @param {{node: import("./noderead.js").Read, onClose: () => void, onChange: () => void, onConflict: () => Promise<void>}} props
 */
export function Delete({ node, onClose, onChange, onConflict }) {
  const { path } = node;
  const [conflicts, setConflicts] = useState(0);
  const [refused, setRefused] = useState(node.stat); // of the last attempt that had a conflict
  const [what, setWhat] = useState(/** @type {Measured | undefined} */ (undefined));
  const [watchers, setWatchers] = useState(0);
  const [seen, setSeen] = useState(0);
  const [typed, setTyped] = useState("");
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState(/** @type {Error | undefined} */ (undefined));
  const stop = useRef(new AbortController());
  useEffect(() => () => stop.current.abort(), []);
  useEffect(() => {
    const { signal } = stop.current;
    work("/console/api/node/below", { query: { path }, signal }, setSeen)
      .then(setWhat)
      .catch((failure) => signal.aborted || setError(failure));
    get("/console/api/watchers", { query: { path }, signal })
      .then((answer) => {
        const sessions = new Set(answer.watchers.map((/** @type {{session: string}} */ one) => one.session));
        setWatchers(sessions.size + answer.total - answer.watchers.length);
      })
      .catch(() => {}); // the watcher count is optional, so errors are ignored
  }, [conflicts]);
  const name = nameOf(path);
  const { czxid, version } = node.stat;
  const changing = czxid === refused.czxid && version !== refused.version; // a heartbeat never keeps its version until the user confirms
  const yes = async () => {
    setBusy(true);
    setSeen(0);
    setError(undefined);
    const body = { path, czxid, version: changing ? undefined : version, below: what && what.nodes > 1, digest: what?.digest };
    try {
      await work("/console/api/node/delete", { body, signal: stop.current.signal }, setSeen);
      go(toNodes({ path: parentOf(path) }));
      onClose();
    } catch (failure) {
      setError(/** @type {Error} */ (failure));
      if (isConflict(failure)) {
        setRefused(node.stat);
        await onConflict();
        setWhat(undefined);
        setSeen(0);
        setTyped("");
        setConflicts(conflicts + 1);
      }
      setBusy(false);
    }
    onChange();
  };
  const close = () => {
    if (busy) onChange(); // some nodes have already been deleted
    onClose();
  };
  const nodes = what ? noun(what.nodes, "node") : "";
  const sure = what && (what.nodes <= many || typed === name || typed === visiblePath(name));
  return html`<${Ask} title=${`Delete ${visiblePath(path)}?`} action=${`Delete ${nodes}`} danger busy=${busy} disabled=${!sure} onYes=${yes} onNo=${close}>
    ${!what && !error && html`<p role="status">Counting the nodes to delete… ${seen > 0 && count(seen)}</p>`}
    ${
      what &&
      html`<p><b>${nodes}</b> with ${bytes(what.bytes)} of data will be deleted${what.nodes > 1 ? " (this node and all its descendants)" : ""}.
        ${what.denied > 0 && ` You do not have permission to read ${count(what.denied)} of them.`}
        ${watchers > 0 && ` ${noun(watchers, "client")} ${watchers === 1 ? "is" : "are"} watching this node.`}</p>`
    }
    ${
      what &&
      what.ephemerals > 0 &&
      html`<div class="notice warn"><div>This includes ${noun(what.ephemerals, "ephemeral node")} owned by ${noun(what.holders.length, "live session")}. Clients may depend on ephemeral nodes for locks or service discovery.
        <ul>${what.holders
          .slice(0, 5)
          .map(
            (one) =>
              html`<li><span class="mono">${one.session}</span> owns ${count(one.ephemerals)}, such as <span class="mono">${visiblePath(one.example)}</span></li>`,
          )}</ul></div></div>`
    }
    ${
      what &&
      what.nodes > many &&
      html`<p><label>Type the name <b class="mono">${visiblePath(name)}</b> to confirm${" "}
        <input value=${typed} autocomplete="off" onInput=${(/** @type {any} */ event) => setTyped(event.target.value)} /></label></p>`
    }
    ${busy && html`<p role="status">${count(seen)} deleted. Cancel stops the deletion but does not restore deleted nodes.</p>`}
    <${Problem} error=${error} />
    ${changing && html`<p class="notice warn">The value has changed. If you confirm again, the node is deleted even if its value keeps changing.</p>`}
    ${conflicts > 0 && what && html`<p class="dim">The nodes have been counted again. If they keep changing, stop their clients or use <code>troupe cli deleteall</code>.</p>`}
  <//>`;
}
