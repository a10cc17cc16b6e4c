// A member's slowest recent writes, with the time that each spent in each part of the server.

import { get } from "../lib/api.js";
import { latency, noun, time, visible } from "../lib/format.js";
import { to } from "../lib/route.js";
import { PathLink, useAnswer } from "../lib/widgets.js";
import { sentence } from "../overview/report.js";
import { html, useState } from "../vendor/preact.js";
import { refreshMs } from "./terms.js";

/**
 * @typedef {{time: number, session: string, operation: string, path: string, zxid: string, total_us: number, parts_us: Record<string, number>,
 *   stages_us?: Record<string, number>, result?: string}} Write
 */

/** The parts of a write, in order, and the event that ends each. */
const parts = Object.entries({
  prep: "Until the write is validated or, on a follower, the leader's proposal arrives",
  propose: "Until the transaction is passed to the log",
  log: "Until its fsync starts",
  fsync: "Until the fsync completes",
  commit: "Until a quorum has the transaction",
  apply: "Until the transaction is applied to the tree",
  reply: "Until the reply is written to the socket",
});

const initialRows = 5;

/** @param {import("./terms.js").Props} props */
export function SlowWrites({ member }) {
  /** @type {(signal: AbortSignal) => Promise<{writes: Write[], hidden?: number}>} */
  const load = (signal) => get("/console/api/member/writes", { query: { id: member.id }, signal });
  const { value, error } = useAnswer(load, [member.id], refreshMs);
  const [all, setAll] = useState(false);
  const writes = value?.writes ?? [];
  return html`<section class="card" aria-label="Slowest writes">
    <header><h2>Slowest writes</h2><span class="dim">of its own clients in the last 5 to 10 minutes; parts in milliseconds</span></header>
    ${error && html`<p class="warn">${sentence(error.message)}</p>`}
    ${!error && !writes.length && html`<p class="dim">${value ? "No client of this server has written in that time." : "Loading…"}</p>`}
    ${
      writes.length > 0 &&
      html`<table class="member-writes">
        <thead><tr>
          <th>Time</th><th>Request</th><th class="n">Total</th><th>Breakdown</th>
          ${parts.map(([name, end], i) => html`<th class="n" title=${end}><i class="member-part" data-part=${i} /> ${name}</th>`)}
        </tr></thead>
        <tbody>${(all ? writes : writes.slice(0, initialRows)).map((write) => html`<${Row} write=${write} max=${writes[0].total_us} hides=${Boolean(value?.hidden)} />`)}</tbody>
      </table>`
    }
    ${writes.length > initialRows && html`<p><button type="button" class="link" onClick=${() => setAll(!all)}>${all ? "Show fewer writes" : `Show all ${writes.length} writes`}</button></p>`}
    ${
      value?.hidden &&
      html`<p class="dim">
        ${noun(value.hidden, "path is", "paths are")} hidden, because an ACL does not let you list a parent node, or because that ACL is unknown: the
        parent was deleted, or the server is not serving clients. Admins see all paths.
      </p>`
    }
  </section>`;
}

/** @param {{write: Write, max: number, hides: boolean}} props max is the total of the slowest write; hides is true if paths are hidden */
function Row({ write, max, hides }) {
  const times = parts.map(([name]) => write.parts_us[name] ?? 0);
  const longest = times.indexOf(Math.max(...times));
  const scale = 100 / Math.max(max, 1);
  const start = (/** @type {number} */ i) => times.slice(0, i).reduce((sum, us) => sum + us, 0);
  return html`<tr>
    <td class="when" title=${time(write.time)}>${time(write.time).slice(11)}</td>
    <td class="request">
      <a href=${to("clients", { session: write.session })} title=${`Session ${write.session}, zxid ${write.zxid}`}>${visible(write.operation)}</a>${" "}
      ${write.path ? html`<${PathLink} path=${write.path} />` : hides && html`<span class="dim">no visible path</span>`}
      ${write.result && html` <span class="warn">${write.result}</span>`}
      ${Object.entries(write.stages_us ?? {}).map(([id, us]) => html` <span class="dim">${latency(us / 1000)} in stage ${id}</span>`)}
    </td>
    <td class="n"><b>${latency(write.total_us / 1000)}</b></td>
    <td class="breakdown">
      <svg viewBox="0 0 100 1" preserveAspectRatio="none" role="img" aria-label=${`The longest part is ${parts[longest][0]}`}>
        ${times.map((us, i) => html`<rect class="member-part" data-part=${i} x=${start(i) * scale} width=${us * scale} height="1" />`)}
      </svg>
    </td>
    ${times.map(
      (us, i) => html`<td class="n ${i === longest ? "longest" : "dim"}">
        <span class="label"><i class="member-part" data-part=${i} /> ${parts[i][0]} </span>${(us / 1000).toFixed(us < 100e3 ? 1 : 0)}
      </td>`,
    )}
  </tr>`;
}
