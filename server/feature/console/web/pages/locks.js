// The Locks page: the holders and waiters of each lock.

import { From, Missings, SessionLink } from "../clients/client.js";
import { EndSession } from "../clients/end.js";
import { get } from "../lib/api.js";
import { ago, count, noun, span, visible, visiblePath } from "../lib/format.js";
import { go, to } from "../lib/route.js";
import { Hidden, PathLink, Problem, useAnswer } from "../lib/widgets.js";
import { html, useRef } from "../vendor/preact.js";

/**
 * @typedef {{name: string, label?: string, sequence: number, session: string, created_ms: number, shares: boolean, holds: boolean, waits_for: string,
 *   client: import("../clients/client.js").Client | null}} Place
 * @typedef {{path: string, recipe: string, length: number, places: Place[], oldest_ms: number, whole: boolean,
 *   owners?: Place[], owned?: number, missing: import("../clients/client.js").Missing[]}} Line
 */

/** @param {import("../app.js").PageProps} props */
export function Locks({ query, canWrite }) {
  return query.path
    ? html`<${One} key=${query.path} path=${query.path} canWrite=${canWrite} />`
    : html`<${All} filter=${query.filter ?? ""} />`;
}

/** @param {{filter: string}} props */
function All({ filter }) {
  const { value, error } = useAnswer((signal) => get("/console/api/locks", { query: { filter }, signal }), [filter], 3000);
  /** @typedef {{lines: Line[], total: number, hidden?: number, whole: boolean, missing: Line["missing"]}} Lines */
  const last = useRef(/** @type {Lines | undefined} */ (undefined));
  last.current = value ?? last.current; // keep the old rows until the new ones arrive
  const found = last.current;
  return html`
    <${Problem} error=${error} />
    ${found && html`<${Missings} missing=${found.missing} />`}
    <section class="card">
      <header><h1>Locks and elections</h1>${found && html`<span class="dim">${count(found.total)}${!found.whole && " or more (too many ephemeral nodes to scan them all)"}</span>`}</header>
      <div class="row tools">
        <input type="search" aria-label="Filter locks" placeholder="Part of a path" value=${filter}
          onInput=${(/** @type {any} */ event) => go(to("locks", { filter: event.target.value }), true)} />
        ${/^\/.*[^/]$/.test(filter) && html`<a href=${to("locks", { path: filter })}>Show the holders and waiters of ${visiblePath(filter)}</a>`}
      </div>
      ${
        found &&
        (found.lines.length
          ? html`<${Lines} lines=${found.lines} />`
          : html`<p class="dim">${filter ? "No locks or elections match this filter." : "No locks or elections found. To inspect a work queue, enter its path."}</p>`)
      }
      <${Hidden} count=${found?.hidden} what="lock" />
    </section>`;
}

/** @param {{lines: Line[]}} props */
function Lines({ lines }) {
  return html`<div class="scroll"><table class="stack">
    <thead><tr><th>Path</th><th class="n">Queue length</th><th>Held by</th><th>Oldest entry</th></tr></thead>
    <tbody>${lines.map(
      (line) => html`<tr key=${line.path}>
        <td class="what lock-node"><a class="mono" href=${to("locks", { path: line.path })}>${visiblePath(line.path)}</a> <span class="dim">${line.recipe}</span></td>
        <td class="n" data-name="Queue length">${count(line.length)}</td>
        <td class="what">${line.recipe === "sequence" && html`<div class="dim">no known recipe; the first entry is:</div>`}${line.places.slice(0, 3).map((place) => html`<div><${Who} place=${place} /></div>`)}${line.places.length > 3 && "and others"}</td>
        <td>${ago(line.oldest_ms)}</td>
      </tr>`,
    )}</tbody>
  </table></div>`;
}

/** @param {{place: Place}} props */
function Who({ place }) {
  if (place.session === "0x0") return html`<span class="dim">no session: the node remains until it is deleted</span>`;
  return html`${place.label && html`<b class="participant">${visible(place.label)}</b> `}${place.client ? html`<${From} client=${place.client} />` : html`<span class="dim">session just ended</span>`} <${SessionLink} id=${place.session} />`;
}

/** @param {{path: string, canWrite: boolean}} props */
function One({ path, canWrite }) {
  const { value, error, again } = useAnswer((signal) => get("/console/api/locks", { query: { path }, signal }), [path], 2000);
  const line = /** @type {Line | undefined} */ (value);
  const work = line?.recipe === "queue";
  return html`
    <a href=${to("locks")}>All locks</a>
    <${Problem} error=${error} />
    ${line && html`<${Missings} missing=${line.missing} />`}
    <section class="card">
      <header><h1><${PathLink} path=${path} /></h1>${line && html`<span class="dim">${line.length > 0 ? `${line.recipe}, ${work ? noun(line.length, "element") : noun(line.length, "contender")}` : line.owned ? noun(line.owned, "ephemeral node") : "no holders or waiters"}</span>`}</header>
      ${line && work && line.length > 0 && html`<p>The oldest element was added ${ago(line.oldest_ms)}${!line.whole && " (based on a partial scan)"}.</p>`}
      ${line && line.places.length > 0 && html`<${Places} line=${line} canWrite=${canWrite} onEnd=${again} />`}
      ${line?.recipe === "sequence" && html`<p class="dim">The names match no known recipe: the first may be a holder, or all of them may be at work.</p>`}
      ${line?.owners && html`<${Owners} owners=${line.owners} all=${line.owned} />`}
    </section>`;
}

/** Ephemeral nodes that are not part of a queue. @param {{owners: Place[], all: number}} props */
function Owners({ owners, all }) {
  return html`<div class="scroll"><table class="stack">
      <thead><tr><th>Ephemeral node</th><th>Held by</th><th>Created</th></tr></thead>
      <tbody>${owners.map(
        (place) => html`<tr key=${place.name}>
          <td class="what lock-node"><${PathLink} path=${place.name} /></td>
          <td class="what"><${Who} place=${place} /></td>
          <td>${ago(place.created_ms)}</td>
        </tr>`,
      )}</tbody>
    </table></div>
    ${all > owners.length && html`<p class="dim">Showing the first ${count(owners.length)} of ${count(all)}.</p>`}`;
}

/** @param {{line: Line, canWrite: boolean, onEnd: () => void}} props */
function Places({ line, canWrite, onEnd }) {
  const work = line.recipe === "queue";
  const position = new Map(line.places.map((place, i) => [place.name, i + 1]));
  const state = (/** @type {Place} */ place) => {
    if (line.recipe === "sequence") return place.holds ? "first" : `after #${position.get(place.waits_for)}`;
    if (place.holds) return html`<b class="ok">${place.shares && line.recipe === "read/write lock" ? "holder (read)" : "holder"}</b>`;
    const ahead = position.get(place.waits_for);
    return `waiting for ${ahead ? `#${ahead}` : visible(place.waits_for)}${place.shares ? " (read)" : ""}`;
  };
  return html`<div class="scroll"><table class="stack">
      <thead><tr><th class="n">#</th>${!work && html`<th>State</th><th>Participant</th>`}<th>Node</th><th>Queued</th>${!work && html`<th class="n">Expires in</th>`}${canWrite && !work && html`<th></th>`}</tr></thead>
      <tbody>${line.places.map(
        (place, i) => html`<tr key=${place.name}>
          <td class="n">${i + 1}</td>
          ${!work && html`<td>${state(place)}</td><td class="what"><${Who} place=${place} /></td>`}
          <td class="what lock-node"><${PathLink} path=${line.path === "/" ? `/${place.name}` : `${line.path}/${place.name}`}>${visiblePath(place.name)}<//></td>
          <td>${ago(place.created_ms)}</td>
          ${!work && html`<td class="n" data-name="Expires in">${place.client?.left_ms == null ? "–" : span(place.client.left_ms)}</td>`}
          ${canWrite && !work && html`<td>${place.client && html`<${EndSession} id=${place.session} onEnd=${onEnd} />`}</td>`}
        </tr>`,
      )}</tbody>
    </table></div>
    ${line.length > line.places.length && html`<p class="dim">Showing the first ${count(line.places.length)} of ${count(line.length)}.</p>`}`;
}
