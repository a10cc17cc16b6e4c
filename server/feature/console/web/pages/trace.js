// The Trace page: the live requests of all members, and a waterfall of each one's steps.

import { latency } from "../clients/client.js";
import { lines } from "../lib/api.js";
import { time, visible, visiblePath } from "../lib/format.js";
import { go, to } from "../lib/route.js";
import { PathLink, Problem } from "../lib/widgets.js";
import { html, useEffect, useRef, useState } from "../vendor/preact.js";

/**
 * The events of the route /trace. The page adds the number.
 * @typedef {{member: number, actor: string, peer?: number, message: string, start_us: number, wait_us: number, work_us: number}} Step
 * @typedef {{number: number, type: string, time: number, text?: string, operation: string, path?: string, other_paths?: number,
 *   path_hidden?: boolean, result: string, duration_us: number, session: string, users?: string[], address: string, steps?: Step[],
 *   where?: string}} Traced
 */

const keptEvents = 300;
const refreshMs = 250;
/** The parameter, label and example of each filter. */
const filters = [
  ["path", "Path", "/app"],
  ["session", "Session", "0x…"],
  ["user", "User", "billing"],
  ["address", "Address", "10.0.3.0/24"],
  ["slower", "Slower than", "50ms"],
];

/** @param {import("../app.js").PageProps} props */
export function Trace({ query }) {
  const [running, setRunning] = useState(false);
  const [started, setStarted] = useState(false);
  const [events, setEvents] = useState(/** @type {Traced[]} */ ([]));
  const [error, setError] = useState(/** @type {Error | undefined} */ (undefined));
  const [chosen, setChosen] = useState(/** @type {Traced | undefined} */ (undefined));
  useEffect(() => {
    if (!running) return;
    const control = new AbortController();
    /** @type {Traced[]} */
    let latest = [];
    let number = 0;
    const show = () => {
      latest = latest.slice(-keptEvents);
      setEvents([...latest].reverse());
    };
    const each = (/** @type {Traced} */ event) => {
      setStarted(true);
      if (event.operation || event.text) latest.push({ ...event, number: number++ });
    };
    setError(undefined);
    const timer = setInterval(show, refreshMs);
    const selected = Object.fromEntries([...filters.map(([name]) => name), "errors"].map((name) => [name, query[name]]));
    lines("/trace", each, { query: { ...selected, actors: true }, signal: control.signal, live: true })
      .then(() => Promise.reject(new Error("The server has ended the trace. Start it again, or use the console of another member.")))
      .catch((failure) => {
        if (control.signal.aborted) return;
        setError(failure);
        setRunning(false);
      });
    return () => {
      control.abort();
      clearInterval(timer);
      setStarted(false);
      show();
    };
  }, [running]);
  const set = (/** @type {string} */ name, /** @type {string} */ value) => go(to("trace", { ...query, [name]: value }), true);
  const field = (/** @type {string[]} */ [name, label, example]) =>
    html`<label class="field">${label}<input type="search" aria-label=${label} placeholder=${example} value=${query[name] ?? ""}
      disabled=${running} onInput=${(/** @type {any} */ event) => set(name, event.target.value)} /></label>`;
  const toggle = (/** @type {Event} */ event) => {
    event.preventDefault();
    setRunning(!running);
  };
  return html`
    <${Problem} error=${error} />
    <section class="card">
      <header><h1>Trace</h1><span class="dim" role="status">${started ? "Tracing all members" : "Requests appear while the trace runs"}</span></header>
      <form class="row trace-filters" onSubmit=${toggle}>
        ${filters.map(field)}
        <label><input type="checkbox" checked=${query.errors === "true"} disabled=${running}
          onChange=${(/** @type {any} */ event) => set("errors", event.target.checked ? "true" : "")} /> Only errors</label>
        <button type="submit" class="go">${running ? "Stop" : "Start"}</button>
      </form>
    </section>
    ${chosen && html`<${Waterfall} request=${chosen} />`}
    ${
      events.length > 0 &&
      html`<section class="card scroll trace-requests" aria-label="Requests"><table>
        <thead><tr><th>Time</th><th>Request</th><th>Result</th><th class="n">Duration</th><th>User</th><th>Address</th></tr></thead>
        <tbody>${events.map((event) => html`<${Row} key=${event.number} event=${event} onChoose=${() => setChosen({ ...event })} />`)}</tbody>
      </table></section>`
    }`;
}

/** @param {{event: Traced, onChoose: () => void}} props */
function Row({ event, onChoose }) {
  const when = html`<td title=${time(event.time)}>${time(event.time).slice(11)}</td>`;
  if (!event.operation) return html`<tr>${when}<td colspan="5" class="warn">${visible(event.text ?? "")}</td></tr>`;
  return html`<tr>
    ${when}
    <td>
      <button type="button" class="link" title="Show its steps" onClick=${onChoose}>${visible(event.operation)}</button>${" "}
      ${event.path && html`<${PathLink} path=${event.path} />`}
      <span class="dim">${event.path_hidden && "hidden by an ACL"}${event.other_paths ? ` and ${event.other_paths} more` : ""}</span>
    </td>
    <td class=${event.result === "ok" ? "" : "warn"}>${event.where ? `unanswered: ${visible(event.where)}` : event.result}</td>
    <td class="n">${latency(event.duration_us)}</td>
    <td><a href=${to("clients", { session: event.session })}>${visible(event.users?.join(", ") ?? "anonymous")}</a></td>
    <td>${visible(event.address)}</td>
  </tr>`;
}

/** @param {{request: Traced}} props */
function Waterfall({ request }) {
  const card = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    card.current?.scrollIntoView({ block: "nearest" });
  }, [request]);
  const steps = request.steps ?? [];
  const width = Math.max(1, request.duration_us, ...steps.map((step) => step.start_us + step.work_us));
  const percent = (/** @type {number} */ us) => (100 * us) / width;
  const cell = (/** @type {number} */ us) => html`<td class=${percent(us) < 1 ? "n dim" : "n"}>${latency(us)}</td>`;
  const peer = (/** @type {Step} */ step) => (step.peer ? ` ${step.actor === "learner handler" ? "for" : "from"} ${step.peer}` : "");
  return html`<section class="card scroll trace-waterfall" ref=${card} aria-label="Steps">
    <header>
      <h2>${visible(request.operation)} ${visiblePath(request.path ?? "")}</h2>
      <span class="dim">${latency(request.duration_us)}; light bars are waiting, dark bars are working, and the line is the reply</span>
    </header>
    ${request.text && html`<p class="warn">Incomplete: ${visible(request.text)}.</p>`}
    <table>
      <thead><tr><th>Member</th><th>Actor</th><th>Message</th><th class="n">Waiting</th><th class="n">Working</th><th>Timeline</th></tr></thead>
      <tbody>${steps.map(
        (step) => html`<tr>
          <td>${step.member ? `server ${step.member}` : "standalone"}</td><td>${visible(step.actor)}${peer(step)}</td><td>${visible(step.message)}</td>
          ${cell(step.wait_us)}${cell(step.work_us)}
          <td><svg viewBox="0 0 100 1" preserveAspectRatio="none" aria-hidden="true">
            <rect class="waiting" x=${percent(step.start_us - step.wait_us)} width=${percent(step.wait_us)} height="1" />
            <rect class="working" x=${percent(step.start_us)} width=${Math.max(percent(step.work_us), 0.2)} height="1" />
            <rect class="reply" x=${percent(request.duration_us) - 0.2} width="0.2" height="1" />
          </svg></td>
        </tr>`,
      )}</tbody>
    </table>
  </section>`;
}
