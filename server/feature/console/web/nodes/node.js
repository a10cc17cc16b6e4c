// The node details pane: the value and metadata of a node.

import { Failure } from "../lib/api.js";
import { CopyButton } from "../lib/copy.js";
import { visiblePath } from "../lib/format.js";
import { to, usePlace } from "../lib/route.js";
import { Problem } from "../lib/widgets.js";
import { html, useEffect, useState } from "../vendor/preact.js";
import { EditRights } from "./acl.js";
import { baseOf, Editor, formOf, sameRevision, save } from "./edit.js";
import { forget, kept, paths, saved } from "./editdraft.js";
import { History } from "./history.js";
import { decoded, NodeLink, Path } from "./names.js";
import { Create } from "./nodecreate.js";
import { Delete } from "./nodedelete.js";
import { useKeys } from "./nodekeys.js";
import { read, useNode } from "./noderead.js";
import { Facts, Summary, Warnings } from "./nodestat.js";
import { bytesOf, open } from "./value.js";
import { ValueView } from "./valueview.js";

/**
 * @typedef {{path: string, start: import("./edit.js").Base, form: import("./edit.js").Form, acl: import("./noderead.js").Grant[],
 *   typed?: string}} Editing
 */

/**
 * onChange is called after the user creates, deletes or changes a node in this pane.
 * @param {{path: string, me: import("../app.js").Me, canWrite: boolean, onChange: () => void}} props
 */
export function Node({ path, me, canWrite, onChange }) {
  const { node, error, newer, load, put } = useNode(path);
  const [editing, setEditing] = useState(/** @type {Editing | undefined} */ (undefined));
  const [problem, setProblem] = useState(/** @type {Error | undefined} */ (undefined));
  const [dialog, setDialog] = useState("");
  const { query } = usePlace();
  const draft = kept(path);
  const edited = editing?.path === path ? editing : undefined;
  const last = saved.get(path);
  const undo = node && last && sameRevision(last.stat, node.stat) ? last : undefined;

  useEffect(() => {
    setProblem(undefined);
    setEditing(undefined); // the draft has the text from here on
  }, [path]);
  useEffect(() => {
    if (!node) setDialog("");
  }, [!node]);

  const edit = async () => {
    try {
      if (draft) {
        const stored = bytesOf(draft.stored);
        const start = { czxid: draft.czxid, version: draft.version, stored, value: await open(stored, false) };
        setEditing({ path, start, form: draft.form, acl: draft.acl, typed: draft.text });
        return;
      }
      const now = await read(path, true);
      put(now);
      setEditing({ path, start: baseOf(now), form: formOf(now), acl: now.acl });
    } catch (failure) {
      setProblem(/** @type {Error} */ (failure));
    }
  };
  /** @param {import("./noderead.js").Stat} stat @param {Uint8Array} old */
  const done = async (stat, old) => {
    saved.set(path, { stat, old });
    await load(true);
    setEditing(undefined);
    setProblem(undefined);
    onChange();
  };
  /**
   * Writes a value. The server rejects the write if the node no longer has the given revision.
   * @param {Uint8Array} bytes
   * @param {import("./edit.js").Revision} revision
   */
  const write = async (bytes, revision) => {
    const { stored } = await read(path, true);
    await done(await save(path, bytes, revision), stored);
  };
  const back = () => undo && write(undo.old, undo.stat).catch(setProblem);
  useKeys((event) => {
    const inField = event.target instanceof Element && event.target.closest("input, textarea, select");
    if (!undo || edited || !canWrite || inField || !(event.ctrlKey || event.metaKey) || event.shiftKey || event.key !== "z") return;
    event.preventDefault();
    back();
  });

  const changed = () => {
    load();
    onChange();
  };
  const reload = () => {
    setEditing(undefined);
    changed();
  };
  const discard = () => {
    forget(path);
    changed();
  };
  const missing = error instanceof Failure && error.code === "NoNode";
  const editor =
    edited &&
    html`<${Editor} key=${path} ...${edited} acl=${node?.acl ?? edited.acl} maxSize=${node?.most ?? Number.POSITIVE_INFINITY}
    newer=${newer ?? (missing ? { gone: true } : node && { stat: node.stat })} onLeave=${() => setEditing(undefined)} onSaved=${done} onReload=${reload} />`;
  const draftButtons =
    draft &&
    html`<button type="button" class="go" onClick=${edit}>Resume editing</button>
    <button type="button" onClick=${discard}>Discard draft</button>`;
  if (!node) {
    return html`<section class="card node" aria-label="Node">
      <${Problem} error=${problem ?? (missing && draft ? undefined : error)} />
      ${editor || (draft && error && html`<p class="row"><span>You have an unsaved draft of this node.</span>${draftButtons}</p>`)}
    </section>`;
  }
  const all = async () => (node.stored.length < node.size ? (await read(path, true)).stored : node.stored);
  const past = query.show === "history";
  const close = () => setDialog("");
  const button = (/** @type {string} */ name, /** @type {string} */ text, kind = "link") =>
    canWrite && html`<button type="button" class=${kind} onClick=${() => setDialog(name)}>${text}</button>`;
  const create = () => {
    if (node.kind === "ephemeral") return html`<span class="dim">An ephemeral node cannot have children.</span>`;
    if (canWrite) return button("create", "Create a child", "");
    const remedy = me.write ? "Enable writes at the top of the page." : "Requires console.write=true.";
    return html`<button type="button" disabled>Create a child</button><span class="dim">${remedy}</span>`;
  };
  const others = paths().filter((one) => one !== path);
  return html`<section class="card node" aria-label="Node">
    <header>
      <div class="title"><h2 class="mono"><${Path} path=${path} /></h2><${CopyButton} text=${path} what="path" /></div>
      <${Summary} node=${node} />
    </header>
    ${path.split("/").some((name) => decoded(name) !== undefined) && html`<p class="dim stored">Stored as <span class="mono">${visiblePath(path)}</span></p>`}
    <${Problem} error=${error ?? problem} />
    ${newer && !edited && html`<${News} newer=${newer} czxid=${node.stat.czxid} onShow=${() => load()} />`}
    ${
      editor ||
      html`<${ValueView} path=${path} value=${node.value} size=${node.size} whole=${all} more=${() => load(true)}>
          ${draftButtons || (canWrite && html`<button type="button" class="go" onClick=${edit}>Edit</button>`)}
          ${undo && canWrite && html`<button type="button" title="Ctrl+Z" onClick=${back}>Undo save</button>`}
        <//>`
    }
    ${others.length > 0 && html`<p class="dim">Unsaved drafts: ${others.map((one, i) => [i ? ", " : "", html`<${NodeLink} path=${one} />`])}</p>`}
    <${Warnings} node=${node} />
    <${Facts} node=${node} create=${create()} rights=${button("rights", "Edit ACL")} />
    <p class="row">
      <a href=${to("nodes", { ...query, show: past ? undefined : "history" })}>${past ? "Hide history" : "History"}</a>
      ${path !== "/" && button("delete", "Delete this node", "link bad end")}
    </p>
    ${past && html`<${History} key=${path} node=${node} canWrite=${canWrite} onWrite=${(/** @type {Uint8Array} */ bytes) => write(bytes, node.stat)} onChange=${changed} />`}
    ${dialog === "create" && html`<${Create} parent=${node} onClose=${close} onChange=${changed} />`}
    ${dialog === "delete" && html`<${Delete} node=${node} onClose=${close} onChange=${onChange} onConflict=${load} />`}
    ${dialog === "rights" && html`<${EditRights} node=${node} onClose=${close} onDone=${changed} onConflict=${load} />`}
  </section>`;
}

/** @param {{newer: import("./noderead.js").Newer, czxid: string, onShow: () => void}} props */
function News({ newer, czxid, onShow }) {
  const change = newer.stat?.czxid === czxid ? `Changed to version ${newer.stat.version}.` : "The node has been deleted and recreated.";
  return html`<p class="notice warn" role="status">
    ${newer.gone ? "The node has been deleted." : change}
    <button type="button" class="link" onClick=${onShow}>${newer.gone ? "Refresh" : "Show"}</button>
  </p>`;
}
