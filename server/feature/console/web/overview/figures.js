// The current totals of the ensemble.

import { bytes, count, noun } from "../lib/format.js";
import { html } from "../vendor/preact.js";
import { Flagged } from "./members.js";
import { backupOf, concerns, contents, diskTime, leastFree, p99, worstFinding } from "./report.js";

/** @typedef {import("./report.js").Report} Report */

/** @param {{title: string, note?: any, children: any}} props */
function Figure({ title, note, children }) {
  return html`<section class="card" aria-label=${title}><header><h2>${title}</h2><span class="dim">${note}</span></header>${children}</section>`;
}

/** @param {{report: Report}} props */
export function Figures({ report }) {
  const has = contents(report);
  const rate = (/** @type {number} */ n) => count(Math.round(n));
  return html`<div class="figures">
    <${Figure} title="Requests" note="per second">
      <p><span class="big">${rate(report.writes_per_second)}</span> <span class="dim">writes</span>${" "}
        <span class="big">${rate(report.reads_per_second)}</span> <span class="dim">reads</span></p>
      <p class="dim">write ${p99(report.write_p99_ms) || "latency –"}<br />read ${p99(report.read_p99_ms) || "latency –"}</p>
    <//>
    <${Figure} title="Nodes" note=${has && bytes(has.bytes)}>
      <p><span class="big">${has ? count(has.nodes) : "–"}</span></p>
      <p class="dim">${
        has
          ? `${noun(has.sessions, "session")} · ${noun(has.ephemerals, "ephemeral")} · ${noun(has.watches, "watch", "watches")}`
          : "unknown: no member is serving clients"
      }</p>
    <//>
    <${TreeMemory} report=${report} />
    <${Disk} report=${report} />
  </div>`;
}

/** Displays the tree that is closest to its memory limit. @param {{report: Report}} props */
function TreeMemory({ report }) {
  const share = (/** @type {import("./report.js").TreeMemory} */ tree) => (tree.limit_bytes ? tree.used_bytes / tree.limit_bytes : 0);
  const trees = report.members.flatMap(({ facts }) => (facts?.serving && facts.tree_memory) || []);
  const [tree] = trees.sort((a, b) => share(b) - share(a));
  const finding = worstFinding(report, concerns.memory);
  const limit = tree?.limit_bytes ? `${Math.floor(100 * share(tree))}% of the limit of ${bytes(tree.limit_bytes)}` : "no limit";
  return html`<${Figure} title="Tree memory">
    <p><span class="big"><${Flagged} finding=${finding}>${tree ? bytes(tree.used_bytes) : "–"}<//></span></p>
    <p class=${finding ? "warn" : "dim"}>${tree ? limit : "unknown"}</p>
  <//>`;
}

/** @param {{report: Report}} props */
function Disk({ report }) {
  const free = leastFree(report);
  const trend = diskTime(report);
  const fsync = p99(report.fsync_p99_ms);
  const flag = (/** @type {string[]} */ codes, /** @type {string} */ text) =>
    html`<${Flagged} finding=${worstFinding(report, codes)}>${text}<//>`;
  return html`<${Figure} title="Disk" note=${fsync && flag(concerns.fsync, `fsync ${fsync}`)}>
    <p><span class="big">${flag(concerns.disk, free === null ? "–" : bytes(free))}</span> <span class="dim">free</span></p>
    <p class="dim">${trend.big} ${trend.small}<br />${flag(concerns.backup, backupOf(report))}</p>
  <//>`;
}
