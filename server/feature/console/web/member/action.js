// The life cycle of an operator's action: confirmation, progress and outcome.

import { sentence } from "../overview/report.js";
import { html, useEffect, useRef, useState } from "../vendor/preact.js";

/** @typedef {{text: string, done?: number, total?: number}} Progress */
/** @typedef {{progress?: Progress, result?: string, error?: Error}} ActionState */
/** @typedef {(report: (progress: Progress) => void, signal: AbortSignal) => Promise<string>} Work returns the text of its result */

/**
 * Runs one action at a time. Leaving the page cancels its request.
 * @returns {{state: ActionState, start: (work: Work) => Promise<void>, cancel: () => void}}
 */
export function useAction() {
  const [state, setState] = useState(/** @type {ActionState} */ ({}));
  // A second click can arrive before the next render, so the state cannot guard against it.
  const running = useRef(/** @type {AbortController | undefined} */ (undefined));
  const cancel = () => running.current?.abort();
  useEffect(() => cancel, []);
  const start = async (/** @type {Work} */ work) => {
    if (running.current) return;
    running.current = new AbortController();
    const { signal } = running.current;
    try {
      setState({ result: await work((progress) => setState({ progress }), signal) });
    } catch (error) {
      setState({ error: signal.aborted ? new Error("it was canceled") : /** @type {Error} */ (error) });
    }
    running.current = undefined;
  };
  return { state, start, cancel };
}

/**
 * Displays an action's progress or outcome. It takes the focus from the closed dialog, because the action's button is then disabled.
 * @param {{state: ActionState, failure: string, onCancel?: () => void}} props failure introduces an error
 */
export function Outcome({ state: { progress, result, error }, failure, onCancel }) {
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    if (progress || result || error) box.current?.focus({ preventScroll: true });
  }, [Boolean(progress || result || error), Boolean(progress)]);
  return html`<div class="member-outcome" ref=${box} tabindex="-1">
    ${
      progress &&
      html`<p class="row">
        ${progress.total ? html`<progress aria-label="Progress" max=${progress.total} value=${progress.done} />` : html`<progress aria-label="Progress" />`}
        <span>${progress.text}</span>
        ${onCancel && html`<button type="button" onClick=${onCancel}>Stop</button>`}
      </p>`
    }
    <div role="status">${result && html`<p class="notice ok">${result}</p>`}</div>
    ${error && html`<p class="notice bad" role="alert"><span><b>${failure}</b> ${sentence(error.message)}</span></p>`}
  </div>`;
}
