// Client details shared by the Clients and Locks pages.

import { identities, noun, span, visible } from "../lib/format.js";
import { go, to } from "../lib/route.js";
import { html } from "../vendor/preact.js";

/**
 * @typedef {{over_ms: number, requests: number, bytes_in: number, bytes_out: number, latency_us: number}} Rates
 * @typedef {{session: string, state: string, member: number, address: string, via?: string, users: string[], connected_ms: number,
 *   requests: number, bytes_in: number, bytes_out: number, latency_us: number, slowest_us: number, waiting: number, watches: number, last_op: string,
 *   last_ms: number, now: Rates, timeout_ms: number, left_ms: number | null, ephemerals: number, tls?: boolean,
 *   unread_bytes?: number, unread_ms?: number, limited?: boolean}} Client
 * @typedef {{member: number, problem: string}} Missing
 */

export const noSession = "0x0";

/** @param {{id: string}} props */
export const SessionLink = ({ id }) =>
  id === noSession ? html`<span class="dim">no session yet</span>` : html`<a class="mono" href=${to("clients", { session: id })}>${id}</a>`;

/** Displays the address and users of a client, or that it is disconnected. @param {{client: Client}} props */
export function From({ client }) {
  const { state, address, via, users, tls, left_ms } = client;
  const delays = [client.unread_bytes && "unread replies", client.limited && "limited"];
  const notes = [via && `via the ${via}`, identities(users), tls === false && "no TLS", ...delays];
  const details = notes.filter(Boolean).join(", ");
  if (address) return html`<span class="mono">${visible(address)}</span> <span class="dim">${visible(details)}</span>`;
  const left = left_ms === null ? "" : `, expires in ${span(left_ms)}`;
  return state === "gone"
    ? html`<span class="warn">client disconnected${left}</span>`
    : html`<span class="dim">client not found${left}</span>`;
}

/** Links to the member that serves a client. @param {{client: Client}} props */
export const MemberLink = ({ client }) =>
  client.state === "connected" ? html`<a href=${to("member", { id: client.member })}>server ${client.member}</a>` : "–";

/** Warns about members that did not respond. @param {{missing: Missing[]}} props */
export function Missings({ missing }) {
  if (!missing.length) return null;
  return html`<div class="notice warn" role="status">
    <span><b>The results may be incomplete.</b> ${missing.map(({ member, problem }) => `Failed to list the clients of server ${member}: ${visible(problem)}.`).join(" ")}</span>
  </div>`;
}

/** @param {number} us */
export function latency(us) {
  if (!us) return "–";
  return us < 1000 ? `${us} µs` : us < 9950 ? `${(us / 1000).toFixed(1)} ms` : span(us / 1000);
}

/** @param {number} n */
export const rate = (n) => (n === 0 ? "0" : n < 9.95 ? n.toFixed(1) : Math.round(n).toLocaleString("en-US"));

/** @param {number} n */
export const ephemerals = (n) => noun(n, "ephemeral node");

/**
 * The column headers, which sort the table when clicked.
 * @param {{by: string, query: Record<string, string>, names: [string, string][]}} props
 */
export function Titles({ by, query, names }) {
  return names.map(
    ([name, title]) => html`<th class="n" aria-sort=${by === name ? "descending" : undefined}>
      <button type="button" onClick=${() => go(to("clients", { ...query, by: name }))}>${title}${by === name && " ↓"}</button>
    </th>`,
  );
}
