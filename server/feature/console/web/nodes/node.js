// The node details pane: the value and metadata of a node.

import { CopyButton } from "../lib/copy.js";
import { visible } from "../lib/format.js";
import { to, usePlace } from "../lib/route.js";
import { Problem } from "../lib/widgets.js";
import { html, useEffect, useState } from "../vendor/preact.js";
import { EditRights } from "./acl.js";
import { Editor, formOf, save } from "./edit.js";
import { forget, kept, paths } from "./editdraft.js";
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
 * The last save of each path, with the value that it replaced, for undo.
 * @type {Map<string, {version: number, old: import("./edit.js").Base}>}
 */
const saved = new Map();

/**
 * onChange is called after the user creates, deletes or changes a node in this pane.
 * @param {{path: string, me: import("../app.js").Me, canWrite: boolean, onChange: () => void}} props
 */
export function Node({ path, me, canWrite, onChange }) {
  const { node, error, newer, load, put } = useNode(path);
  const [editing, setEditing] = useState(
    /** @type {{path: string, start: import("./edit.js").Base, form: import("./edit.js").Form, typed?: string} | undefined} */ (undefined),
  );
  const [problem, setProblem] = useState(/** @type {Error | undefined} */ (undefined));
  const [dialog, setDialog] = useState("");
  const { query } = usePlace();
  const draft = kept(path);
  const edited = editing?.path === path ? editing : undefined;
  const undo = node && saved.get(path)?.version === node.stat.version ? saved.get(path) : undefined;

  useEffect(() => {
    setProblem(undefined);
    setDialog("");
  }, [path]);

  const edit = async () => {
    try {
      if (draft) {
        const stored = bytesOf(draft.stored);
        const start = { version: draft.version, stored, value: await open(stored, false) };
        setEditing({ path, start, form: draft.form, typed: draft.text });
        return;
      }
      const now = await read(path, true);
      put(now);
      const start = { version: now.stat.version, stored: now.stored, value: now.value };
      setEditing({ path, start, form: formOf(start) });
    } catch (failure) {
      setProblem(/** @type {Error} */ (failure));
    }
  };
  /** @param {import("./noderead.js").Stat} stat @param {Uint8Array} bytes @param {import("./edit.js").Base} old */
  const done = async (stat, bytes, old) => {
    saved.set(path, { version: stat.version, old });
    if (node) put({ ...node, stat, stored: bytes, size: bytes.length, value: await open(bytes, false) });
    setEditing(undefined);
    setProblem(undefined);
    onChange();
  };
  /**
   * Writes a value. The server rejects the write if the node no longer has the given version.
   * @param {Uint8Array} bytes
   * @param {number} version
   */
  const write = async (bytes, version) => {
    const { stored, value } = await read(path, true);
    await done(await save(path, bytes, version), bytes, { version, stored, value });
  };
  const back = () => undo && write(undo.old.stored, undo.version).catch(setProblem);
  useKeys((event) => {
    const inField = event.target instanceof Element && event.target.closest("input, textarea, select, dialog");
    if (!undo || edited || !canWrite || inField || !(event.ctrlKey || event.metaKey) || event.shiftKey || event.key !== "z") return;
    event.preventDefault();
    back();
  });

  if (!node) return html`<section class="card" aria-label="Node"><${Problem} error=${error} /></section>`;
  const all = async () => (node.stored.length < node.size ? (await read(path, true)).stored : node.stored);
  const past = query.show === "history";
  const close = () => setDialog("");
  const changed = () => {
    load();
    onChange();
  };
  const created = () => {
    setEditing(undefined);
    changed();
  };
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
    ${path.split("/").some((name) => decoded(name) !== undefined) && html`<p class="dim stored">Stored as <span class="mono">${visible(path)}</span></p>`}
    <${Problem} error=${error ?? problem} />
    ${newer && !edited && html`<${News} newer=${newer} onShow=${() => load()} />`}
    ${
      edited
        ? html`<${Editor} key=${path} path=${path} start=${edited.start} form=${edited.form} typed=${edited.typed} maxSize=${node.most}
          newer=${newer?.stat?.version} acl=${node.acl} onLeave=${() => setEditing(undefined)} onSaved=${done} onCreated=${created} />`
        : html`<${ValueView} path=${path} value=${node.value} size=${node.size} whole=${all} more=${() => load(true)}>
          ${canWrite && html`<button type="button" class="go" onClick=${edit}>${draft ? "Resume editing" : "Edit"}</button>`}
          ${
            draft &&
            html`<button type="button" onClick=${() => {
              forget(path);
              load();
            }}>Discard draft</button>`
          }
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
    ${past && html`<${History} key=${path} node=${node} canWrite=${canWrite} onWrite=${(/** @type {Uint8Array} */ bytes) => write(bytes, node.stat.version)} onChange=${changed} />`}
    ${dialog === "create" && html`<${Create} parent=${node} onClose=${close} onChange=${changed} />`}
    ${dialog === "delete" && html`<${Delete} path=${path} self=${node.self} onClose=${close} onChange=${onChange} />`}
    ${dialog === "rights" && html`<${EditRights} node=${node} onClose=${close} onDone=${changed} />`}
  </section>`;
}

/** @param {{newer: import("./noderead.js").Newer, onShow: () => void}} props */
function News({ newer, onShow }) {
  return html`<p class="notice warn" role="status">
    ${newer.gone ? "The node has been deleted." : `Changed to version ${newer.stat?.version}.`}
    <button type="button" class="link" onClick=${onShow}>${newer.gone ? "Refresh" : "Show"}</button>
  </p>`;
}
