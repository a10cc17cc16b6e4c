// The sessions related to a node: the author of its value, its owner, and its watchers.

import { Failure, get } from "../lib/api.js";
import { identities, noun, span, visible, visiblePath } from "../lib/format.js";
import { to } from "../lib/route.js";
import { useAnswer } from "../lib/widgets.js";
import { html, useState } from "../vendor/preact.js";

/**
 * A client, as returned by /console/api/session and /console/api/watchers.
 * @typedef {{session: string, state: string, address: string, users: string[], left_ms: number | null, kinds?: string[], path?: string}} Client
 */

/** @param {{id: string}} props */
export const Session = ({ id }) => html`<a class="mono" href=${to("clients", { session: id })}>${id}</a>`;

/** @param {Client} client */
function from({ state, address, users, left_ms }) {
  const named = identities(users.filter((one) => !one.startsWith("ip:")));
  const parts = [address && `from ${visible(address)}`, named && `as ${named}`];
  if (state === "gone") parts.push(`not connected${left_ms === null ? "" : `, expires in ${span(left_ms)}`}`);
  return parts.filter(Boolean).join(" ");
}

/** Displays a session and, if it is still alive, its client. @param {{id: string}} props */
export function Holder({ id }) {
  const { value, error } = useAnswer((signal) => get("/console/api/session", { query: { id }, signal }), [id]);
  const ended = error instanceof Failure && error.status === 404;
  return html`${value && `a client ${from(value)}, `}session <${Session} id=${id} />${ended && " (ended)"}`;
}

const cheap = 100_000; // the number of transactions that a server can scan cheaply

/**
 * Displays the author of the value. Finding the author requires a scan of the transaction log, so for an old value the scan runs only on
 * request.
 * @param {{node: import("./noderead.js").Read}} props
 */
export function Author({ node }) {
  const { path, stat, later } = node;
  const [asked, setAsked] = useState("");
  const recent = later >= 0 && later < cheap;
  const search = recent || asked === stat.mzxid;
  const { value, error, busy } = useAnswer(
    async (signal) => (search ? get("/history", { query: { path, since: stat.mzxid, limit: 1000 }, signal }) : undefined),
    [path, stat.mzxid, search],
  );
  if (!search) return html` <button type="button" class="link" onClick=${() => setAsked(stat.mzxid)}>show author</button>`;
  if (error) return recent ? null : html` <span class="bad">${visible(error.message)}</span>`;
  /** @type {{zxid: string, session?: string, user?: string, address?: string} | undefined} */
  const change = value?.changes.find((/** @type {{zxid: string}} */ one) => one.zxid === stat.mzxid);
  if (!change?.session) return busy || recent ? null : " · author unknown";
  const known = change.address
    ? `a client from ${visible(change.address)}${change.user && change.user !== change.address ? ` as ${visible(change.user)}` : ""}`
    : null;
  return html` by ${known ? html`${known}, session <${Session} id=${change.session} />` : html`<${Holder} id=${change.session} />`}`;
}

/** @param {{node: import("./noderead.js").Read}} props */
export function Watchers({ node }) {
  const { value } = useAnswer(
    (signal) => get("/console/api/watchers", { query: { path: node.path }, signal }),
    [node.path, node.stat.mzxid],
  );
  if (!value) return null;
  /** @type {Client[]} */
  const watchers = value.watchers;
  const more = value.total - value.watchers.length; // watchers omitted from the response
  const total = new Set(watchers.map((one) => one.session)).size + more;
  const missing = value.missing.map((/** @type {{member: number}} */ one) => `server ${one.member} did not respond`).join(", ");
  const list = html`<ul class="plain">${watchers
    .slice(0, 100)
    .map(
      (one) =>
        html`<li>${from(one)}, session <${Session} id=${one.session} /> <span class="dim">${one.kinds?.join(", ")}${one.path !== node.path && ` on ${visiblePath(one.path ?? "")}`}</span></li>`,
    )}</ul>`;
  return html`<dt>Watched by</dt>
    <dd>${total ? html`<details><summary>${noun(total, "client")}</summary>${list}</details>` : "no clients"} ${missing && html`<span class="warn">${missing}</span>`}</dd>`;
}
