// The Clients page: the busiest clients of all members, optionally grouped by address or user, or the busiest subtrees.

import { From, latency, MemberLink, Missings, rate, SessionLink, Titles } from "../clients/client.js";
import { selectorsOf, useLimits } from "../clients/limits.js";
import { Session } from "../clients/session.js";
import { Stories } from "../clients/stories.js";
import { Subtrees } from "../clients/subtrees.js";
import { get } from "../lib/api.js";
import { bytes, count, identities, noun, span, visible } from "../lib/format.js";
import { go, to } from "../lib/route.js";
import { Problem, useAnswer } from "../lib/widgets.js";
import { html, useRef } from "../vendor/preact.js";

/**
 * @typedef {import("../clients/client.js").Client} Client
 * @typedef {ReturnType<typeof useLimits>["action"]} Action
 * @typedef {{name: string, clients: number, closed?: number, requests: number, bytes_in: number, bytes_out: number, latency_us: number, waiting: number,
 *   watches: number, ephemerals: number}} Group
 * @typedef {{clients: Client[], groups: Group[], matching: number, connections: number, sessions: number, gone: number,
 *   missing: import("../clients/client.js").Missing[]}} List
 */

/**
 * The numeric columns: the sort key in the API, the title, and the formatters for a client and for a group.
 * @type {[string, string, (c: Client) => string, (g: Group) => string][]}
 */
const columns = [
  ["requests", "Requests/s", (c) => rate(c.now.requests), (g) => rate(g.requests)],
  ["bytes", "Data/s", (c) => bytes(Math.round(c.now.bytes_in + c.now.bytes_out)), (g) => bytes(Math.round(g.bytes_in + g.bytes_out))],
  ["latency", "Latency", (c) => latency(c.now.latency_us), (g) => latency(g.latency_us)],
  ["waiting", "Pending", (c) => count(c.waiting), (g) => count(g.waiting)],
  ["watches", "Watches", (c) => count(c.watches), (g) => count(g.watches)],
  ["ephemerals", "Ephemerals", (c) => count(c.ephemerals), (g) => count(g.ephemerals)],
];

/** @param {import("../app.js").PageProps} props */
export function Clients({ query, me, canWrite }) {
  const { list, action } = useLimits(canWrite);
  if (query.session) return html`${list}<${Session} key=${query.session} id=${query.session} canWrite=${canWrite} action=${action} />`;
  if (query.group === "events") return html`<${Stories} query=${query} />`;
  if (query.group === "path")
    return html`${list}<${Subtrees} query=${query} tools=${html`<${Tools} query=${query} />`} action=${action} />`;
  return html`${list}<${All} query=${query} ensemble=${me.server !== 0} action=${action} />`;
}

/** @param {{query: Record<string, string>, ensemble: boolean, action: Action}} props */
function All({ query, ensemble, action }) {
  const { by, filter, address, user, state, group } = query;
  const { value, error } = useAnswer(
    (signal) => get("/console/api/clients", { query: { by, filter, address, user, state, group }, signal }),
    [by, filter, address, user, state, group],
    2000,
  );
  const last = useRef(/** @type {List | undefined} */ (undefined));
  last.current = value ?? last.current; // keep the old rows until the new ones arrive
  const list = last.current;
  return html`
    <${Problem} error=${error} />
    ${list && html`<${Missings} missing=${list.missing} />`}
    <section class="card">
      <header>
        <h1>${list ? noun(list.connections, "connection") : "Clients"}</h1>
        ${list && html`<span class="dim">${noun(list.sessions, "session")}${list.gone > 0 && html`, <a href=${to("clients", { state: list.missing.length ? "unknown" : "gone" })}>${count(list.gone)} without a client</a>`}</span>`}
      </header>
      <${Tools} query=${query} />
      ${list && (group ? html`<${Groups} list=${list} group=${group} by=${by || "clients"} query=${query} action=${action} />` : html`<${Rows} list=${list} by=${by || "requests"} query=${query} ensemble=${ensemble} action=${action} />`)}
    </section>`;
}

/** The filter and the grouping. @param {{query: Record<string, string>}} props */
function Tools({ query }) {
  const { filter, address, user, state, group, depth } = query;
  const change = (/** @type {Record<string, string>} */ what, replace = false) => go(to("clients", { ...query, ...what }), replace);
  const only = [
    address && `from ${address}`,
    user && (user === "none" ? "without a user" : `as ${identities([user])}`),
    state && "with a disconnected client",
  ].filter(Boolean);
  const byPath = group === "path";
  // Subtrees and clients have different filters.
  const regroup = (/** @type {string} */ next) =>
    go(to("clients", byPath || next === "path" ? { group: next } : { ...query, group: next, by: "" }));
  return html`<div class="row tools">
    ${
      !byPath &&
      html`<input type="search" aria-label="Filter clients" placeholder="Session, address or user" value=${filter ?? ""}
        onInput=${(/** @type {any} */ event) => change({ filter: event.target.value }, true)} />`
    }
    <label>Group by <select value=${group ?? ""} onChange=${(/** @type {any} */ event) => regroup(event.target.value)}>
      <option value="">none</option><option value="address">address</option><option value="user">user</option><option value="path">path</option>
    </select></label>
    ${
      byPath
        ? html`<label>Depth <select value=${depth || "2"} onChange=${(/** @type {any} */ event) => change({ depth: event.target.value })}>
          ${Array.from({ length: 10 }, (_, i) => html`<option value=${i + 1}>${i + 1}</option>`)}
        </select></label>`
        : html`<a href=${to("clients", { group: "path" })}>Busiest subtrees</a>
          <a href=${to("clients", { group: "events", state: "ended" })}>Ended sessions</a>
          <a href=${to("clients", { group: "events", state: "denied" })}>Denied requests</a>`
    }
    ${only.length > 0 && html`<span>${visible(only.join(" "))} <button type="button" class="link" onClick=${() => change({ address: "", user: "", state: "" })}>Show all</button></span>`}
  </div>`;
}

/** @param {{list: List, by: string, query: Record<string, string>, ensemble: boolean, action: Action}} props */
function Rows({ list, by, query, ensemble, action }) {
  if (!list.clients.length) return html`<p class="dim">No matching clients.</p>`;
  const titles = columns.map(([name, title]) => /** @type {[string, string]} */ ([name, title]));
  return html`<div class="scroll"><table class="stack">
      <thead><tr><th>Client</th><th>Session</th>${ensemble && html`<th>Member</th>`}<${Titles} by=${by} query=${query} names=${titles} /><th class="n">Timeout</th>${action && html`<td />`}</tr></thead>
      <tbody>${list.clients.map(
        (client) => html`<tr key=${client.session + client.address}>
          <td class="what"><${From} client=${client} /></td><td><${SessionLink} id=${client.session} /></td>
          ${ensemble && html`<td class="client-member" data-name="Member"><${MemberLink} client=${client} /></td>`}
          ${columns.map(([, title, show]) => html`<td class="n" data-name=${title}>${show(client)}</td>`)}
          <td class="n" data-name="Timeout">${client.timeout_ms ? span(client.timeout_ms) : "–"}</td>
          ${action && html`<td class="n">${action(...selectorsOf(client))}</td>`}
        </tr>`,
      )}</tbody>
    </table></div>
    ${list.matching > list.clients.length && html`<p class="dim">Showing the first ${count(list.clients.length)} of ${count(list.matching)}.</p>`}`;
}

/** @param {{list: List, group: string, by: string, query: Record<string, string>, action: Action}} props */
function Groups({ list, group, by, query, action }) {
  /** @type {[string, string][]} */
  const titles = [["clients", "Clients"], ...columns.map(([name, title]) => /** @type {[string, string]} */ ([name, title]))];
  return html`<div class="scroll"><table class="stack">
    <thead><tr><th>${group === "user" ? "User" : "Address"}</th><${Titles} by=${by} query=${query} names=${titles} />${action && html`<td />`}</tr></thead>
    <tbody>${list.groups.map(
      (one) => html`<tr key=${one.name}>
        <td class="what"><a class="mono" href=${to("clients", { ...query, group: "", by: "", [group]: one.name })}>${one.name === "none" && group === "user" ? "no user" : identities(one.name)}</a></td>
        <td class="n" data-name="Clients">${count(one.clients)}${one.closed && html` <span class="dim">+ ${count(one.closed)} closed</span>`}</td>
        ${columns.map(([, title, , show]) => html`<td class="n" data-name=${title}>${show(one)}</td>`)}
        ${action && html`<td class="n">${one.name && one.name !== "none" && action({ [group]: one.name })}</td>`}
      </tr>`,
    )}</tbody>
  </table></div>`;
}
