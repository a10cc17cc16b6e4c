// Formats a status report in the same terms as `troupe status`.

import { latency, noun, span, visible } from "../lib/format.js";
import { prefix } from "../lib/route.js";

/**
 * The response of /console/api/overview, as defined in server/feature/status.
 * @typedef {{verdict: "ok" | "degraded" | "down", uncertain?: boolean, summary: string, time: string,
 *   asked: number, leader: number, epoch: number, voters: number,
 *   voters_in_step: number, writable: boolean, znodes: number, connections: number, reads_per_second: number, writes_per_second: number,
 *   read_p99_ms: number | null, write_p99_ms: number | null, fsync_p99_ms: number | null, disk_full_in_hours: number | null,
 *   ensemble_id: string, backup: {configured: boolean, last_good: string | null}, findings: Finding[], members: Member[]}} Report
 * @typedef {{code: string, severity: string, member: number, text: string, next: string, path?: string}} Finding
 * @typedef {{id: number, role: string, state: string, addresses: string[] | null, client_address: string, answered: boolean,
 *   problem: string, lag_zxids: number | null, lag_seconds: number | null, away_seconds: number | null,
 *   in_sync: boolean, facts: Facts | null}} Member
 * @typedef {{admin_address: string, uptime_seconds: number, state: string, state_seconds: number, serving: boolean, phase: string,
 *   sessions: number, ephemerals: number, watches: number | null, connections: number, data_bytes: number, memory_bytes: number,
 *   disks: Disk[] | null, following: {phase: string, leader: string} | null, stages: Stage[] | null,
 *   log_full: boolean, tree_memory: TreeMemory | null, security?: {open: string[]} | null}} Facts
 * @typedef {{id: string, version: string, place: string, policy: string, roles: string[], state: string, failures: number,
 *   last_error?: string, consumer: {lag: number, lag_seconds: number, failing: boolean, gaps: number} | null}} Stage
 * @typedef {{free_bytes: number, growth_bytes_per_hour: number | null}} Disk
 * @typedef {{used_bytes: number, limit_bytes: number, limit_member: number}} TreeMemory
 */

/** Capitalizes a text from the report and ends it with a period. @param {string} text */
export function sentence(text) {
  const shown = visible(text);
  return shown.charAt(0).toUpperCase() + shown.slice(1) + (/[.:!?]$/.test(shown) ? "" : ".");
}

/** @typedef {Finding & {members: number[]}} Merged */

/**
 * Returns the findings, with one entry for the notes that differ only in the member that they name.
 * @param {Report} report
 * @returns {Merged[]}
 */
export function mergeNotes(report) {
  const merged = /** @type {Map<string | number, Merged>} */ (new Map());
  report.findings.forEach((finding, i) => {
    const { code, member, severity, text, next, path } = finding;
    const address = report.members.find(({ id }) => id === member)?.client_address;
    const parts = text.split(address ? `server ${member} (${address})` : `server ${member}`);
    const ownStatus = next === `troupe status ${member}`; // the link to the member's page replaces it
    const key = severity === "note" && member && parts.length === 2 ? JSON.stringify([code, parts, ownStatus || next, path]) : i;
    const first = merged.get(key);
    if (!first) {
      merged.set(key, { ...finding, members: member ? [member] : [] });
      return;
    }
    first.members.push(member);
    first.text = parts.join(`${parts[0] || !parts[1].startsWith(":") ? "each of " : ""}servers ${first.members.join(", ")}`);
    if (ownStatus) first.next = "";
  });
  return [...merged.values()];
}

/** The codes of the findings about each displayed value. */
export const concerns = {
  disk: ["log_full", "disk_low", "disk_fills_up"],
  fsync: ["slow_fsync"],
  memory: ["memory_low", "memory_full"],
  backup: ["no_backup", "old_backup"],
  lag: ["member_behind"],
};

/** Returns the worst finding with one of the codes, optionally about one member. @param {Report} report @param {string[]} codes @param {number} [id] */
export const worstFinding = (report, codes, id) =>
  report.findings.find((finding) => codes.includes(finding.code) && (id === undefined || finding.member === id));

/**
 * Returns the command that a finding suggests, with the flags needed to reach this ensemble from another machine.
 * @param {string} command
 * @param {Report} report
 */
export function commandFor(command, report) {
  if (command.startsWith("troupe cli ")) {
    const server = report.members.find((member) => member.id === report.asked)?.client_address;
    const usual = !server || /^(127\.0\.0\.1|localhost):2181$/.test(server);
    return usual ? command : command.replace("troupe cli", `troupe cli --server ${server}`);
  }
  const usual = /^(127\.0\.0\.1|localhost):8080$/.test(location.host + prefix) && location.protocol === "http:";
  if (!command.startsWith("troupe ") || usual) return command;
  const [scheme, port] = location.protocol === "https:" ? ["https://", 443] : ["", 80];
  return `${command} --admin ${scheme}${location.hostname}:${location.port || port}${prefix}`;
}

const roles = /** @type {Record<string, string>} */ ({
  leader: "leader",
  follower: "follower",
  observer: "observer",
  standalone: "standalone",
  "read-only": "read-only, looking for a leader",
  looking: "looking for a leader",
  away: "unreachable",
  unknown: "not responding",
});

/** Labels for the phases of a server that is taking over from ZooKeeper. */
const phases = /** @type {Record<string, string>} */ ({
  looking: "looking for the ZooKeeper leader",
  copying: "copying data from ZooKeeper",
  following: "following ZooKeeper",
  stopped: "no longer following ZooKeeper",
});

/**
 * Returns the role of a member, or the reason why it is unavailable.
 * @param {Member} member
 * @returns {{role: string, more: string, good: boolean}}
 */
export function roleOf(member) {
  const { facts, state, away_seconds: away } = member;
  const role = roles[state] ?? state;
  if (facts?.following) {
    const { phase, leader } = facts.following;
    return { role: phases[phase] ?? phase, more: leader, good: phase === "following" };
  }
  if (facts) return { role, more: `for ${span(facts.state_seconds * 1000)}`, good: facts.serving && state !== "read-only" };
  const since = state === "away" && away ? `unreachable for ${span(away * 1000)}` : state === "away" ? "unreachable" : "not responding";
  return { role: since, more: member.problem, good: false };
}

/** Formats a member's replication state. Only members that the verdict counts are "in sync". @param {Report} report @param {Member} member */
export function behind(report, member) {
  const { lag_zxids: writes, lag_seconds: seconds, facts } = member;
  if (member.id === 0 && !facts?.following) return "–";
  if (member.in_sync) return seconds && writes ? `${span(seconds * 1000)}, ${noun(writes, "write")} behind` : "in sync";
  if (facts?.log_full) return "not in sync: disk full";
  return writes && member.id !== report.leader ? `not in sync: ${noun(writes, "write")} behind` : "not in sync";
}

/** Formats the estimated time until the first disk is full. @param {Report} report @returns {{big: string, small: string}} */
export function diskTime(report) {
  const hours = report.disk_full_in_hours;
  if (hours !== null) return { big: span(Math.min(hours, 24 * 365 * 100) * 3600e3), small: "until full at this rate" };
  const disks = report.members.flatMap((member) => member.facts?.disks ?? []);
  if (disks.some((disk) => disk.growth_bytes_per_hour !== null)) return { big: "", small: "usage is not growing" };
  return { big: "", small: "no trend yet (needs 10 minutes)" };
}

/** Returns the smallest amount of free disk space on any server, or null if it is unknown. @param {Report} report */
export function leastFree(report) {
  const free = report.members.flatMap((member) => (member.facts?.disks ?? []).map((disk) => disk.free_bytes));
  return free.length ? Math.min(...free) : null;
}

/** @param {Report} report */
export function backupOf(report) {
  if (report.backup.last_good) return `last backup ${span(Date.parse(report.time) - Date.parse(report.backup.last_good))} ago`;
  return report.backup.configured ? "no backup yet" : "no scheduled backup";
}

/** @param {number | null} ms */
export const p99 = (ms) => (ms === null ? "" : `p99 ${latency(ms)}`);

/** Returns the ensemble's totals, as reported by the members that serve clients, or null if no member does. @param {Report} report */
export function contents(report) {
  const all = report.members.flatMap((member) => (member.facts?.serving ? member.facts : []));
  if (!all.length) return null;
  const maxOf = (/** @type {(facts: Facts) => number} */ of) => Math.max(...all.map(of));
  return {
    nodes: report.znodes,
    sessions: maxOf((facts) => facts.sessions),
    ephemerals: maxOf((facts) => facts.ephemerals),
    bytes: maxOf((facts) => facts.data_bytes),
    watches: all.reduce((sum, facts) => sum + (facts.watches ?? 0), 0),
  };
}

/** The console URLs of all members seen since the page was opened, by member ID. @type {Map<number, string>} */
const consoles = new Map();

/**
 * Records the console URL of each member. It skips loopback addresses unless this page was itself opened on a loopback address.
 * @param {Report} report
 */
export function noteConsoles(report) {
  const local = (/** @type {string} */ host) => /^(localhost|127\.|\[::1\])/.test(host);
  for (const member of report.members) {
    const [, host, port] = member.facts?.admin_address.match(/^(.*):(\d+)$/) ?? [];
    if (!port) continue;
    const name = host === "[::]" || host === "0.0.0.0" ? member.client_address.replace(/:\d+$/, "") : host;
    if (name && (!local(name) || local(location.hostname))) consoles.set(member.id, `${location.protocol}//${name}:${port}/`);
  }
}

/**
 * Returns the consoles of the other members that responded in the last report, or all known ones if none responded.
 * @param {Report} report
 */
export function otherConsoles(report) {
  const all = [...consoles].flatMap(([id, address]) => (id === report.asked ? [] : { id, address }));
  const there = all.filter(({ id }) => report.members.some((member) => member.id === id && member.answered));
  return there.length ? there : all;
}
