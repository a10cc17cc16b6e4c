// Hooks and components that several pages share.

import { html, useCallback, useEffect, useRef, useState } from "../vendor/preact.js";
import { stalled, stallText } from "./api.js";
import { noun, visible, visiblePath } from "./format.js";
import { to } from "./route.js";

/**
 * Loads data from the server and keeps it up to date.
 * @template T
 * @param {(signal: AbortSignal) => Promise<T>} load
 * @param {unknown[]} on the dependencies; the data is reloaded when one changes
 * @param {number} [everyMs] the refresh interval while the page is visible; 0 loads only once
 * @returns {{value?: T, error?: Error, busy: boolean, again: () => void}}
 */
export function useAnswer(load, on, everyMs = 0) {
  const [state, setState] = useState(/** @type {{value?: T, error?: Error, busy: boolean}} */ ({ busy: true }));
  const [round, setRound] = useState(0);
  const last = useRef(/** @type {unknown[]} */ ([]));
  useEffect(() => {
    const stop = new AbortController();
    let timer = 0;
    const later = () => {
      if (everyMs && !stop.signal.aborted) timer = setTimeout(() => (document.hidden ? later() : run()), everyMs);
    };
    const fresh = on.some((value, i) => value !== last.current[i]);
    last.current = on;
    setState((old) => (fresh ? { busy: true } : { ...old, busy: true }));
    const run = async () => {
      try {
        const value = await load(stop.signal);
        if (!stop.signal.aborted) setState({ value, busy: false });
      } catch (error) {
        if (!stop.signal.aborted) setState((old) => ({ value: old.value, error: /** @type {Error} */ (error), busy: false }));
      }
      later();
    };
    run();
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [...on, round]);
  return { ...state, again: useCallback(() => setRound((n) => n + 1), []) };
}

/** Displays an error and announces it to screen readers. @param {{error?: Error}} props */
export function Problem({ error }) {
  return error ? html`<p class="notice bad" role="alert">${visible(error.message)}</p>` : null;
}

/** Warns while the progress of an operation has stalled. */
export function Stalled() {
  const [count, setCount] = useState(stalled.size);
  useEffect(() => {
    const changed = () => setCount(stalled.size);
    addEventListener("stalled", changed);
    return () => removeEventListener("stalled", changed);
  }, []);
  return count ? html`<p class="notice warn" role="alert">${stallText} The operation may still be running.</p>` : null;
}

/** A link to a node. @param {{path: string, children?: any}} props */
export function PathLink({ path, children }) {
  return html`<a class="mono" href=${to("nodes", { path })}>${children ?? visiblePath(path)}</a>`;
}

/**
 * A confirmation dialog. Escape closes it, and the focus returns to its previous position.
 * @param {{title: string, action: string, danger?: boolean, busy?: boolean, disabled?: boolean, onYes: () => void, onNo: () => void, children?: any}} props
 */
export function Ask({ title, action, danger, busy, disabled, onYes, onNo, children }) {
  const box = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useEffect(() => {
    box.current?.showModal();
  }, []);
  const submit = (/** @type {Event} */ event) => {
    event.preventDefault();
    if (!busy && !disabled) onYes();
  };
  // The browser sends the close event later, when the user may have opened the dialog again, so onNo must not wait for it.
  const cancel = () => {
    box.current?.close();
    onNo();
  };
  const closed = (/** @type {Event} */ event) => event.target === box.current && cancel();
  return html`<dialog ref=${box} aria-label=${title} onCancel=${closed} onClose=${closed}>
    <form onSubmit=${submit}>
      <h2>${title}</h2>
      ${children}
      <${Stalled} />
      <p class="row">
        <button class=${danger ? "danger" : "go"} disabled=${busy || disabled}>${action}</button>
        <button type="button" onClick=${cancel}>Cancel</button>
      </p>
    </form>
  </dialog>`;
}

/** Reports entries that the server omitted because of ACLs. @param {{count?: number, what: string}} props what is a singular noun */
export function Hidden({ count, what }) {
  if (!count) return null;
  return html`<p class="dim">${noun(count, what)} ${count === 1 ? "is" : "are"} hidden by ACLs. Log in as a user that may list them, or as an admin.</p>`;
}
