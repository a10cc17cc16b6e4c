// The paginated list of a node's children.

import { get } from "../lib/api.js";
import { ago, bytes, count, noun, visible } from "../lib/format.js";
import { go, to } from "../lib/route.js";
import { PathLink, Problem, useAnswer } from "../lib/widgets.js";
import { html, useEffect, useRef, useState } from "../vendor/preact.js";
import { pageKey } from "./tree-load.js";
import { beside, childOf, parentOf, pathFrom, up } from "./tree-place.js";
import { enter, Rows } from "./tree-rows.js";

/** @typedef {import("./tree-load.js").Child} Child */

const typingMs = 150; // debounce delay of the filter

/**
 * @param {{query: import("./tree-place.js").Query, me: import("../app.js").Me, state: ReturnType<typeof import("./tree-load.js").useChildren>, onSearch: () => void}} props
 */
export function Tree({ query, me, state, onSearch }) {
  const { list, error, busy, hold } = state;
  const path = query.path || "/";
  const folder = list?.path ?? (query.in || path);
  const card = useRef(/** @type {HTMLElement | null} */ (null));
  const [entries, setEntries] = useState(0); // counts the requests to move the focus into the next list
  const entered = useRef(0);
  useEffect(() => {
    if (busy || entered.current === entries) return;
    entered.current = entries;
    if (!enter(card.current)) document.querySelector("main")?.focus();
  }, [busy, entries]);
  const follow = () => setEntries((n) => n + 1);
  const leave = () => {
    follow();
    if (folder !== "/") go(up(folder));
  };
  return html`<section class="card tree" ref=${card} aria-label="Children" aria-busy=${busy}>
    <header>
      <${Crumbs} path=${folder} />
      ${list && html`<span class="dim">${noun(list.total, "child", "children")}</span>`}
    </header>
    <div class="row">
      <${Filter} key=${folder} query=${query} folder=${folder} onDown=${follow} />
      <button type="button" onClick=${onSearch}>Search</button>
    </div>
    <${Trouble} error=${error} path=${folder} me=${me} />
    ${list && html`<${List} key=${pageKey(list)} list=${list} query=${query} onLeft=${leave} onOpen=${follow} onOver=${hold} />`}
  </section>`;
}

/** @param {{error?: import("../lib/api.js").Failure, path: string, me: import("../app.js").Me}} props */
function Trouble({ error, path, me }) {
  if (error?.code === "NoNode") return html`<${Missing} path=${path} />`;
  if (error?.code !== "NoAuth") return html`<${Problem} error=${error} />`;
  const who = me.users.map(visible).join(", ") || "none";
  return html`<div role="alert">
    <p>You do not have permission to list the children of <b class="mono">${visible(path)}</b>.</p>
    <p class="dim">Your identities: ${who}. To authenticate as a digest user, click “log in” at the top of the page.</p>
  </div>`;
}

/** @param {{path: string}} props */
export function Missing({ path }) {
  const { value } = useAnswer((signal) => get("/console/api/nearest", { query: { path }, signal }), [path]);
  return html`<div role="alert">
    <h1>Node <span class="mono">${visible(path)}</span> does not exist</h1>
    ${
      value &&
      html`<p>It was deleted or never existed. The nearest existing ancestor is <${PathLink} path=${value.path} />.${" "}
      <a href=${to("nodes", { path: value.path, show: "history" })}>Open its history</a> to find and restore deleted nodes.</p>`
    }
  </div>`;
}

/** Breadcrumbs: a link for each component of the path. @param {{path: string}} props */
export function Crumbs({ path }) {
  const names = path === "/" ? [] : path.slice(1).split("/");
  const last = names.length - 1;
  return html`<nav class="mono crumbs" aria-label="Path">
    <a href=${to("nodes", { path: "/" })} aria-label="Root">/</a>
    ${names.map((name, i) => {
      const here = to("nodes", { path: `/${names.slice(0, i + 1).join("/")}` });
      return html`<a href=${here} aria-current=${i === last ? "location" : undefined}>${visible(name)}</a>${i < last && "/"}`;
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
      if (text.includes("/")) go(to("nodes", { path: pathFrom(folder, text) }));
      else apply(text);
      onDown();
    } else if (event.key === "Escape" && text) changed("");
    else return;
    event.preventDefault();
  };
  return html`<input class="fill" type="search" value=${text} placeholder="Name prefix" aria-label="Filter children by name prefix"
    data-filter autocomplete="off" spellcheck="false" onInput=${(/** @type {any} */ e) => changed(e.target.value)} onKeyDown=${pressed} />`;
}

/**
 * @param {{list: import("./tree-load.js").Children, query: import("./tree-place.js").Query, onLeft: () => void, onOpen: () => void,
 *   onOver: (over: boolean) => void}} props
 */
function List({ list, query, onLeft, onOpen, onOver }) {
  const { path: folder, prefix, after, before, first, children } = list;
  // Marks that apply to every row are shown once, in the footer.
  const marks = [...new Set(children.flatMap(marksOf))];
  const common = children.length > 1 ? marks.filter((mark) => children.every((child) => marksOf(child).includes(mark))) : [];
  const rows = children.map((child) => {
    const path = childOf(folder, child.name);
    const stay = child.children ? {} : { in: folder, prefix, after, before };
    return {
      key: child.name,
      href: to("nodes", { path, ...stay }),
      name: visible(child.name),
      title: titleOf(child),
      gone: child.gone,
      content: line(child, common),
    };
  });
  if (folder !== "/")
    rows.unshift({
      key: "..",
      href: up(folder),
      name: `Up to ${visible(parentOf(folder))}`,
      title: "",
      gone: false,
      content: html`<span>..</span>`,
    });
  const page = (/** @type {Record<string, string | undefined>} */ at) => beside(query.path || "/", folder, { prefix, ...at });
  const previous = first > 0 && page({ before: children[0]?.name });
  const next = list.more && first >= 0 && page({ after: children.at(-1)?.name });
  const range = first < 0 ? count(children.length) : `${count(first + 1)}–${count(first + children.length)}`;
  return html`
    <${Rows} label=${`Children of ${visible(folder)}`} rows=${rows} current=${currentOf(folder, query.path)} start=${children[0]?.name}
      onLeft=${onLeft} onOpen=${onOpen} onOver=${onOver} />
    ${!children.length && html`<p class="dim">${prefix ? `No child name starts with “${visible(prefix)}”.` : "No children."}</p>`}
    <footer class="dim row">
      ${(list.more || first > 0) && children.length > 0 && html`<span>${range} of ${count(first < 0 ? list.total : list.matching)}</span>`}
      ${previous && html`<a href=${previous}>previous</a>`}
      ${next && html`<a href=${next}>next</a>`}
      ${marks.map((mark) => html`<span>${common.includes(mark) ? "all" : html`<${Mark} mark=${mark} />`} ${words[mark]}</span>`)}
    </footer>
    ${
      list.sorted < 1 &&
      html`<p class="dim" role="status">The server is still sorting ${noun(Math.round(list.total * (1 - list.sorted)), "name")}. This list is incomplete.</p>`
    }
  `;
}

/** Returns the name of the child that is displayed in the details pane. @param {string} folder @param {string} [path] */
function currentOf(folder, path) {
  return path && path !== "/" && parentOf(path) === folder ? path.slice(path.lastIndexOf("/") + 1) : undefined;
}

/** @type {Record<string, string>} */
const words = { E: "ephemeral", C: "container", T: "TTL", S: "sequential" };
const kinds = { ephemeral: "E", container: "C", ttl: "T" };

/** @param {Child} child */
function marksOf(child) {
  const marks = child.kind ? [kinds[child.kind]] : [];
  if (/\d{10}$/.test(child.name)) marks.push("S");
  return marks;
}

/** @param {{mark: string}} props */
function Mark({ mark }) {
  return html`<abbr class="kind" title=${words[mark]}>${mark}</abbr>`;
}

const maxLetters = 32; // the number of characters that fit in a row

/** Shortens a long name in the middle, because names often differ only at the end. @param {string} name */
const short = (name) => (name.length > maxLetters ? `${name.slice(0, maxLetters / 2 - 1)}…${name.slice(-maxLetters / 2)}` : name);

/** @param {Child} child @param {string[]} common the marks that apply to every row */
function line(child, common) {
  const marks = marksOf(child).filter((mark) => !common.includes(mark));
  return html`<span>${short(visible(child.name))}${child.children > 0 && html`<span class="dim">/</span>`}</span>
    <span class="end dim">${marks.map((mark) => html`<${Mark} mark=${mark} />`)} ${amount(child)}</span>`;
}

/** @param {Child} child */
function amount(child) {
  if (child.denied) return "no access";
  return child.children ? count(child.children) : bytes(child.size);
}

/** @param {Child} child */
function titleOf(child) {
  if (child.denied) return "You do not have permission to read this node.";
  const owner = child.owner ? ` · owned by session ${child.owner}` : "";
  return `${visible(child.name)}\n${noun(child.children, "child", "children")} · ${bytes(child.size)} · changed ${ago(child.changed)}${owner}`;
}
