// Deletes a node, after showing what will be deleted with it.

import { get } from "../lib/api.js";
import { bytes, count, noun, visible } from "../lib/format.js";
import { go } from "../lib/route.js";
import { Ask, Problem } from "../lib/widgets.js";
import { html, useEffect, useRef, useState } from "../vendor/preact.js";
import { toNodes } from "./names.js";
import { work } from "./nodework.js";
import { nameOf, parentOf } from "./tree-place.js";

/**
 * The size of a subtree, as measured by the server.
 * @typedef {{nodes: number, bytes: number, ephemerals: number, holders: {session: string, ephemerals: number, example: string}[]}} Measured
 */

const many = 100; // to delete more nodes than this, the user must type the node's name

/** @param {{path: string, self: string, onClose: () => void, onChange: () => void}} props */
export function Delete({ path, self, onClose, onChange }) {
  const [what, setWhat] = useState(/** @type {Measured | undefined} */ (undefined));
  const [watchers, setWatchers] = useState(0);
  const [seen, setSeen] = useState(0);
  const [typed, setTyped] = useState("");
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState(/** @type {Error | undefined} */ (undefined));
  const stop = useRef(new AbortController());
  useEffect(() => {
    const { signal } = stop.current;
    work("/console/api/node/below", { query: { path }, signal }, setSeen)
      .then(setWhat)
      .catch((failure) => signal.aborted || setError(failure));
    get("/console/api/watchers", { query: { path }, signal })
      .then((answer) => {
        const sessions = new Set(answer.watchers.map((/** @type {{session: string}} */ one) => one.session));
        sessions.delete(self);
        setWatchers(sessions.size + answer.total - answer.watchers.length);
      })
      .catch(() => {}); // the watcher count is optional, so errors are ignored
    return () => stop.current.abort();
  }, [path]);
  const name = nameOf(path);
  const yes = async () => {
    setBusy(true);
    setSeen(0);
    try {
      await work("/console/api/node/delete", { body: { path, below: what && what.nodes > 1 }, signal: stop.current.signal }, setSeen);
      go(toNodes({ path: parentOf(path) }));
      onClose();
    } catch (failure) {
      setError(/** @type {Error} */ (failure));
      setBusy(false);
    }
    onChange();
  };
  const close = () => {
    if (busy) onChange(); // some nodes have already been deleted
    onClose();
  };
  const nodes = what ? noun(what.nodes, "node") : "";
  const sure = what && (what.nodes <= many || typed === name);
  return html`<${Ask} title=${`Delete ${visible(path)}?`} action=${`Delete ${nodes}`} danger busy=${busy} disabled=${!sure} onYes=${yes} onNo=${close}>
    ${!what && !error && html`<p role="status">Counting the nodes to delete… ${seen > 0 && count(seen)}</p>`}
    ${
      what &&
      html`<p><b>${nodes}</b> with ${bytes(what.bytes)} of data will be deleted${what.nodes > 1 ? " (this node and all its descendants)" : ""}.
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
              html`<li><span class="mono">${one.session}</span> owns ${count(one.ephemerals)}, such as <span class="mono">${visible(one.example)}</span></li>`,
          )}</ul></div></div>`
    }
    ${
      what &&
      what.nodes > many &&
      html`<p><label>Type the name <b class="mono">${visible(name)}</b> to confirm${" "}
        <input value=${typed} autocomplete="off" onInput=${(/** @type {any} */ event) => setTyped(event.target.value)} /></label></p>`
    }
    ${busy && html`<p role="status">${count(seen)} deleted. Cancel stops the deletion but does not restore deleted nodes.</p>`}
    <${Problem} error=${error} />
  <//>`;
}
