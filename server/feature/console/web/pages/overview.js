// The Overview page: the health of the ensemble, and suggested actions if there is a problem.

import { CopyButton } from "../lib/copy.js";
import { span, time, visible } from "../lib/format.js";
import { Health, useHealth, verdictOf } from "../lib/health.js";
import { to } from "../lib/route.js";
import { Problem } from "../lib/widgets.js";
import { Charts } from "../overview/charts.js";
import { Figures } from "../overview/figures.js";
import { Members } from "../overview/members.js";
import { commandFor, mergeNotes, noteConsoles, otherConsoles, sentence } from "../overview/report.js";
import { MemberStages } from "../overview/stages.js";
import { html, useEffect, useState } from "../vendor/preact.js";

/** @typedef {import("../overview/report.js").Report} Report */

export function Overview() {
  const { report, at, error, verdict } = useHealth();
  if (!report) return html`<${Problem} error=${error} />`;
  noteConsoles(report);
  return html`
    ${error && html`<${Lost} report=${report} error=${error} at=${at} />`}
    <div class=${error ? "overview old" : "overview"}>
      <${Verdict} report=${report} current=${!error && verdict === verdictOf(report)} />
      <${Figures} report=${report} />
      <${Members} report=${report} />
      <${Charts} />
      <${MemberStages} report=${report} />
      ${report.ensemble_id && html`<p class="dim">Ensemble ID <code>${visible(report.ensemble_id)}</code></p>`}
    </div>`;
}

/** Warns that the data is stale, and links to the consoles of other members. @param {{report: Report, error: Error, at: number}} props */
function Lost({ report, error, at }) {
  const [, again] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => again((n) => n + 1), 1000);
    return () => clearInterval(timer);
  }, []);
  const others = otherConsoles(report);
  return html`<div class="notice bad">
    <span><b role="alert">Last updated at ${time(at)}</b>, ${span(Date.now() - at)} ago. ${visible(error.message)}</span>
    ${others.length > 0 && html`<span>Try another member: ${others.map(({ id, address }) => html`<a href=${address}>server ${id}</a> `)}</span>`}
  </div>`;
}

const looks = { ok: "ok", degraded: "warn", down: "bad" };
const severities = /** @type {Record<string, string>} */ ({ down: "Critical", degraded: "Warning", note: "Note" });

/** @param {{report: Report, current: boolean}} props current is false if the report is out of date */
function Verdict({ report, current }) {
  const findings = mergeNotes(report);
  const outage = report.uncertain ? "This server cannot tell whether the other members accept writes." : "Writes are unavailable.";
  const outcome = report.writable ? "Clients are being served, but the ensemble needs attention." : outage;
  const summary = report.verdict === "ok" ? sentence(report.summary) : outcome;
  return html`<section class="notice verdict ${current ? looks[report.verdict] : ""}" aria-label="Health status">
    <div class="finding">
      <h1 role="status"><${Health} verdict=${current ? verdictOf(report) : "unknown"} /></h1>
      <span class="what">${!current && "Last report: "}${summary}</span>
    </div>
    ${findings.map((finding, i) => html`<${Finding} finding=${finding} report=${report} repeated=${finding.next === findings[i - 1]?.next} />`)}
  </section>`;
}

/** @param {{finding: import("../overview/report.js").Merged, report: Report, repeated: boolean}} props repeated omits the command */
function Finding({ finding, report, repeated }) {
  const { severity, members, path } = finding;
  return html`<div class="finding" data-severity=${severity}>
    <b class="severity">${severities[severity] ?? severity}</b>
    <span class="what">${sentence(finding.text)}</span>
    ${path && html`<a href=${to("nodes", { path })}>Open the node</a>`}
    ${members.map((id) => html`<a href=${to("member", { id })}>Open server ${id}</a>`)}
    ${!repeated && html`<${Next} command=${finding.next} report=${report} />`}
  </div>`;
}

/** Displays a suggested command, or a link to the manual. @param {{command: string, report: Report}} props */
function Next({ command, report }) {
  if (!command) return null;
  const topic = command.match(/^troupe help ([\w-]+)$/)?.[1];
  if (topic) return html`<span class="next"><a href=${to("help", { topic })}>See the manual</a></span>`;
  const whole = commandFor(command, report);
  return html`<span class="next"><span class="dim">next:</span> <code>${visible(whole)}</code> <${CopyButton} text=${whole} what="command" /></span>`;
}
