// One actor: its card in the graph, and its explanation.

import { count, noun, visible } from "../lib/format.js";
import { HealthIcon } from "../lib/health.js";
import { to } from "../lib/route.js";
import { html } from "../vendor/preact.js";
import { isCustom, isFailing, kindOf, LastFailure, percent, rate, short } from "./actors.js";

/** @typedef {import("./actors.js").Actor} Actor */
/**
 * The state that all cards share. `selected` and `bottleneck` are ids of actors.
 * @typedef {{selected?: string, bottleneck?: string, onSelect: (id?: string) => void}} Marks
 */

/** @param {{actor: Actor, step?: number, marks: Marks}} props step is the position in the graph, counted from 1 */
export function Card({ actor, step, marks }) {
  const selected = actor.id === marks.selected;
  const bottleneck = actor.id === marks.bottleneck;
  const state = actor.state === "up" ? "" : actor.state;
  const rejected = actor.rejected && `${short(actor.rejected)} rejected`;
  const note = [actor.waiting > 0 && `${short(actor.waiting)} waiting`, actor.detail, rejected, actor.group && noun(actor.count, "actor")];
  const noteText = visible(note.filter(Boolean).join(" · ") || (actor.place ?? ""));
  return html`<button type="button" class="actor" data-actor=${actor.id} data-custom=${isCustom(actor) || undefined}
    data-bottleneck=${bottleneck || undefined} data-failing=${isFailing(actor) || undefined} aria-pressed=${selected}
    onClick=${() => marks.onSelect(selected ? undefined : actor.id)}>
    <span class="actor-name" title=${visible(actor.label)}>${step && html`<span class="actor-step">${step}</span> `}${visible(actor.label)}</span>
    ${isCustom(actor) && html`<span class="actor-kind">${kindOf(actor)}</span>`}
    ${bottleneck && html`<span class="actor-flag"><${HealthIcon} verdict="degraded" />Bottleneck</span>`}
    <span class="actor-values">
      <span><i>Messages</i> <b>${rate(actor.messages_per_second)}</b></span>
      <span><i>Mailbox</i> <b>${short(actor.mailbox)}</b></span>
      <span><i>Busy</i> <span class="actor-busy"><span style=${{ width: `${actor.busy * 100}%` }} /></span> <b>${percent(actor.busy)}</b></span>
      <span class=${actor.restarts ? "actor-restarted" : undefined}><i>Restarts</i> <b>${short(actor.restarts)}</b></span>
    </span>
    <span class="actor-note" title=${noteText}>${state && html`<b>${visible(state)}</b> `}${noteText}</span>
  </button>`;
}

const loops = /** @type {Record<string, string>} */ ({
  stages: "the loop that the stages share",
  connections: "the connection loops",
  own: "its own goroutine",
});

/** Explains the selected actor. @param {{actor: Actor, actors: import("./actors.js").Actors, onClose: () => void}} props */
export function Explanation({ actor, actors, onClose }) {
  const labels = (/** @type {"from" | "to"} */ own, /** @type {"from" | "to"} */ other) =>
    actors.edges
      .filter((edge) => edge[own] === actor.id)
      .map((edge) => `${actors.nodes.find((node) => node.id === edge[other])?.label ?? edge[other]} (${edge.label})`)
      .join(", ");
  const facts = [
    ["State", actor.state],
    ["Hook point", actor.place],
    ["Requests", actor.requests_per_second !== null && rate(actor.requests_per_second)],
    ["Waiting", count(actor.waiting)],
    ["Rejected", !!actor.rejected && count(actor.rejected)],
    ["Measured", actor.detail],
    ["Runs on", loops[actor.loop]],
    ["Receives from", labels("to", "from")],
    ["Sends to", labels("from", "to")],
  ];
  return html`<aside class="actor-explanation" aria-label="Selected actor">
    <header>
      <h3>${visible(actor.label)} <span class="dim">${kindOf(actor)}</span></h3>
      <button type="button" onClick=${onClose}>Close</button>
    </header>
    <p role="status">${visible(actor.about)}${" "}
      ${!!actor.peer && html`<a href=${to("pipeline", { member: actor.peer })}>Show the pipeline of server ${actor.peer}</a>`}
    </p>
    <dl>${facts.map(([name, value]) => value && html`<div><dt>${name}</dt> <dd>${visible(String(value))}</dd></div>`)}</dl>
    ${actor.last_rejection && html`<${LastFailure} title="Last rejection" failure=${actor.last_rejection} />`}
    ${actor.last_failure && html`<${LastFailure} failure=${actor.last_failure} />`}
  </aside>`;
}
