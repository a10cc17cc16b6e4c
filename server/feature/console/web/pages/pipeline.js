// The Pipeline page: the actors of one member as a live graph, its bottleneck, and its supervision tree.

import { get } from "../lib/api.js";
import { time } from "../lib/format.js";
import { timedOut } from "../lib/health.js";
import { go, to } from "../lib/route.js";
import { useAnswer } from "../lib/widgets.js";
import { withStopped } from "../pipeline/actors.js";
import { Card, Explanation } from "../pipeline/card.js";
import { Graph } from "../pipeline/graph.js";
import { Diagnosis, LeaderStages, Switcher } from "../pipeline/summary.js";
import { Supervision } from "../pipeline/supervision.js";
import { html, useRef } from "../vendor/preact.js";

/** @typedef {import("../pipeline/actors.js").Actors} Actors */
/** @typedef {{member: string | undefined, actors: Actors, at: number}} Sample */
/** @typedef {Record<string, string | undefined>} Changes new values for the query of the URL */

const refreshMs = 1000;
/** This is longer than the server waits for an unresponsive member. */
const timeoutMs = 8000;

/** Polls the actors of a member. While paused, it loads them once and then keeps them. @param {string | undefined} member @param {boolean} paused */
function useActors(member, paused) {
  const latest = useRef(/** @type {{paused: boolean, sample?: Sample}} */ ({ paused })).current;
  latest.paused = paused;
  const kept = () => (latest.paused && latest.sample?.member === member ? latest.sample : undefined);
  const load = async (/** @type {AbortSignal} */ left) => {
    const timeout = AbortSignal.timeout(timeoutMs);
    const request = () =>
      get("/console/api/actors", { query: { member }, signal: AbortSignal.any([left, timeout]) }).catch((error) => {
        throw timeout.aborted ? timedOut : error;
      });
    const actors = /** @type {Actors} */ (kept()?.actors ?? (await request()));
    // The user may have paused during the request.
    latest.sample = kept() ?? { member, actors: withStopped(actors, latest.sample?.actors), at: Date.now() };
    return latest.sample;
  };
  return useAnswer(load, [member], refreshMs);
}

/** @param {import("../app.js").PageProps} props */
export function Pipeline({ query, me }) {
  const paused = query.paused === "true";
  const { value, error } = useActors(query.member, paused);
  const actors = value?.actors;
  const change = (/** @type {Changes} */ changes) => go(to("pipeline", { ...query, ...changes }), true);
  const stale = value && !actors?.problem ? `The values below are from ${time(value.at)}.` : "";
  return html`
    <div class="pipeline-top">
      <${Switcher} chosen=${query.member ? Number(query.member) : me.server} known=${actors?.members ?? []} />
      <button type="button" onClick=${() => change({ paused: paused ? undefined : "true" })}>${paused ? "Resume" : "Pause"}</button>
    </div>
    <${Diagnosis} actors=${actors} error=${error} stale=${stale} />
    ${
      value &&
      !value.actors.problem &&
      html`<div class=${error ? "pipeline old" : "pipeline"}>
        <${ActorCards} sample=${value} paused=${paused} query=${query} change=${change} />
        <${Supervision} tree=${value.actors.tree} />
      </div>`
    }`;
}

/** @param {{sample: Sample, paused: boolean, query: Record<string, string>, change: (changes: Changes) => void}} props */
function ActorCards({ sample: { actors, at }, paused, query, change }) {
  const selected = query.actor;
  const onSelect = (/** @type {string | undefined} */ actor) => change({ actor });
  // Without a pipeline, the supporting actors are the only ones at work.
  const expanded = query.support ? query.support === "true" : actors.edges.length === 0;
  const marks = { selected, onSelect, bottleneck: actors.bottleneck?.node };
  const onPath = actors.nodes.filter((actor) => actor.step >= 0);
  const support = actors.nodes.filter((actor) => actor.step < 0).sort((a, b) => a.label.localeCompare(b.label));
  const explained = actors.nodes.find((actor) => actor.id === selected);
  const close = () => {
    /** @type {HTMLElement | null} */ (document.querySelector(".actor[aria-pressed=true]"))?.focus({ preventScroll: true });
    onSelect(undefined);
  };
  return html`<section class="card" aria-label="Actors" onKeyDown=${(/** @type {KeyboardEvent} */ event) => event.key === "Escape" && close()}>
    <header class="pipeline-heading">
      <h2>Path of a request${actors.member !== 0 && html` on <a href=${to("member", { id: actors.member })}>server ${actors.member}</a>`}</h2>
      <span class="dim">${paused ? html`<b>Paused</b> at ${time(at)}` : "Live. Select an actor for details."} <a href=${to("help", { topic: "actors" })}>Help</a></span>
    </header>
    <${LeaderStages} actors=${actors} />
    <${Graph} actors=${onPath} edges=${actors.edges} marks=${marks} />
    <div class="pipeline-support-heading">
      <button type="button" class="link" aria-expanded=${expanded} onClick=${() => change({ support: expanded ? "false" : "true" })}>
        ${expanded ? "Hide" : "Show"} the supporting actors
      </button>
    </div>
    ${expanded && html`<div class="pipeline-support flat">${support.map((actor) => html`<${Card} key=${actor.id} actor=${actor} marks=${marks} />`)}</div>`}
    ${explained && html`<${Explanation} actor=${explained} actors=${actors} onClose=${close} />`}
  </section>`;
}
