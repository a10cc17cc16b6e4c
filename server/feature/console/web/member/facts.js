// The cards that display a member's part of the status report.

import { bytes, count, latency, noun, span, time, visible } from "../lib/format.js";
import { Health } from "../lib/health.js";
import { to } from "../lib/route.js";
import { behind, roleOf } from "../overview/report.js";
import { stateOf } from "../overview/stages.js";
import { html } from "../vendor/preact.js";

/** @typedef {import("./terms.js").Facts} Facts */

/** A list of labeled values. Rows without a value are omitted. @param {{rows: [string, any][]}} props */
const Rows = ({ rows }) =>
  html`<dl class="member-rows">${rows.map(([label, value]) => value && html`<dt>${label}</dt><dd>${value}</dd>`)}</dl>`;

/** @param {import("./terms.js").Props} props */
export function Replication({ report, member }) {
  const { facts } = member;
  const { role, more } = roleOf(member);
  const leads = member.id === report.leader;
  // A member that has not served since its start reports zeros, whatever its disk holds.
  const hasZxid = facts && (facts.znodes > 0 || facts.zxid !== "0x0");
  return html`<section class="card" aria-label="Role">
    <header><h2>Role</h2><span class="dim">${member.role === "participant" ? "voter" : member.role && "does not vote"}</span></header>
    <p class="member-lead"><span class="big">${role}</span> <span class="dim">${visible(more)}</span></p>
    <${Rows} rows=${[
      ["Lag", member.id !== 0 && behind(report, member)],
      ["Leader", !leads && report.leader !== 0 && html`<a href=${to("member", { id: report.leader })}>server ${report.leader}</a>`],
      ["Last zxid", hasZxid ? html`<span class="mono">${visible(facts.zxid)}</span>` : facts && "unknown while it is not serving clients"],
      ["Clients", facts && noun(facts.connections, "connection")],
      ["Outstanding", facts && noun(facts.outstanding_requests, "request")],
      ["Uptime", facts && span(facts.uptime_seconds * 1000)],
      ["Release", facts && visible([facts.release, facts.commit?.slice(0, 8), facts.build].filter(Boolean).join(" "))],
      ["Host", facts && visible(facts.host)],
      ["Quorum address", visible(member.addresses?.join(", ") ?? "")],
      ["Admin address", facts && visible(facts.admin_address)],
      ["Open to the network", facts?.security && (visible(facts.security.open.join(", ")) || "nothing")],
    ]} />
  </section>`;
}

/** @param {{facts: Facts}} props */
export function Memory({ facts }) {
  const tree = facts.tree_memory;
  const percent = tree?.limit_bytes ? (100 * tree.used_bytes) / tree.limit_bytes : 0;
  const share = percent < 1 ? "less than 1%" : `${Math.floor(percent)}%`;
  const owner = tree?.limit_member ? `, set by server ${tree.limit_member}` : "";
  const limit = tree?.limit_bytes ? `${bytes(tree.limit_bytes)}${owner}` : "none";
  const meter = html`<progress class="member-meter" max="100" value=${percent} aria-label="Share of the tree's limit in use" />`;
  const size = tree && html`${bytes(tree.used_bytes)}${tree.limit_bytes > 0 && html`, ${share} of its limit${meter}`}`;
  return html`<section class="card" aria-label="Memory">
    <header><h2>Memory</h2><a class="dim" href=${to("help", { topic: "limits" })}>About limits</a></header>
    <p class="member-lead"><span class="big">${bytes(facts.memory_bytes)}</span> <span class="dim">used by the process</span></p>
    <${Rows} rows=${[
      ["Tree", facts.serving ? size : "unknown while it is not serving clients"],
      ["Tree limit", facts.serving && (tree ? limit : "not reported by its release")],
      ["Data", facts.serving && `${noun(facts.znodes, "node")}, ${bytes(facts.data_bytes)}`],
      ["Sessions", facts.serving && `${count(facts.sessions)}, with ${noun(facts.ephemerals, "ephemeral node")}`],
      ["Watches", facts.watches !== null && count(facts.watches)],
      [
        "Open files",
        facts.files_open >= 0 && count(facts.files_open) + (facts.files_allowed > 0 ? ` of ${count(facts.files_allowed)}` : ""),
      ],
    ]} />
  </section>`;
}

/** @param {import("./terms.js").Disk} disk */
function trendOf({ growth_bytes_per_hour: growth, full_in_hours: hours }) {
  if (growth === null) return "no estimate yet (needs 10 minutes)";
  if (hours === null) return "usage is not growing";
  return `growing by ${bytes(growth)} per hour, full in ${span(Math.min(hours, 24 * 365 * 100) * 3600e3)}`;
}

/** @param {{facts: Facts}} props */
export function Disks({ facts }) {
  const { average_ms: average, p99_ms: p99 } = facts.load.fsyncs;
  const fsync = average === null || p99 === null ? "no recent writes" : `average ${latency(average)}, p99 ${latency(p99)}`;
  return html`<section class="card" aria-label="Disk">
    <header><h2>Disk</h2>${facts.log_full && html`<${Health} verdict="down">Full<//>`}</header>
    ${!facts.disks?.length && html`<p class="dim">The server cannot determine its free disk space.</p>`}
    ${facts.disks?.map(
      (
        disk,
      ) => html`<p class="member-lead"><span class="big">${bytes(disk.free_bytes)}</span> <span class="dim">free for ${disk.holds}</span></p>
        <${Rows} rows=${[
          ["Directory", html`<span class="mono">${visible(disk.path)}</span>`],
          ["Used", bytes(disk.used_bytes)],
          ["Trend", trendOf(disk)],
          ["Fsync", disk.holds !== "snapshots" && fsync],
        ]} />`,
    )}
  </section>`;
}

const verdicts = /** @type {Record<string, string>} */ ({ ok: "ok", warn: "degraded", bad: "down" });

/** @param {{facts: Facts}} props */
export function Stages({ facts }) {
  const entry = (/** @type {import("../overview/report.js").Stage} */ stage) => {
    const { text, look } = stateOf(stage);
    return html`<li>
      <span><b>${visible(stage.id)}</b> <span class="dim">${visible([stage.version, stage.place, stage.policy].filter(Boolean).join(" · "))}</span></span>
      <${Health} verdict=${verdicts[look] ?? "unknown"}>${visible(text)}<//>
      ${stage.last_error && html`<span class="dim member-detail">Last error: ${visible(stage.last_error)}</span>`}
    </li>`;
  };
  return html`<section class="card" aria-label="Stages">
    <header><h2>Stages</h2><a class="dim" href=${to("help", { topic: "custom-actors" })}>About stages</a></header>
    ${!facts.stages?.length && html`<p class="dim">${facts.stages ? "No custom or built-in stage is enabled." : "Its release does not report its stages."}</p>`}
    <ul class="member-list">${facts.stages?.map(entry)}</ul>
  </section>`;
}

const kinds = /** @type {Record<string, string>} */ ({ key: "Certificate", trust: "CA certificate", revocations: "CRL" });
/** The status report mentions a certificate from this time before it expires, or in the last quarter of a shorter lifetime. */
const expiresSoonMs = 30 * 86400e3;

/** @param {{facts: Facts, now: number}} props */
export function Certificates({ facts, now }) {
  const entry = (/** @type {import("./terms.js").Certificate} */ { kind, used_for: use, file, ends, lifetime_seconds: lifetime }) => {
    const left = Date.parse(ends) - now;
    const verdict = left <= 0 ? "down" : left < Math.min(expiresSoonMs, (lifetime ?? Infinity) * 250) ? "degraded" : "ok";
    return html`<li>
      <span><b>${kinds[kind] ?? visible(kind)}</b> for ${visible(use)}</span>
      <${Health} verdict=${verdict}>${left <= 0 ? `expired ${span(-left)} ago` : `expires in ${span(left)}`}<//>
      <span class="dim member-detail"><span class="mono">${visible(file)}</span> · ${time(Date.parse(ends))}</span>
    </li>`;
  };
  return html`<section class="card" aria-label="Certificates">
    <header><h2>Certificates</h2><a class="dim" href=${to("help", { topic: "tls" })}>About TLS</a></header>
    ${!facts.certificates?.length && html`<p class="dim">None of its ports uses TLS.</p>`}
    <ul class="member-list">${facts.certificates?.map(entry)}</ul>
  </section>`;
}
