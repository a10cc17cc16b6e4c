// The custom stages that run in the server, and the requests that they have rejected.

import { get } from "../lib/api.js";
import { ago, count, span, visible } from "../lib/format.js";
import { to } from "../lib/route.js";
import { Hidden, Problem, useAnswer } from "../lib/widgets.js";
import { NodeLink } from "../nodes/names.js";
import { html } from "../vendor/preact.js";

/**
 * A stage, as returned by /commands/stages.
 * @typedef {{id: string, place: string, state: string, stuck: boolean, shown: number, refused: number, held: number, oldest_ms: number,
 *   failures: number, last_failure: string, last_failure_time: number,
 *   last_rejections: {time: number, reason: string, stage_reason: string, operation: string, path: string, session: string}[]}} Stage
 */

const refreshMs = 2000;

export function Stages() {
  const { value, error } = useAnswer((signal) => get("/commands/stages", { signal }), [], refreshMs);
  const stages = /** @type {Stage[]} */ (value?.stages ?? []);
  const manual = html`<a href=${to("help", { topic: "custom-actors" })}>About custom stages</a>`;
  return html`<section class="card">
    <header><h2>Custom stages</h2><span class="dim">${manual}</span></header>
    <${Problem} error=${error} />
    ${
      stages.length > 0
        ? html`<table class="stack">
          <thead><tr><th>Stage</th><th>State</th><th class="n">Passed</th><th class="n">Rejected</th><th class="n">Pending</th><th>Recent rejections and failures</th></tr></thead>
          <tbody>${stages.map((stage) => html`<${Row} key=${stage.id} stage=${stage} />`)}</tbody>
        </table>`
        : value && html`<p class="dim">No custom stages are running on this server.</p>`
    }
    <${Hidden} count=${value?.hidden} what="detail" />
  </section>`;
}

/** @param {{stage: Stage}} props */
function Row({ stage }) {
  const good = stage.state === "up" || stage.state === "off";
  return html`<tr>
    <td><b>${visible(stage.id)}</b> <span class="dim">${stage.place}</span></td>
    <td class=${stage.stuck || !good ? "bad" : ""}>${stage.stuck ? "stuck" : stage.state}</td>
    <td class="n" data-name="Passed">${count(stage.shown - stage.refused)}</td>
    <td class="n" data-name="Rejected">${count(stage.refused)}</td>
    <td class="n" data-name="Pending">${count(stage.held)}${stage.oldest_ms > 0 && html` <span class="dim">for ${span(stage.oldest_ms)}</span>`}</td>
    <td class="what">
      ${stage.last_rejections.map(
        (one) =>
          html`<div>${one.operation} ${one.path && html`<${NodeLink} path=${one.path} />`}: ${one.reason}${one.stage_reason && `: ${visible(one.stage_reason)}`} <span class="dim">${ago(one.time)}</span></div>`,
      )}
      ${stage.failures > 0 && html`<div class="bad">Last failure: ${visible(stage.last_failure)} <span class="dim">${ago(stage.last_failure_time)}</span></div>`}
    </td>
  </tr>`;
}
