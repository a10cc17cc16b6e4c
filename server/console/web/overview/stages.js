// The stages of all members, grouped by stage so that differences between the members stand out.

import { noun, span, visible } from "../lib/format.js";
import { to } from "../lib/route.js";
import { html } from "../vendor/preact.js";

/** @typedef {import("./report.js").Report} Report */
/** @typedef {import("./report.js").Member} Member */
/** @typedef {import("./report.js").Stage} Stage */

/** @param {{report: Report}} props */
export function MemberStages({ report }) {
  const ids = [...new Set(report.members.flatMap((member) => (member.facts?.stages ?? []).map((stage) => stage.id)))];
  if (!ids.length) return null;
  return html`<section class="card member-stages" aria-label="Stages">
    <header><h2>Stages</h2><span class="dim"><a href=${to("help", { topic: "custom-actors" })}>About stages</a></span></header>
    <table class="stack">
      <thead><tr><th>Stage</th><th>Server</th><th>Hook point</th><th>Policy</th><th>State</th></tr></thead>
      <tbody>${ids.flatMap((id) => report.members.map((member) => html`<${Row} key=${`${id} ${member.id}`} report=${report} id=${id} member=${member} />`))}</tbody>
    </table>
  </section>`;
}

/** @param {{report: Report, id: string, member: Member}} props */
function Row({ report, id, member }) {
  const stage = member.facts?.stages?.find((one) => one.id === id);
  const { text, look } = stage ? stateOf(stage) : absence(report, id, member);
  return html`<tr>
    <td class="who"><i class="dot ${look}" /> <b>${visible(id)}</b> <span class="dim">${visible(stage?.version ?? "")}</span></td>
    <td class="who" data-name="Server">${member.id || "–"} <span class="dim">${member.id !== 0 && member.id === report.leader && "leader"}</span></td>
    <td class="who" data-name=${stage && "Hook point"}>${stage && visible(stage.place || "–")}</td>
    <td data-name=${stage && "Policy"}>${stage && visible(stage.policy || "–")}</td>
    <td class="what">
      <span class=${look === "ok" ? undefined : look}>${visible(text)}</span>
      ${stage?.last_error && html`<div class="dim">Last error: ${visible(stage.last_error)}</div>`}
    </td>
  </tr>`;
}

/** Describes a stage that a member does not list. @param {Report} report @param {string} id @param {Member} member */
function absence(report, id, member) {
  if (!member.facts?.stages) return { text: "unknown", look: "dim" };
  const reported = report.findings.some(
    ({ code, text }) => (code === "stages_differ" || code === "leader_lacks_stage") && text.startsWith(`stage ${id} is enabled`),
  );
  return { text: member.facts.stages_inferred ? "not running" : "not enabled", look: reported ? "warn" : "dim" };
}

/** @param {Stage} stage */
export function stateOf({ state, roles, failures, consumer }) {
  const standby = state === "off" && roles.includes("leader") && !roles.includes("follower");
  const parts = [standby ? "off (runs on the leader)" : state];
  if (consumer?.failing) parts.push("retrying");
  if (consumer?.lag) parts.push(`${noun(consumer.lag, "commit")} behind (${span(consumer.lag_seconds * 1000)})`);
  if (consumer?.gaps) parts.push(noun(consumer.gaps, "gap"));
  if (failures) parts.push(noun(failures, "failure"));
  const text = parts.join(", ");
  if (["failed", "stuck", "unstable"].includes(state)) return { text, look: "bad" };
  if (consumer?.failing || consumer?.gaps) return { text, look: "warn" };
  return { text, look: state === "up" ? "ok" : "dim" };
}
