// The card around the tree: the path, the filter and the paging of the listed branch.

import { get } from "../lib/api.js";
import { count, noun, visiblePath } from "../lib/format.js";
import { go } from "../lib/route.js";
import { Problem, useAnswer } from "../lib/widgets.js";
import { html, useEffect, useRef, useState } from "../vendor/preact.js";
import { DecodeSwitch, encoded, Name, NodeLink, toNodes } from "./names.js";
import { enter } from "./tree-keys.js";
import { Legend } from "./tree-marks.js";
import { beside, pathFrom } from "./tree-place.js";
import { TreeView } from "./tree-view.js";

const typingMs = 150; // debounce delay of the filter
const maxCrumb = 40; // characters of one name in the path

/** @param {{query: import("./tree-place.js").Query, shared: import("./tree-view.js").Shared, onSearch: () => void}} props */
export function Tree({ query, shared, onSearch }) {
  const { folder, listed } = shared;
  const { list, error, busy } = listed;
  const card = useRef(/** @type {HTMLElement | null} */ (null));
  const [entries, setEntries] = useState(0); // counts the requests to move the focus into the next list
  const entered = useRef(0);
  useEffect(() => {
    if (busy || entered.current === entries) return;
    entered.current = entries;
    if (!enter(card.current)) document.querySelector("main")?.focus();
  }, [busy, entries]);
  const follow = () => setEntries((n) => n + 1);
  const down = () => {
    shared.expanded.reveal(folder);
    follow();
  };
  return html`<section class="card tree" ref=${card} aria-label="Children" aria-busy=${busy}>
    <header>
      <${Crumbs} path=${folder} />
      ${list && html`<span class="dim">${noun(list.total, "child", "children")}</span>`}
    </header>
    <div class="row">
      <${Filter} key=${folder} query=${query} folder=${folder} onDown=${down} />
      <button type="button" onClick=${onSearch}>Search</button>
    </div>
    ${error?.code === "NoNode" ? html`<${Missing} path=${folder} />` : error?.code !== "NoAuth" && html`<${Problem} error=${error} />`}
    <${TreeView} shared=${shared} onEnter=${follow} />
    <footer class="dim row">
      ${list && html`<${Pages} list=${list} path=${shared.path} /><${Legend} nodes=${list.children} />`}
      <span class="end"><${DecodeSwitch} /></span>
    </footer>
  </section>`;
}

/** @param {{path: string}} props */
export function Missing({ path }) {
  const { value } = useAnswer((signal) => get("/console/api/nearest", { query: { path }, signal }), [path]);
  return html`<div role="alert">
    <h1>Node <span class="mono">${visiblePath(path)}</span> does not exist</h1>
    ${
      value &&
      html`<p>It was deleted or never existed. The nearest existing ancestor is <${NodeLink} path=${value.path} />.${" "}
      <a href=${toNodes({ path: value.path, show: "history" })}>Open its history</a> to find and restore deleted nodes, or${" "}
      <a href=${toNodes({ path, show: "deleted" })}>show this one before its deletion</a>.</p>`
    }
  </div>`;
}

/** Breadcrumbs: a link for each component of the path. @param {{path: string}} props */
function Crumbs({ path }) {
  const names = path === "/" ? [] : path.slice(1).split("/");
  const last = names.length - 1;
  return html`<nav class="mono crumbs" aria-label="Path">
    <a href=${toNodes({ path: "/" })} aria-label="Root">/</a>
    ${names.map((name, i) => {
      const here = toNodes({ path: `/${names.slice(0, i + 1).join("/")}` });
      return html`<span class="segment"><a href=${here} aria-current=${i === last ? "location" : undefined}><${Name} name=${name} max=${maxCrumb} /></a>${i < last && "/"}</span>`;
    })}
  </nav>`;
}

/** @param {{query: import("./tree-place.js").Query, folder: string, onDown: () => void}} props */
function Filter({ query, folder, onDown }) {
  const [text, setText] = useState(query.prefix ?? "");
  const timer = useRef(0);
  const typed = useRef(query.prefix ?? "");
  useEffect(() => {
    // Update the field if back or forward navigation changed the URL.
    if ((query.prefix ?? "") !== typed.current) setText(query.prefix ?? "");
    typed.current = query.prefix ?? "";
  }, [query.prefix]);
  useEffect(() => () => clearTimeout(timer.current), []);
  const apply = (/** @type {string} */ prefix) => {
    clearTimeout(timer.current);
    if (prefix === typed.current) return;
    typed.current = prefix;
    go(beside(query.path || "/", folder, { prefix }), true);
  };
  const changed = (/** @type {string} */ now) => {
    setText(now);
    clearTimeout(timer.current);
    timer.current = setTimeout(() => apply(now), typingMs);
  };
  const pressed = (/** @type {KeyboardEvent} */ event) => {
    if (event.key === "Enter" || event.key === "ArrowDown") {
      if (text.includes("/")) go(toNodes({ path: pathFrom(folder, text) }));
      else apply(text);
      onDown();
    } else if (event.key === "Escape" && text) changed("");
    else return;
    event.preventDefault();
  };
  return html`<input class="fill" type="search" value=${text} placeholder="Name prefix" aria-label="Filter children by name prefix"
    data-filter autocomplete="off" spellcheck="false" onInput=${(/** @type {any} */ e) => changed(e.target.value)} onKeyDown=${pressed} />`;
}

/** The position in the listed branch, with links to the adjacent pages. @param {{list: import("./tree-load.js").Children, path: string}} props */
function Pages({ list, path }) {
  const { prefix, first, children } = list;
  const page = (/** @type {Record<string, string | undefined>} */ at) => beside(path, list.path, { prefix, ...at });
  const stored = !children.length && encoded(prefix);
  if (stored) return html`<span>The filter matches stored names. <a href=${page({ prefix: stored })}>Filter by the encoded text</a></span>`;
  const range = first < 0 ? count(children.length) : `${count(first + 1)}–${count(first + children.length)}`;
  return html`
    ${(list.more || first > 0) && children.length > 0 && html`<span>${range} of ${count(first < 0 ? list.total : list.matching)}</span>`}
    ${first > 0 && html`<a href=${page({ before: children[0]?.name })}>previous</a>`}
    ${list.more && first >= 0 && html`<a href=${page({ after: children.at(-1)?.name })}>next</a>`}
  `;
}
