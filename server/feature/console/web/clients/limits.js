// Limits on clients, as in `troupe limit`: the list, and the dialogs that add and remove one.

import { get } from "../lib/api.js";
import { count, identities, span, visible } from "../lib/format.js";
import { to } from "../lib/route.js";
import { Ask, Problem, useAnswer } from "../lib/widgets.js";
import { html, useState } from "../vendor/preact.js";

/**
 * @typedef {{address?: string, user?: string, path?: string}} Selector
 * @typedef {Selector & {rate?: number, block?: boolean, left_ms?: number, delayed: number, waiting: number, path_hidden?: boolean}} Limit
 * @typedef {{limits: Limit[] | null, warnings?: string[]}} Report
 * @typedef {import("./client.js").Client} Client
 */

const durations = [
  ["600000", "10 minutes"],
  ["3600000", "1 hour"],
  ["86400000", "1 day"],
  ["0", "until it is removed"],
];

/** @param {Selector & {path_hidden?: boolean}} selector */
function describe({ address, user, path, path_hidden }) {
  const subtree = path_hidden ? "a path that ACLs hide" : path && `path ${path}`;
  return visible([address && `address ${address}`, user && `user ${identities([user])}`, subtree].filter(Boolean).join(" and "));
}

/** Returns the selectors that match a client. It has none if it is disconnected or exempt. @param {Client} client @returns {Selector[]} */
export function selectorsOf({ address, via, users }) {
  if (!address || via) return [];
  return [{ address: address.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1") }, ...users.map((user) => ({ user }))];
}

/**
 * Loads the limits. `list` displays them. `action` renders the button of a row, and is undefined while writes are disabled. The dialog
 * belongs to `list`, so that it stays open if its row disappears.
 * @param {boolean} canWrite
 */
export function useLimits(canWrite) {
  const { value, error, again } = useAnswer((signal) => get("/limits", { signal }), [], 2000);
  const [adding, setAdding] = useState(/** @type {Selector[] | undefined} */ (undefined));
  const [removing, setRemoving] = useState(/** @type {Limit | undefined} */ (undefined));
  const close = () => {
    setAdding(undefined);
    setRemoving(undefined);
    again();
  };
  const button = (/** @type {Selector[]} */ ...choices) =>
    choices.length > 0 &&
    html`<button type="button" class="link" aria-label="Limit ${describe(choices[0])}" onClick=${() => setAdding(choices)}>Limit</button>`;
  const list = html`
    ${value && html`<${List} report=${value} error=${error} onRemove=${canWrite ? setRemoving : undefined} />`}
    ${!value && error && html`<p class="dim">The limits are unknown: ${visible(error.message)}</p>`}
    ${adding && html`<${Add} choices=${adding} onClose=${close} />`}
    ${removing && html`<${Remove} limit=${removing} onClose=${close} />`}`;
  return { list, action: canWrite ? button : undefined };
}

/** @param {{report: Report, error?: Error, onRemove?: (limit: Limit) => void}} props */
function List({ report, error, onRemove }) {
  if (!report.limits?.length) return null;
  return html`<section class="card limits" aria-label="Limits">
    <header><h2>Limits</h2><span class="dim"><a href=${to("help", { topic: "client-limits" })}>About limits</a></span></header>
    <${Problem} error=${error} />
    ${report.warnings?.map((text) => html`<p class="warn">${visible(text)}</p>`)}
    <table class="stack">
      <thead><tr><th>Applies to</th><th>Limit</th><th>Ends</th><th class="n">Delayed requests</th><th class="n">Waiting clients</th>${onRemove && html`<td />`}</tr></thead>
      <tbody>${report.limits.map(
        (limit) => html`<tr>
          <td class="what mono">${describe(limit)}</td>
          <td>${limit.block ? "blocked" : `${limit.rate?.toLocaleString("en-US", { maximumSignificantDigits: 15 })} requests/s`}</td>
          <td data-name="Ends">${limit.left_ms === undefined ? "never" : `in ${span(limit.left_ms)}`}</td>
          <td class="n" data-name="Delayed requests">${count(limit.delayed)}</td>
          <td class="n" data-name="Waiting clients">${count(limit.waiting)}</td>
          ${onRemove && html`<td class="n">${!limit.path_hidden && html`<button type="button" class="link" aria-label="Remove the limit on ${describe(limit)}" onClick=${() => onRemove(limit)}>Remove</button>`}</td>`}
        </tr>`,
      )}</tbody>
    </table>
  </section>`;
}

/** Sends a change, and calls onDone if it succeeds. @param {() => void} onDone */
function useChange(onDone) {
  const [state, setState] = useState(/** @type {{busy?: boolean, error?: Error}} */ ({}));
  const send = (/** @type {object} */ body) => {
    setState({ busy: true });
    get("/limits", { body }).then(onDone, (error) => setState({ error }));
  };
  return { ...state, send };
}

/** @param {{choices: Selector[], onClose: () => void}} props */
function Add({ choices, onClose }) {
  const [form, setForm] = useState({ choice: "0", mode: "rate", rate: "100", ms: "3600000" });
  const { busy, error, send } = useChange(onClose);
  const field = (/** @type {keyof typeof form} */ name) => ({
    value: form[name],
    onInput: (/** @type {any} */ event) => setForm((old) => ({ ...old, [name]: event.target.value })),
  });
  const block = form.mode === "block";
  const effect = block ? { block } : { rate: Number(form.rate) };
  const add = () => send({ action: "add", ...choices[Number(form.choice)], ...effect, for_ms: Number(form.ms) || undefined });
  return html`<${Ask} title="Limit requests" action="Add the limit" busy=${busy} disabled=${!block && !(Number(form.rate) > 0)} onYes=${add} onNo=${onClose}>
    <div class="limit-form">
      <label>Applies to <select ...${field("choice")}>${choices.map((one, i) => html`<option value=${i}>${describe(one)}</option>`)}</select></label>
      <label>Effect <select aria-label="Effect" ...${field("mode")}><option value="rate">slow down</option><option value="block">block</option></select></label>
      ${!block && html`<label>Requests per second <input type="number" min="0" step="any" required ...${field("rate")} /></label>`}
      <label>Duration <select ...${field("ms")}>${durations.map(([ms, text]) => html`<option value=${ms}>${text}</option>`)}</select></label>
    </div>
    <p class="dim">
      ${block ? "Requests wait until the limit ends." : "Requests above the rate wait. All matching clients of one member share the rate."}
      ${" Sessions stay alive, and admins are exempt."}
    </p>
    <${Problem} error=${error} />
  <//>`;
}

/** @param {{limit: Limit, onClose: () => void}} props */
function Remove({ limit, onClose }) {
  const { busy, error, send } = useChange(onClose);
  const { address, user, path } = limit;
  return html`<${Ask} title="Remove the limit?" action="Remove the limit" busy=${busy} onYes=${() => send({ action: "remove", address, user, path })} onNo=${onClose}>
    <p>Requests that match <span class="mono">${describe(limit)}</span> will be served at full speed again.</p>
    <${Problem} error=${error} />
  <//>`;
}
