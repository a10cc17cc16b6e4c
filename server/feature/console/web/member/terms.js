// Types and wording that the parts of a member's page share.

/** @typedef {import("../overview/report.js").Report} Report */
/**
 * The fields of status.Facts and status.Member, including those that only this page shows. A member of an earlier release omits some.
 * @typedef {{holds: string, path: string, used_bytes: number, free_bytes: number, growth_bytes_per_hour: number | null,
 *   full_in_hours: number | null}} Disk
 * @typedef {{used_for: string, kind: string, file: string, ends: string, lifetime_seconds?: number}} Certificate
 * @typedef {{host: string, release: string, commit: string, build?: string, zxid: string, epoch: number, znodes: number,
 *   outstanding_requests: number, files_open: number, files_allowed: number, reconfig_disabled?: boolean,
 *   certificates: Certificate[] | null,
 *   disks: Disk[] | null, load: {fsyncs: {average_ms: number | null, p99_ms: number | null}}}} Details
 * @typedef {Details & Omit<import("../overview/report.js").Facts, keyof Details>} Facts
 * @typedef {import("../overview/report.js").Member & {facts: Facts | null}} Member
 */
/**
 * The response of /console/api/member/access.
 * @typedef {{role: string, backups_enabled: boolean, lists_backups: boolean}} Access
 */
/**
 * The properties of each part of the page. access is undefined while it is loading. outdated is true if the report is not current.
 * @typedef {{report: Report, member: Member, access?: Access, me: import("../app.js").Me, canWrite: boolean, outdated: boolean}} Props
 */

export const refreshMs = 5000;

/** @param {number} id */
export const nameOf = (id) => (id ? `server ${id}` : "the standalone server");

/** @param {{id: number}} member */
export const titleOf = ({ id }) => (id ? `Server ${id}` : "Standalone server");

const roles = ["nobody", "viewer", "operator", "admin"];

/**
 * Explains that the user lacks a role, or returns "" if the user has it.
 * @param {Access} access
 * @param {"operator" | "admin"} need
 * @param {string} what the subject of the sentence
 */
export function missingRole(access, need, what) {
  if (roles.indexOf(access.role) >= roles.indexOf(need)) return "";
  return `${what} requires the ${need} role, and you have the ${access.role} role. Log in as a user in admin.${need}s.`;
}
