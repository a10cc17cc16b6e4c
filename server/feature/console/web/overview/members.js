// The table of members. Its states come from the same report as the verdict, so the two cannot disagree.

import { bytes, count, span, visible } from "../lib/format.js";
import { Health, MemberState } from "../lib/health.js";
import { to } from "../lib/route.js";
import { html } from "../vendor/preact.js";
import { behind, concerns, roleOf, worstFinding } from "./report.js";

/** @typedef {import("./report.js").Report} Report */

/** Marks a value with the icon and color of a finding about it. @param {{finding?: import("./report.js").Finding, children: any}} props */
export function Flagged({ finding, children }) {
  if (!finding) return children;
  const verdict = finding.severity === "down" ? "down" : "degraded";
  return html`<span title=${visible(finding.text)}><${Health} verdict=${verdict}>${children}<//></span>`;
}

/** @param {{report: Report}} props */
export function Members({ report }) {
  const alone = report.members.length === 1 && report.members[0].id === 0;
  const epoch = report.leader !== 0 && `epoch ${count(report.epoch)}`;
  return html`<section class="card members" aria-label=${alone ? "Server" : "Members"}>
    <header><h2>${alone ? "Server" : "Members"}</h2><span class="dim">${epoch}</span></header>
    <table class="stack">
      <thead><tr>
        <th>Server</th><th>Health</th><th>Role</th><th class="n">Replication</th><th class="n">Clients</th><th class="n">Memory</th>
        <th class="n">Disk free</th><th class="n">Uptime</th>
      </tr></thead>
      <tbody>${report.members.map((member) => html`<${Row} key=${member.id} report=${report} member=${member} />`)}</tbody>
    </table>
  </section>`;
}

/** @param {{report: Report, member: import("./report.js").Member}} props */
function Row({ report, member }) {
  const { role, more } = roleOf(member);
  const { facts, id } = member;
  const free = (facts?.disks ?? []).map((disk) => disk.free_bytes);
  const about = (/** @type {string[]} */ codes) => worstFinding(report, codes, id);
  const lag = behind(report, member);
  const lagging = id !== 0 && !member.in_sync && facts ? { severity: "degraded", text: lag } : about(concerns.lag);
  return html`<tr>
    <td class="who"><a href=${to("member", { id })}>${id ? `Server ${id}` : "Server"}</a> <span class="mono dim">${visible(member.client_address)}</span></td>
    <td><${MemberState} member=${member} /></td>
    <td class="what">${role} <span class="dim">${visible(more)}</span></td>
    <td class="n" data-name="Replication"><${Flagged} finding=${lagging}>${lag}<//></td>
    <td class="n" data-name="Clients">${facts ? count(facts.connections) : "–"}</td>
    <td class="n" data-name="Memory"><${Flagged} finding=${about(concerns.memory)}>${facts ? bytes(facts.memory_bytes) : "–"}<//></td>
    <td class="n" data-name="Disk free"><${Flagged} finding=${about(concerns.disk)}>${free.length ? bytes(Math.min(...free)) : "–"}<//></td>
    <td class="n" data-name="Uptime">${facts ? span(facts.uptime_seconds * 1000) : "–"}</td>
  </tr>`;
}
