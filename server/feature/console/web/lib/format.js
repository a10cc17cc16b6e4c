// Formats numbers, times and text for display.

const number = new Intl.NumberFormat("en-US");

/** @param {number} n */
export const count = (n) => number.format(n);

const sizeUnits = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];

/**
 * Formats a size like go-humanize's IBytes, which the command line uses: "512 B", "1.0 KiB", "977 KiB". The unit is chosen before rounding,
 * so a size just below 1 MiB is "1024 KiB".
 * @param {number} n
 */
export function bytes(n) {
  let unit = 0;
  for (; n >= 1024 && unit < sizeUnits.length - 1; unit++) n /= 1024;
  const tenths = Math.round(n * 10);
  return `${unit > 0 && tenths < 100 ? (tenths / 10).toFixed(1) : Math.round(n)} ${sizeUnits[unit]}`;
}

/**
 * Formats a duration like the command line: from seconds up, in the largest unit that fits at least twice.
 * @param {number} ms a duration in milliseconds
 */
export function span(ms) {
  if (ms < 1000) return `${Math.max(0, Math.round(ms))} ms`;
  const s = Math.floor(ms / 1000);
  if (s < 120) return `${s} s`;
  if (s < 7200) return `${Math.floor(s / 60)} min`;
  if (s < 172800) return `${Math.floor(s / 3600)} h`;
  return `${Math.floor(s / 86400)} days`;
}

/** Formats the latency of a request. @param {number} ms */
export function latency(ms) {
  if (ms < 0.1) return "below 0.1 ms";
  return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`;
}

/** @param {number} ms milliseconds since 1970 */
export const ago = (ms) => (Date.now() - ms < 1000 ? "just now" : `${span(Date.now() - ms)} ago`);

/** Formats a time in the browser's time zone, as 2026-05-04 13:14:15. @param {number} ms milliseconds since 1970 */
export function time(ms) {
  const d = new Date(ms);
  const two = (/** @type {number} */ n) => String(n).padStart(2, "0");
  return `${d.getFullYear()}-${two(d.getMonth() + 1)}-${two(d.getDate())} ${two(d.getHours())}:${two(d.getMinutes())}:${two(d.getSeconds())}`;
}

/**
 * Replaces control characters, invisible characters and bidirectional marks with their code points, so that one name cannot be disguised as
 * another.
 * @param {string} text
 */
export function visible(text) {
  return text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (c) => `\\u{${/** @type {number} */ (c.codePointAt(0)).toString(16)}}`);
}

/** Like visible, for a path or a name. It also escapes the spaces that are repeated, or that start or end a name. @param {string} text */
export const visiblePath = (text) => visible(text).replace(/(?<=^|[ /]) | (?=[ /]|$)/g, "\\u{20}");

/** Formats a count with its singular or plural noun. @param {number} n @param {string} one @param {string} [more] */
export const noun = (n, one, more = `${one}s`) => `${count(n)} ${n === 1 ? one : more}`;

/**
 * Formats the identities of one client, such as "sasl:admin (superuser)".
 * @param {string[] | string} users a list, or one that the server has joined with commas
 */
export function identities(users) {
  const all = Array.isArray(users) ? users : users.split(", ");
  // A SASL password also proves a digest identity of the same name, which would only repeat the user.
  const repeats = (/** @type {string} */ one) => one.startsWith("digest:") && all.includes(one.replace("digest:", "sasl:"));
  const names = visible(all.filter((one) => one !== "super:" && !repeats(one)).join(", "));
  if (!all.includes("super:")) return names;
  return names ? `${names} (superuser)` : "superuser";
}

/** Returns why the server has deleted a node, or "" if a client has. @param {{session_ended?: boolean, swept?: string}} change */
export function whyDeleted({ session_ended: ended, swept }) {
  if (ended) return "because its session ended";
  if (swept === "ttl") return "because its TTL expired";
  if (swept === "container") return "because the container was empty";
  return swept ? "as an expired TTL node or an empty container" : "";
}
