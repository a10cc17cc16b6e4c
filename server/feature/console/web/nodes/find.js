// Subtree search. The criteria are stored in the URL, and results appear while the search runs.

import { lines } from "../lib/api.js";
import { ago, bytes, count, noun, visible, visiblePath } from "../lib/format.js";
import { goSearch } from "../lib/route.js";
import { Problem } from "../lib/widgets.js";
import { html, useEffect, useLayoutEffect, useMemo, useRef, useState } from "../vendor/preact.js";
import { Rows } from "./find-rows.js";
import { DecodeSwitch, encoded, Path, spoken, toNodes } from "./names.js";
import { beside, findFields, searches } from "./tree-place.js";

/**
 * The lines of the response of /console/api/find.
 * @typedef {import("./tree-load.js").Child & {path: string, hit?: {before: string, text: string, after: string}}} Found
 * @typedef {{seen: number, denied?: number, done?: boolean, more?: boolean, failure?: {error: string}}} Searched
 */

const drawMs = 100;

const often = [
  { name: "find", label: "Name", hint: "substring or task-*" },
  { name: "value", label: "Value contains", hint: "text" },
];
const rarely = [
  { name: "least", label: "Minimum size", hint: "200k" },
  { name: "most", label: "Maximum size", hint: "1M" },
  { name: "newer", label: "Changed within", hint: "15m" },
  { name: "older", label: "Unchanged for", hint: "30d" },
  { name: "owner", label: "Owner session", hint: "0x…" },
];

/** Replaces the field name at the start of an error message with the field's label. @param {Error} error */
function labelled(error) {
  const field = [...often, ...rarely].find(({ name }) => error.message.startsWith(`${name === "find" ? "name" : name}: `));
  return field ? new Error(`${field.label}: ${error.message.replace(/^\w+: /, "")}`) : error;
}

/**
 * Runs the search specified in the URL.
 * @param {string} path
 * @param {import("./tree-place.js").Query} query
 */
export function useSearch(path, query) {
  const [state, setState] = useState({
    found: /** @type {Found[]} */ ([]),
    at: /** @type {Searched} */ ({ seen: 0 }),
    error: undefined,
    busy: false,
  });
  const running = useRef(/** @type {AbortController | undefined} */ (undefined));
  const fields = findFields.map((field) => query[field]);
  const [round, setRound] = useState(0);
  useEffect(() => {
    const again = () => setRound((n) => n + 1);
    addEventListener("find", again);
    return () => removeEventListener("find", again);
  }, []);
  useEffect(() => {
    /** @type {Found[]} */
    let found = [];
    /** @type {Searched} */
    let at = { seen: 0 };
    setState({ found, at, error: undefined, busy: searches(query) });
    if (!searches(query)) return;
    const stop = new AbortController();
    running.current = stop;
    let timer = 0;
    const draw = (/** @type {any} */ more = {}) => {
      clearTimeout(timer);
      timer = 0;
      setState((old) => ({ ...old, found, at, ...more }));
    };
    const each = (/** @type {any} */ line) => {
      if (line.path) found = [...found, line];
      else at = line;
      timer ||= setTimeout(draw, drawMs);
    };
    const { find: name, value, owner, least, most, newer, older } = query;
    lines("/console/api/find", each, { query: { path, name, value, owner, least, most, newer, older }, signal: stop.signal }).then(
      () => draw({ busy: false, error: at.failure && new Error(at.failure.error) }),
      (error) => draw({ busy: false, error: stop.signal.aborted ? undefined : labelled(error) }),
    );
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [path, round, ...fields]);
  return { ...state, stop: () => running.current?.abort() };
}

/** @typedef {{query: import("./tree-place.js").Query, below: string, search: ReturnType<typeof useSearch>}} SearchProps */

/** @param {import("./tree-place.js").Query} query */
const criteria = (query) => Object.fromEntries(findFields.map((field) => [field, query[field]]));

/** The search form. @param {SearchProps & {onClose: () => void}} props */
export function Find({ query, below, search, onClose }) {
  const form = useRef(/** @type {HTMLFormElement | null} */ (null));
  useLayoutEffect(() => {
    if (!searches(query)) /** @type {HTMLElement | null | undefined} */ (form.current?.querySelector("input"))?.focus();
  }, []);
  const { busy, stop } = search;
  const submit = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const data = new FormData(/** @type {HTMLFormElement} */ (event.target));
    const fields = Object.fromEntries(findFields.map((field) => [field, String(data.get(field)).trim()]));
    goSearch(beside(query.path || below, below, fields));
  };
  const close = () => {
    stop();
    onClose();
  };
  return html`<section class="card tree" aria-label="Search">
    <header>
      <h1>Search below <span class="mono"><${Path} path=${below} /></span></h1>
      <button type="button" class="link dim" onClick=${close}>close</button>
    </header>
    <form class="find" ref=${form} key=${JSON.stringify(criteria(query))} onSubmit=${submit}>
      ${often.map((field) => html`<${Field} ...${field} value=${query[field.name]} />`)}
      <details open=${rarely.some((field) => query[field.name])}>
        <summary class="dim">Size, age, session</summary>
        ${rarely.map((field) => html`<${Field} ...${field} value=${query[field.name]} />`)}
      </details>
      <p class="row">
        <button class="go">Search</button>
        ${busy && html`<button type="button" onClick=${stop}>Stop</button>`}
        <span class="end"><${DecodeSwitch} /></span>
      </p>
    </form>
  </section>`;
}

/** The progress and the results of the search. @param {SearchProps} props */
export function Results({ query, below, search }) {
  const { found, at, error, busy } = search;
  const rows = useMemo(
    () =>
      found.map((one) => ({
        key: one.path,
        href: toNodes({ path: one.path, in: below, ...criteria(query) }),
        name: one.path.split("/").map(spoken).join("/"),
        title: `${visiblePath(one.path)}\n${one.changed ? `changed ${ago(one.changed)}` : "built in"}`,
        content: result(one, below),
      })),
    [found, query.decode],
  );
  const stored = at.done && !found.length && encoded(query.find);
  return html`<section class="card" aria-label="Results">
    <header>
      <h2>Results</h2>
      ${!error && html`<span class="dim" role="status">${progress(found.length, at, busy)}</span>`}
    </header>
    <${Problem} error=${error} />
    ${stored && html`<p class="dim">The search matches stored names. <a href=${toNodes({ ...query, find: stored })}>Search for the encoded text</a></p>`}
    ${found.length > 0 && html`<${Rows} label="Search results" rows=${rows} current=${query.path} />`}
  </section>`;
}

/** @param {number} found @param {Searched} at @param {boolean} busy */
function progress(found, at, busy) {
  const state = busy ? "" : at.more ? ", result limit reached" : at.done ? "" : ", stopped";
  const denied = at.denied ? ` · no permission to read ${noun(at.denied, "node")}` : "";
  return `${count(found)} found in ${noun(at.seen, "node")}${state}${denied}`;
}

/** @param {{name: string, label: string, hint: string, value?: string}} props */
function Field({ name, label, hint, value = "" }) {
  return html`<label>${label} <input name=${name} value=${value} placeholder=${hint} autocomplete="off" spellcheck="false" /></label>`;
}

/** @param {Found} one @param {string} below */
function result(one, below) {
  const relative = one.path.slice(below === "/" ? 1 : below.length + 1) || one.path;
  const flat = (/** @type {string} */ text) => visible(text.replace(/\s+/g, " "));
  return html`<span class="found">
    <${Path} path=${relative} />
    ${one.hit && html`<span class="hit dim">${flat(one.hit.before)}<mark>${flat(one.hit.text)}</mark>${flat(one.hit.after)}</span>`}
  </span>
  <span class="end dim">${bytes(one.size)}</span>`;
}
