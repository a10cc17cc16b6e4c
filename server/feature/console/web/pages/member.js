// The page of one member. Any member can serve it.

import { get } from "../lib/api.js";
import { time, visible } from "../lib/format.js";
import { Health, memberHealth, timedOut, useHealth } from "../lib/health.js";
import { to } from "../lib/route.js";
import { Problem, useAnswer } from "../lib/widgets.js";
import { Backups } from "../member/backups.js";
import { Certificates, Disks, Memory, Replication, Stages } from "../member/facts.js";
import { Findings, Unreachable } from "../member/findings.js";
import { Leadership } from "../member/leadership.js";
import { refreshMs, titleOf } from "../member/terms.js";
import { Warnings } from "../member/warnings.js";
import { SlowWrites } from "../member/writes.js";
import { Charts } from "../overview/charts.js";
import { html } from "../vendor/preact.js";

/** @typedef {import("../member/terms.js").Member} Member */
/** @typedef {import("../overview/report.js").Report} Report */

/** @param {import("../app.js").PageProps} props */
export function MemberPage({ query, me, canWrite }) {
  const { report, error, at } = useHealth();
  const { value: access } = useAnswer((signal) => get("/console/api/member/access", { signal }), [], refreshMs);
  const problem = error === timedOut ? undefined : error; // the application shell reports a timeout
  if (!report) return error ? html`<${Problem} error=${problem} />` : html`<p class="dim">Loading…</p>`;
  const id = query.id ?? String(me.server);
  const member = /** @type {Member | undefined} */ (report.members.find((one) => String(one.id) === id));
  if (!member) return html`<${Unknown} id=${id} report=${report} />`;
  const { facts } = member;
  const props = { report, member, access, me, canWrite, outdated: Boolean(error) };
  return html`
    ${problem && html`<p class="notice bad" role="alert">${visible(problem.message)} This page was last updated at ${time(at)}.</p>`}
    <div class="member-page ${error ? "outdated" : ""}" key=${id}>
      <${Title} ...${props} />
      <${Findings} ...${props} />
      <div class="grid">
        <${Replication} ...${props} />
        ${facts && html`<${Memory} facts=${facts} /><${Disks} facts=${facts} />`}
        ${!member.answered && html`<${Unreachable} ...${props} />`}
      </div>
      <div class="member-pair"><${Leadership} ...${props} /><${Backups} ...${props} /></div>
      <${Charts} members=${[member.id]} />
      ${
        facts &&
        html`<div class="member-pair"><${Stages} facts=${facts} /><${Certificates} facts=${facts} now=${Date.parse(report.time)} /></div>
          <${SlowWrites} ...${props} />
          <${Warnings} ...${props} />`
      }
    </div>`;
}

/** @param {import("../member/terms.js").Props} props */
function Title({ report, member, outdated }) {
  const { verdict, word } = memberHealth(member, report);
  return html`<header class="member-title">
    <h1>${titleOf(member)}</h1>
    <span role="status">${outdated ? html`<${Health} verdict="unknown" />` : html`<${Health} verdict=${verdict}>${word}<//>`}</span>
    <span class="mono dim">${visible(member.client_address)}</span>
    <a href=${to("pipeline", { member: member.id })}>Show its pipeline</a>
    ${report.members.length > 1 && html`<${Switcher} report=${report} current=${member.id} />`}
  </header>`;
}

/** @param {{report: Report, current?: number}} props */
function Switcher({ report, current }) {
  return html`<nav class="member-switcher" aria-label="Members">
    ${report.members.map((one) => html`<a href=${to("member", { id: one.id })} aria-current=${one.id === current ? "page" : undefined}>${titleOf(one)}</a>`)}
  </nav>`;
}

/** @param {{id: string, report: Report}} props */
function Unknown({ id, report }) {
  const standalone = report.members.length === 1 && report.members[0].id === 0;
  return html`<section class="card member-unknown">
    <h1>Unknown member</h1>
    <p>
      No member has the id <code>${visible(id.slice(0, 40))}</code>.${" "}
      ${standalone ? "This server is standalone." : "The server may have left the ensemble. These are the current members:"}
    </p>
    <${Switcher} report=${report} />
  </section>`;
}
