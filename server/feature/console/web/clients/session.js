// The details of one session: its address, traffic, ephemeral nodes and watches.

import { get } from "../lib/api.js";
import { ago, bytes, count, noun, span, time, visible } from "../lib/format.js";
import { to } from "../lib/route.js";
import { Hidden, PathLink, Problem, useAnswer } from "../lib/widgets.js";
import { html, useState } from "../vendor/preact.js";
import { From, latency, MemberLink, Missings, rate } from "./client.js";
import { EndSession } from "./end.js";
import { selectorsOf } from "./limits.js";
import { StoryCard, useStories } from "./stories.js";

const page = 1000;

/** @param {{id: string, canWrite: boolean, action?: (...choices: import("./limits.js").Selector[]) => any}} props */
export function Session({ id, canWrite, action }) {
  const [paths, setPaths] = useState(0);
  const [watches, setWatches] = useState(0);
  const { value, error, again } = useAnswer(
    (signal) => get("/console/api/session", { query: { id, paths, watches }, signal }),
    [id, paths, watches],
    2000,
  );
  const back = html`<a href=${to("clients")}>All clients</a>`;
  const story = useStories("", id).value?.stories[0];
  const events = story && story.events.length > 0 && html`<${StoryCard} story=${story} />`;
  if (error && story?.ended_ms) return html`${back}${events}`;
  if (error) return html`${back}<${Problem} error=${error} />`;
  if (!value) return back;
  /** @type {import("./client.js").Client & {paths: string[], watched: {path: string, kinds: string[]}[], missing: import("./client.js").Missing[]}} */
  const client = value;
  return html`
    ${back}
    <${Missings} missing=${client.missing} />
    <section class="card">
      <header><h1>Session <span class="mono">${client.session}</span></h1>${canWrite && html`<span class="row">${action?.(...selectorsOf(client))}<${EndSession} id=${id} onEnd=${again} /></span>`}</header>
      <${Facts} client=${client} />
    </section>
    ${events}
    <section class="card">
      <header><h2>${noun(client.ephemerals, "ephemeral node")}</h2><${Pages} all=${client.ephemerals} skip=${paths} onSkip=${setPaths} /></header>
      <ul class="paths">${client.paths.map((path) => html`<li><${PathLink} path=${path} /></li>`)}</ul>
      <${Hidden} count=${value.hidden_paths} what="ephemeral node" />
    </section>
    <section class="card">
      <header><h2>${noun(client.watches, "watched path")}</h2><${Pages} all=${client.watches} skip=${watches} onSkip=${setWatches} /></header>
      <ul class="paths">${client.watched.map(({ path, kinds }) => html`<li><${PathLink} path=${path} /> <span class="dim">${kinds.join(", ")}</span></li>`)}</ul>
      <${Hidden} count=${value.hidden_watched} what="watched path" />
    </section>`;
}

/** @param {{client: import("./client.js").Client}} props */
function Facts({ client }) {
  const { now } = client;
  const connected = client.state === "connected";
  return html`<dl class="facts">
    <dt>Client</dt><dd><${From} client=${client} /></dd>
    ${connected && html`<dt>Connected</dt><dd>${client.member !== 0 && html`to <${MemberLink} client=${client} />, `}since ${time(client.connected_ms)}</dd>`}
    <dt>Timeout</dt><dd>${span(client.timeout_ms)}${client.left_ms !== null && `, expires in ${span(client.left_ms)} without a heartbeat`}</dd>
    ${
      connected &&
      html`<dt>Current rate</dt><dd>${rate(now.requests)} requests/s, ${bytes(Math.round(now.bytes_in))}/s in, ${bytes(Math.round(now.bytes_out))}/s out</dd>
        <dt>Connection total</dt><dd>${noun(client.requests, "request")}, ${bytes(client.bytes_in)} in, ${bytes(client.bytes_out)} out</dd>
        <dt>Latency</dt><dd>${latency(client.latency_us)} average, ${latency(client.slowest_us)} maximum</dd>
        <dt>Pending</dt><dd>${noun(client.waiting, "request")}</dd>
        ${client.unread_bytes && html`<dt>Unread replies</dt><dd class="warn">at least ${bytes(client.unread_bytes)}${client.unread_ms && `; the client has taken none for ${span(client.unread_ms)}`}</dd>`}
        <dt>Last request</dt><dd>${client.last_op ? `${visible(client.last_op)}, ${ago(client.last_ms)}` : "none yet"}</dd>`
    }
  </dl>`;
}

/** @param {{all: number, skip: number, onSkip: (skip: number) => void}} props */
function Pages({ all, skip, onSkip }) {
  if (all <= page) return null;
  return html`<span class="row">
    <button type="button" disabled=${!skip} onClick=${() => onSkip(skip - page)}>Previous</button>
    <span class="dim">${count(skip + 1)} to ${count(Math.min(skip + page, all))}</span>
    <button type="button" disabled=${skip + page >= all} onClick=${() => onSkip(skip + page)}>Next</button>
  </span>`;
}
