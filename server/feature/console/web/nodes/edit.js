// The value editor. It shows a diff before saving, and saves only if the node still has the version that was read.

import { Failure, get } from "../lib/api.js";
import { bytes, visible } from "../lib/format.js";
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
 * @typedef {{version: number, stored: Uint8Array, value: import("./value.js").Opened}} Base
 * @typedef {"text" | "hex" | "file"} Form how a value is edited; "file" means that it can only be replaced by an upload
 * @typedef {{format: string, lines: import("./editdiff.js").Line[] | null, fault?: {format: string, line: number, text: string},
 *   merged: string | null}} Compared
 */

/**
 * Returns the text to show in the editor, and a function that converts the edited text back to bytes.
 * @param {Base} base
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

/** @param {Base} base @returns {Form} */
export function formOf({ value }) {
  if (value.cut) return "file";
  if (value.text !== undefined && value.format !== "hex") return tooLargeToEdit(value.text) ? "file" : "text";
  return value.bytes.length <= maxHex ? "hex" : "file";
}

/** @param {string} before @param {string} after @param {string} [theirs] @returns {Promise<Compared>} */
export const compare = (before, after, theirs) => get("/console/api/check", { body: { before, after, theirs: theirs ?? null } });

/**
 * Writes a value if the node has the given version, and returns the new Stat.
 * @param {string} path @param {Uint8Array} data @param {number} version
 * @returns {Promise<import("./noderead.js").Stat>}
 */
export const save = (path, data, version) => get("/console/api/node/set", { body: { path, data: base64Of(data), version } });

/** @param {{format: string, line: number, text: string}} fault */
const faultText = ({ format, line, text }) =>
  `The value is no longer valid ${format.toUpperCase()}${line ? ` (line ${line})` : ""}: ${visible(text)}`;

/**
 * maxSize is the maximum size of a value in bytes. newer is the version that another client has saved in the meantime. onSaved receives the
 * new Stat, the saved bytes and the value that they replaced. If the node has been deleted, it can be recreated with acl.
 * @param {{path: string, start: Base, form: Form, typed?: string, maxSize: number, newer?: number,
 *   acl: import("./noderead.js").Grant[], onLeave: () => void, onCreated: () => void,
 *   onSaved: (stat: import("./noderead.js").Stat, bytes: Uint8Array, old: Base) => Promise<void>}} props
 */
export function Editor({ path, start, form, typed, maxSize, newer, acl, onLeave, onSaved, onCreated }) {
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
  const [gone, setGone] = useState(false);
  const field = useRef(/** @type {HTMLTextAreaElement | null} */ (null));
  const dirty = text !== how.shown || !!file;

  useEffect(() => field.current?.focus(), [theirs]);
  useEffect(() => {
    if (text === how.shown) forget(path);
    else setSafe(keep(path, { version: base.version, stored: encoded, form, text }));
  }, [text, base]);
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

  const conflict = async () => {
    const now = await read(path, true);
    setTheirs({ version: now.stat.version, stored: now.stored, value: now.value });
  };
  const submit = async () => {
    if (busy || !dirty || theirs) return;
    setBusy(true);
    try {
      const known = seen?.of === text ? seen : undefined;
      const { answer, data } = await look();
      if (answer.size > maxSize || (answer.fault && !known?.fault)) return; // show the problem; saving again overrides a syntax error
      const stat = await save(path, data, base.version);
      forget(path);
      await onSaved(stat, data, base);
    } catch (problem) {
      if (problem instanceof Failure && problem.stage) setError(problem);
      else if (problem instanceof Failure && problem.status === 409) await conflict().catch(setError);
      else if (problem instanceof Failure && problem.code === "NoNode") setGone(true);
      else setError(/** @type {Error} */ (problem));
    } finally {
      setBusy(false);
    }
  };
  useKeys((event) => {
    if ((event.ctrlKey || event.metaKey) && event.key === "s") {
      event.preventDefault();
      submit();
    } else if (event.key === "Escape" && !discarding && !theirs) {
      event.preventDefault();
      onLeave();
    }
  });
  const create = async () => {
    try {
      const data = base64Of(file?.bytes ?? (await how.stored(text)));
      await get("/console/api/node/create", { body: { path, data, kind: "persistent", acl } });
      forget(path);
      onCreated();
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
    onLeave();
  };

  if (theirs) {
    const goOn = (/** @type {string} */ chosen) => {
      setBase(theirs);
      setText(chosen);
      setTheirs(undefined);
      setSeen(undefined);
    };
    return html`<${Conflict} base=${base} mine=${text} theirs=${theirs} form=${form} onChoose=${goOn} />`;
  }
  const large = seen && seen.size > maxSize;
  return html`<div class="edit">
    ${
      newer !== undefined &&
      !busy &&
      newer !== base.version &&
      html`<p class="notice warn" role="status">Another client saved version ${newer} while you were editing.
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
      gone &&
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
        <p>Your unsaved changes to <span class="mono">${visible(path)}</span> will be lost.</p>
      <//>`
    }
  </div>`;
}
