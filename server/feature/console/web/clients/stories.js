// What the members remember about sessions: why they ended, their disconnections and their denied requests.

import { get } from "../lib/api.js";
import { count, identities, noun, span, time, visible, visiblePath } from "../lib/format.js";
import { go, to } from "../lib/route.js";
import { Hidden, Problem, useAnswer } from "../lib/widgets.js";
import { html } from "../vendor/preact.js";
import { Missings, SessionLink } from "./client.js";

/**
 * @typedef {{at_ms: number, text: string, paths?: string[], omitted_paths?: number, hidden_paths?: number, repeats?: number}} StoryEvent
 * @typedef {{session: string, users: string[], address: string, timeout_ms: number, ended_ms: number, outcome: string,
 *   events: StoryEvent[], dropped_events: number, conclusion: string[], refused?: boolean, repeats?: number, first_ms?: number}} Story
 * @typedef {{stories: Story[], more: boolean, forgotten: number, missing: import("./client.js").Missing[]}} Found
 */

/** @param {string} state @param {string} filter @returns {{value?: Found, error?: Error}} */
export const useStories = (state, filter) =>
  useAnswer(
    (signal) => get("/console/api/clients", { query: { group: "incidents", state, filter, limit: 50 }, signal }),
    [state, filter],
    5000,
  );

/** The sessions that have ended, or that were denied a request. @param {{query: Record<string, string>}} props */
export function Stories({ query }) {
  const state = query.state === "denied" ? "denied" : "ended";
  const { value, error } = useStories(state, query.filter ?? "");
  const search = (/** @type {Event} */ event) =>
    go(to("clients", { ...query, filter: /** @type {HTMLInputElement} */ (event.target).value.trim() }), true);
  return html`
    <a href=${to("clients")}>All clients</a>
    <${Problem} error=${error} />
    ${value && html`<${Missings} missing=${value.missing} />`}
    <section class="card">
      <header><h1>${state === "denied" ? "Denied requests" : "Ended sessions and refused clients"}</h1></header>
      <div class="row tools">
        <input type="search" aria-label="Find sessions" placeholder="User, address, path or session" value=${query.filter ?? ""} onChange=${search} />
      </div>
      ${value?.stories.length === 0 && html`<p class="dim">No member remembers such a session. Members forget them when they restart.</p>`}
      ${value?.more && html`<p class="dim">Showing the first ${count(value.stories.length)}.</p>`}
      ${Boolean(value?.forgotten) && html`<p class="dim">Older sessions that were dropped to limit memory: ${count(value?.forgotten ?? 0)}.</p>`}
    </section>
    ${value?.stories.map((story) => html`<${StoryCard} key=${story.session + story.address + story.first_ms} story=${story} />`)}`;
}

/** @param {{story: Story}} props */
export function StoryCard({ story }) {
  const { users, address, ended_ms, timeout_ms } = story;
  const client = address ? `${identities(users) || "Anonymous client"} at ${address}` : "Unknown client";
  const what = story.refused ? "times" : "sessions like this";
  const repeats = story.repeats ? ` (${count(story.repeats + 1)} ${what} since ${time(story.first_ms ?? 0)})` : "";
  if (story.refused) {
    const [{ at_ms, text }] = story.events;
    return html`<section class="card story"><p>${time(at_ms)} <b>${visible(client)}</b> ${visible(text)}${repeats}</p></section>`;
  }
  return html`<section class="card story" aria-label="Events of session ${story.session}">
    <header>
      <h2>${visible(client)}</h2>
      <span class="dim">session <${SessionLink} id=${story.session} />${timeout_ms > 0 && `, timeout ${span(timeout_ms)}`}${repeats}</span>
    </header>
    ${ended_ms > 0 && html`<p><b>The session ${visible(story.outcome)} at ${time(ended_ms)}.</b> ${visible(story.conclusion.join(" "))}</p>`}
    ${story.dropped_events > 0 && html`<p class="dim">${noun(story.dropped_events, "earlier event")} dropped.</p>`}
    <dl class="facts">${story.events.map(
      (event) => html`<dt>${time(event.at_ms)}</dt><dd>
        ${visible(event.text)} <span class="mono">${(event.paths ?? []).map(visiblePath).join(", ")}</span>
        ${Boolean(event.omitted_paths) && ` and ${count(event.omitted_paths ?? 0)} more`}
        ${Boolean(event.repeats) && ` (${count((event.repeats ?? 0) + 1)} times)`}
        <${Hidden} count=${event.hidden_paths} what="path" />
      </dd>`,
    )}</dl>
  </section>`;
}
