// The description of a member's actors, and its values as text.

import { ago, count, time, visible } from "../lib/format.js";
import { html } from "../vendor/preact.js";

/**
 * The response of /console/api/actors, as defined in server/feature/status.
 * @typedef {{member: number, members: number[], problem?: string, state: string, window_seconds: number, nodes: Actor[],
 *   edges: Edge[], bottleneck: Bottleneck | null, tree: Branch[]}} Actors
 * @typedef {{id: string, label: string, about: string, kind: string, place?: string, peer?: number, step: number, group: boolean,
 *   count: number, state: string, loop: string, messages_per_second: number, requests_per_second: number | null, mailbox: number,
 *   waiting: number, busy: number, detail?: string, restarts: number, last_failure: Failure | null, rejected?: number,
 *   last_rejection?: Failure}} Actor
 * @typedef {{from: string, to: string, label: string, back?: boolean}} Edge
 * @typedef {{node: string, cause: string, reason: string, member?: number}} Bottleneck
 * @typedef {{name: string, node: string, count: number, on_failure: string, restarts: number, last_failure: Failure | null,
 *   children: Branch[]}} Branch
 * @typedef {{at: string, message: string}} Failure
 */

const compact = new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 3 });

/** Formats a count in at most five characters. @param {number} n */
export const short = (n) => (n < 10000 ? count(n) : compact.format(n));

/** @param {number} perSecond */
export const rate = (perSecond) => `${perSecond > 0 && perSecond < 1 ? "<1" : short(Math.round(perSecond))}/s`;

/** @param {number} share from 0 to 1 */
export const percent = (share) => (share > 0 && share < 0.005 ? "<1%" : `${Math.round(share * 100)}%`);

/** @param {Actor} actor */
export const isCustom = (actor) => actor.kind === "stage" || actor.kind === "consumer";

/** @param {Actor} actor */
export const isFailing = (actor) => ["stuck", "failed", "unstable"].includes(actor.state);

/** Returns "" for the server's own actors. @param {Actor} actor */
export const kindOf = (actor) => (actor.kind === "consumer" ? "durable consumer" : isCustom(actor) ? "custom stage" : "");

/**
 * Adds the supporting actors that have stopped since the previous response. Short-lived actors, such as calls between members, would
 * otherwise move the rest of the page each time they start or stop.
 * @param {Actors} actors @param {Actors} [previous] @returns {Actors}
 */
export function withStopped(actors, previous) {
  if (previous?.state !== actors.state || previous.member !== actors.member) return actors;
  const idle = { count: 0, messages_per_second: 0, mailbox: 0, waiting: 0, busy: 0 };
  const groups = previous.nodes.filter((actor) => actor.step < 0 && actor.group);
  const stopped = groups.filter(({ id }) => !actors.nodes.some((actor) => actor.id === id)).map((actor) => ({ ...actor, ...idle }));
  return { ...actors, nodes: [...actors.nodes, ...stopped], tree: mergeBranches(actors.tree, previous.tree) };
}

/** Keeps the previous branches in their order, and appends the new ones. @param {Branch[]} now @param {Branch[]} before @returns {Branch[]} */
function mergeBranches(now, before) {
  const added = [...now];
  const kept = before.map((old) => {
    const index = added.findIndex(({ name }) => name === old.name);
    const branch = index < 0 ? { ...old, count: 0, children: [] } : added.splice(index, 1)[0];
    return { ...branch, children: mergeBranches(branch.children, old.children) };
  });
  return [...kept, ...added];
}

/** Displays the time and the message of a failure. @param {{failure: Failure, title?: string}} props */
export function LastFailure({ failure, title = "Last failure" }) {
  const at = Date.parse(failure.at);
  return html`<p class="last-failure">
    <b>${title}</b> <time datetime=${failure.at}>${time(at)}</time> <span class="dim">(${ago(at)})</span>${" "}
    <span class="mono">${visible(failure.message)}</span>
  </p>`;
}
