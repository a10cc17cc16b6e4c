// Downloads a backup of the ensemble, and lists the scheduled backups.

import { ask, get } from "../lib/api.js";
import { bytes, noun, span, time, visible } from "../lib/format.js";
import { to } from "../lib/route.js";
import { Ask, useAnswer } from "../lib/widgets.js";
import { backupOf, sentence } from "../overview/report.js";
import { html, useState } from "../vendor/preact.js";
import { Outcome, useAction } from "./action.js";
import { missingRole, nameOf } from "./terms.js";

/** @typedef {import("./terms.js").Props} Props */
/**
 * The response of /backups.
 * @typedef {{file: string, time: string, zxid: string, file_bytes: number, nodes: number, ensemble: string, possibly_incomplete: boolean, server?: number}} Entry
 * @typedef {{dir: string, server?: number, ensemble?: string, backups: Entry[], problems: string[]}} Catalog
 */

const listRefreshMs = 30000;
const listTimeoutMs = 8000;
const initialRows = 3;

/** Explains why no backup can be downloaded, or returns "". @param {Props} props */
function obstacle({ report, member, access, outdated }) {
  if (outdated) return "The status on this page is out of date.";
  if (member.id !== 0 && !report.leader) {
    return "The ensemble has no leader. To save one member's own data, use troupe backup save --allow-incomplete.";
  }
  if (member.id === 0 && !member.facts?.serving) return "The server is not serving clients.";
  if (access && !access.backups_enabled) return "Backups are disabled by admin.snapshot.enabled=false.";
  return access ? missingRole(access, "admin", "A backup contains all data regardless of ACLs, so it") : "";
}

/** @param {Props} props */
export function Backups(props) {
  const { report, member, access, me } = props;
  const [asking, setAsking] = useState(false);
  const { state, start, cancel } = useAction();
  const reason = obstacle(props);
  const creator = report.leader ? `The leader, server ${report.leader},` : "The server";
  const yes = () => {
    setAsking(false);
    start((progress, signal) => download(me.server, progress, signal));
  };
  return html`<section class="card" aria-label="Backups">
    <header><h2>Backups</h2><span class="dim">${backupOf(report)}</span></header>
    <p><button type="button" disabled=${Boolean(reason || !access || state.progress)} aria-describedby="backup-note" onClick=${() => setAsking(true)}>
      Download a backup
    </button></p>
    <p class="dim" id="backup-note">${reason ? `Unavailable: ${reason}` : `${creator} creates it without blocking clients.`}</p>
    <${Outcome} state=${state} failure="No backup was saved." onCancel=${cancel} />
    ${!report.backup.configured && html`<p class="dim">Set backup.dir to <a href=${to("help", { topic: "backup-and-restore", at: "schedule-backups" })}>schedule backups</a>.</p>`}
    ${report.backup.configured && access?.lists_backups && html`<${Scheduled} report=${report} />`}
    ${report.backup.configured && access && !access.lists_backups && html`<p class="dim">Listing the scheduled backups requires the admin role.</p>`}
    ${
      asking &&
      html`<${Ask} title=${`Back up the data of ${nameOf(member.id)}?`} action="Download the backup" onYes=${yes} onNo=${() => setAsking(false)}>
        <p>
          ${member.id !== 0 && "All members hold the same data. "}${creator} creates a backup of <b>${visible(me.ensemble)}</b> with every
          write that has been acknowledged so far. Keep this page open until the file is saved.
        </p>
        <p>The file contains the values of all nodes, regardless of their ACLs. Store it as you would store a password.</p>
      <//>`
    }
  </section>`;
}

/**
 * Receives a backup and saves it only if it is complete. The server sends the last byte only after it has verified the backup.
 * @param {number} server the member that serves this page
 * @param {(progress: import("./action.js").Progress) => void} progress
 * @param {AbortSignal} signal
 */
async function download(server, progress, signal) {
  progress({ text: "Creating the backup…" });
  const response = await ask("/backup", { query: { verify: true }, signal });
  const total = Number(response.headers.get("snapshot_size"));
  const name = response.headers.get("Content-Disposition")?.match(/filename="(.+)"/)?.[1] ?? "troupe.backup";
  let done = 0;
  const counter = new TransformStream({
    transform(chunk, out) {
      done += chunk.length;
      progress({ text: `Downloading and verifying: ${bytes(done)} of ${bytes(total)}`, done, total });
      out.enqueue(chunk);
    },
  });
  const file = await new Response(response.body?.pipeThrough(counter)).blob().catch(() => undefined);
  if (file?.size !== total) {
    const causes = "the connection was lost, the browser ran out of space, or the backup failed verification";
    throw new Error(
      `the download stopped after ${bytes(done)} of ${bytes(total)}: ${causes}. Check the warnings of ${nameOf(server)}, or use troupe backup save`,
    );
  }
  const link = document.createElement("a");
  link.href = URL.createObjectURL(file);
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  // Behind a proxy, a member of an earlier release may have handled the request.
  if (!response.headers.has("Troupe-Verified")) return `Downloaded ${name} (${bytes(total)}). Verify it with troupe backup inspect.`;
  return `Downloaded and verified ${name} (${bytes(total)}).`;
}

/** @param {{report: import("./terms.js").Report}} props */
function Scheduled({ report }) {
  /** @type {(signal: AbortSignal) => Promise<Catalog>} */
  const load = async (signal) => {
    const timeout = AbortSignal.timeout(listTimeoutMs);
    return get("/backups", { signal: AbortSignal.any([signal, timeout]) }).catch((error) => {
      throw timeout.aborted ? new Error(`no response within ${span(listTimeoutMs)}`) : error;
    });
  };
  const { value, error } = useAnswer(load, [report.leader, report.backup.last_good], listRefreshMs);
  const [all, setAll] = useState(false);
  const entries = [...(value?.backups ?? [])].reverse();
  const row = (/** @type {Entry} */ entry) => html`<li key=${entry.file}>
    <span><b>${span(Date.parse(report.time) - Date.parse(entry.time))} ago</b> <span class="dim">${time(Date.parse(entry.time))}</span></span>
    <span>
      ${bytes(entry.file_bytes)}, ${noun(entry.nodes, "node")}${entry.server ? `, on server ${entry.server}` : ""}
      ${entry.possibly_incomplete && html`, <span class="warn">possibly incomplete</span>`}
      ${entry.ensemble && value?.ensemble && entry.ensemble !== value.ensemble && html`, <span class="warn">of another ensemble</span>`}
    </span>
    <span class="mono dim member-detail">${visible(entry.file.replace(/^.*[/\\]/, ""))}</span>
  </li>`;
  return html`
    <h3>Scheduled backups ${value?.dir && html`<span class="dim">in ${visible(value.dir)}${value.server ? ` on server ${value.server}` : ""}</span>`}</h3>
    ${error && html`<p class="warn">${sentence(`cannot list the backups: ${error.message}`)}</p>`}
    ${!error && !entries.length && html`<p class="dim">${value ? "There are none yet." : "Loading…"}</p>`}
    <ul class="member-list">${(all ? entries : entries.slice(0, initialRows)).map(row)}</ul>
    ${entries.length > initialRows && html`<p><button type="button" class="link" onClick=${() => setAll(!all)}>${all ? "Show fewer backups" : `Show all ${entries.length} backups`}</button></p>`}
    ${value?.problems.map((problem) => html`<p class="warn">${sentence(problem)}</p>`)}`;
}
