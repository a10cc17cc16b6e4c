// The value editor. It shows a diff before saving, and saves only over the node and the version that were read.

import { Failure, get } from "../lib/api.js";
import { bytes, visible, visiblePath } from "../lib/format.js";
import { Ask, Problem } from "../lib/widgets.js";
import { html, useEffect, useMemo, useRef, useState } from "../vendor/preact.js";
import { Conflict } from "./editconflict.js";
import { Difference } from "./editdiff.js";
import { forget, keep } from "./editdraft.js";
import { NumberedField } from "./linenumbers.js";
import { useKeys } from "./nodekeys.js";
import { read } from "./noderead.js";
import { base64Of, editable, fromHex, hexOf, textOf, tooLargeToEdit, zip } from "./value.js";

/**
 * Base is the version of a value that an edit starts from. `stored` holds its raw bytes.
 * @typedef {{czxid: string, version: number}} Revision identifies a value, even if its node is deleted and recreated
 * @typedef {Revision & {stored: Uint8Array, value: import("./value.js").Opened}} Base
 * @typedef {"text" | "hex" | "file"} Form how a value is edited; "file" means that it can only be replaced by an upload
 * @typedef {{format: string, lines: import("./editdiff.js").Line[] | null, fault?: {format: string, line: number, text: string},
 *   merged: string | null}} Compared
 */

/** @param {import("./noderead.js").Read} node @returns {Base} */
export const baseOf = ({ stat, stored, value }) => ({ czxid: stat.czxid, version: stat.version, stored, value });

/** @param {Revision} a @param {Revision} b */
export const sameRevision = (a, b) => a.czxid === b.czxid && a.version === b.version;

/**
 * Returns the text to show in the editor, and a function that converts the edited text back to bytes.
 * @param {Pick<Base, "stored" | "value">} base
 * @param {Form} form
 */
export function codec({ stored, value }, form) {
  const how =
    form === "text"
      ? editable(value.text ?? "", value.format)
      : { shown: hexOf(value.bytes), stored: (/** @type {string} */ text) => text };
  return {
    shown: how.shown,
    stored: async (/** @type {string} */ text) => {
      if (text === how.shown) return stored;
      return zip(form === "text" ? new TextEncoder().encode(how.stored(text)) : fromHex(text), value.zipped);
    },
  };
}

const maxHex = 64 << 10; // maximum size in bytes of a binary value that can be edited as hex

/** @param {Pick<Base, "value">} base @returns {Form} */
export function formOf({ value }) {
  if (value.cut) return "file";
  if (value.text !== undefined && value.format !== "hex") return tooLargeToEdit(value.text) ? "file" : "text";
  return value.bytes.length <= maxHex ? "hex" : "file";
}

/** @param {string} before @param {string} after @param {string} [theirs] @returns {Promise<Compared>} */
export const compare = (before, after, theirs) => get("/console/api/check", { body: { before, after, theirs: theirs ?? null } });

/**
 * Writes a value if the node has the given revision, and returns the new Stat.
 * @param {string} path @param {Uint8Array} data @param {Revision} revision
 * @returns {Promise<import("./noderead.js").Stat>}
 */
export const save = (path, data, { czxid, version }) =>
  get("/console/api/node/set", { body: { path, data: base64Of(data), czxid, version } });

/** @param {{format: string, line: number, text: string}} fault */
const faultText = ({ format, line, text }) =>
  `The value is no longer valid ${format.toUpperCase()}${line ? ` (line ${line})` : ""}: ${visible(text)}`;

/**
 * maxSize is the maximum size of a value in bytes. newer is the state that another client has left in the meantime. onSaved receives the
 * new Stat and the bytes that were replaced. If the node has been deleted, it can be recreated with acl. onReload closes the editor and
 * shows the current value.
 * @param {{path: string, start: Base, form: Form, typed?: string, maxSize: number, newer?: import("./noderead.js").Newer,
 *   acl: import("./noderead.js").Grant[], onLeave: () => void, onReload: () => void,
 *   onSaved: (stat: import("./noderead.js").Stat, old: Uint8Array) => Promise<void>}} props
 */
export function Editor({ path, start, form, typed, maxSize, newer, acl, onLeave, onSaved, onReload }) {
  const [base, setBase] = useState(start);
  const how = useMemo(() => codec(base, form), [base, form]);
  const encoded = useMemo(() => base64Of(base.stored), [base]);
  const [text, setText] = useState(typed ?? how.shown);
  const [file, setFile] = useState(/** @type {{name: string, bytes: Uint8Array} | undefined} */ (undefined));
  const [seen, setSeen] = useState(/** @type {(Compared & {of: string, size: number}) | undefined} */ (undefined));
  const [error, setError] = useState(/** @type {Error | undefined} */ (undefined));
  const [busy, setBusy] = useState(false);
  const [theirs, setTheirs] = useState(/** @type {Base | undefined} */ (undefined));
  const [discarding, setDiscarding] = useState(false);
  const [safe, setSafe] = useState(true);
  const field = useRef(/** @type {HTMLTextAreaElement | null} */ (null));
  const dirty = text !== how.shown || !!file;

  useEffect(() => field.current?.focus(), [theirs]);
  useEffect(() => {
    if (text === how.shown) forget(path);
    else setSafe(keep(path, { czxid: base.czxid, version: base.version, stored: encoded, acl, form, text }));
  }, [text, base, JSON.stringify(acl)]);
  const fragile = !!file || (dirty && !safe); // all other edits survive a reload as a draft
  useEffect(() => {
    if (!fragile) return;
    const stay = (/** @type {BeforeUnloadEvent} */ event) => event.preventDefault();
    addEventListener("beforeunload", stay);
    return () => removeEventListener("beforeunload", stay);
  }, [fragile]);

  /** Validates the pending value and computes its diff, so that the user sees what will be saved. */
  const look = async () => {
    const data = file?.bytes ?? (await how.stored(text));
    let after = text;
    if (file && form !== "file") after = (form === "text" && textOf(data)) || hexOf(data.subarray(0, maxHex));
    const answer = { ...(await compare(how.shown, after)), of: text, size: data.length };
    setSeen(answer);
    setError(undefined);
    return { answer, data };
  };
  useEffect(() => {
    if (!dirty) {
      setSeen(undefined);
      setError(undefined);
      return;
    }
    const timer = setTimeout(() => look().catch(setError), text.length > 100_000 ? 700 : 200);
    return () => clearTimeout(timer);
  }, [text, file, base]);

  const conflict = async () => setTheirs(baseOf(await read(path, true)));
  const submit = async () => {
    if (busy || !dirty || theirs) return;
    setBusy(true);
    try {
      const known = seen?.of === text ? seen : undefined;
      const { answer, data } = await look();
      if (answer.size > maxSize || (answer.fault && !known?.fault)) return; // show the problem; saving again overrides a syntax error
      const stat = await save(path, data, base);
      forget(path);
      await onSaved(stat, base.stored);
    } catch (problem) {
      if (problem instanceof Failure && problem.status === 409 && !problem.stage) await conflict().catch(setError);
      else setError(/** @type {Error} */ (problem));
    } finally {
      setBusy(false);
    }
  };
  useKeys((event) => {
    if ((event.ctrlKey || event.metaKey) && event.key === "s") {
      event.preventDefault();
      submit();
    } else if (event.key === "Escape" && !theirs) {
      event.preventDefault();
      onLeave();
    }
  });
  const create = async () => {
    try {
      const data = base64Of(file?.bytes ?? (await how.stored(text)));
      await get("/console/api/node/create", { body: { path, data, kind: "persistent", acl } });
      forget(path);
      onReload();
    } catch (problem) {
      setError(/** @type {Error} */ (problem));
    }
  };
  const upload = async (/** @type {any} */ event) => {
    const one = event.target.files[0];
    if (one) setFile({ name: one.name, bytes: new Uint8Array(await one.arrayBuffer()) });
  };
  const discard = () => {
    forget(path);
    setText(how.shown);
    onReload();
  };

  if (theirs) {
    const goOn = (/** @type {string} */ chosen) => {
      setBase(theirs);
      setText(chosen);
      setTheirs(undefined);
      setSeen(undefined);
    };
    return html`<${Conflict} base=${base} mine=${text} file=${file?.name} theirs=${theirs} form=${form} onChoose=${goOn} onYield=${discard} />`;
  }
  const large = seen && seen.size > maxSize;
  return html`<div class="edit">
    ${
      newer?.stat &&
      !busy &&
      !sameRevision(newer.stat, base) &&
      html`<p class="notice warn" role="status">Another client ${newer.stat.czxid === base.czxid ? `saved version ${newer.stat.version}` : "deleted and recreated the node"} while you were editing.
        <button type="button" class="link" onClick=${() => conflict().catch(setError)}>Compare</button></p>`
    }
    ${form === "file" && !file && html`<p>This binary or compressed value is too large to edit here. Upload a file to replace it.</p>`}
    ${
      file
        ? html`<p>The file <b>${visible(file.name)}</b> (${bytes(file.bytes.length)}) will be stored as the new value, byte for byte.
          <button type="button" class="link" onClick=${() => setFile(undefined)}>Remove file</button></p>`
        : form !== "file" &&
          html`<${NumberedField} field=${field} aria-label=${form === "hex" ? "New value in hexadecimal" : "New value"} readOnly=${busy} spellcheck=${false} autocomplete="off"
          rows=${Math.min(30, Math.max(8, text.split("\n", 31).length + 1))} value=${text}
          onInput=${(/** @type {any} */ event) => setText(event.target.value)} />`
    }
    ${seen?.fault && html`<p class="notice warn" role="alert">${faultText(seen.fault)}</p>`}
    ${large && html`<p class="notice bad" role="alert">The value is too large (${bytes(seen.size)}). This server accepts up to ${bytes(maxSize)} (jute.maxbuffer).</p>`}
    ${!safe && html`<p class="notice warn">The draft is too large to store in the browser and will be lost if you reload this page.</p>`}
    ${
      newer?.gone &&
      html`<p class="notice warn" role="alert">The node was deleted while you were editing.
        <button type="button" class="link" onClick=${create}>Recreate it with this value</button></p>`
    }
    <${Problem} error=${error} />
    ${dirty && seen && form !== "file" && html`<${Difference} lines=${seen.lines} name="Unsaved changes" />`}
    <p class="row">
      <button type="button" class="go" disabled=${!dirty || busy || large} onClick=${submit}>
        Save over version ${base.version}${seen?.fault ? " anyway" : ""}
      </button>
      <button type="button" onClick=${() => (dirty ? setDiscarding(true) : onLeave())}>Discard</button>
      <label class="button">Upload a file<input type="file" class="only-readers" onChange=${upload} /></label>
      <span class="dim">Ctrl+S saves · Escape closes the editor and keeps your draft</span>
    </p>
    ${
      discarding &&
      html`<${Ask} title="Discard your changes?" action="Discard" danger onYes=${discard} onNo=${() => setDiscarding(false)}>
        <p>Your unsaved changes to <span class="mono">${visiblePath(path)}</span> will be lost.</p>
      <//>`
    }
  </div>`;
}
