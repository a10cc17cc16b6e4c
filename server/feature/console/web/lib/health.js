// The health of the ensemble: one polled status report that all pages share, and the badges that display it.

import { html, useEffect, useState } from "../vendor/preact.js";
import { Failure, get } from "./api.js";
import { visible } from "./format.js";
import { to } from "./route.js";

/** @typedef {import("../overview/report.js").Report} Report */
/** @typedef {import("../overview/report.js").Member} Member */
/**
 * The verdict of a report, or "lost" if this server does not respond, or "unknown" if there is no current report for another reason.
 * @typedef {"ok" | "degraded" | "down" | "lost" | "unknown"} Verdict
 */
/**
 * `report` is the last report, received at the time `at`. It is out of date if `error` is set, and `verdict` is then not the report's.
 * @typedef {{verdict: Verdict, report?: Report, at: number, error?: Error}} HealthState
 */

const refreshMs = 2000;
/** A hidden tab keeps polling, because its title and icon show the verdict. */
const hiddenRefreshMs = 10000;
/** This is longer than the server waits for an unresponsive member. */
const timeoutMs = 6000;

/** The error of a server that accepts a request and sends no response. */
export const timedOut = new Failure(0, "The server is not responding. Try the console of another member.");

/** @type {HealthState} */
let state = { verdict: "unknown", at: 0 };
/** @type {Set<(state: HealthState) => void>} */
const listeners = new Set();
let timer = 0;
/** The request in flight. @type {AbortController | undefined} */
let request;

/** @param {HealthState} next */
function publish(next) {
  state = next;
  for (const listener of listeners) listener(next);
}

function stop() {
  clearTimeout(timer);
  request?.abort();
  request = undefined;
}

/** Requests a new report immediately, for example after an action that changes the ensemble. */
export async function refreshHealth() {
  stop();
  const own = new AbortController();
  request = own;
  timer = setTimeout(() => own.abort(), timeoutMs);
  const result = await get("/console/api/overview", { signal: own.signal }).then(
    (/** @type {Report} */ report) => ({ report, error: undefined }),
    (/** @type {Error} */ error) => ({ report: undefined, error: own.signal.aborted ? timedOut : error }),
  );
  if (request !== own) return;
  stop();
  const status = result.error instanceof Failure ? result.error.status : 0;
  const rejected = [401, 403, 429].includes(status);
  if (result.report) publish({ verdict: verdictOf(result.report), report: result.report, at: Date.now() });
  else publish({ ...state, verdict: rejected ? "unknown" : "lost", error: result.error });
  if (status === 401) dispatchEvent(new Event("unauthenticated"));
  // Repeating a wrong password would lock the user out.
  if (status !== 401 && listeners.size) timer = setTimeout(refreshHealth, document.hidden || rejected ? hiddenRefreshMs : refreshMs);
}

/** Discards the report, whose findings may name nodes that the next user may not see. */
export function forgetHealth() {
  stop();
  publish({ verdict: "unknown", at: 0 });
}

document.addEventListener("visibilitychange", () => {
  if (document.hidden || !listeners.size) return;
  // The browser may have suspended the tab.
  if (!state.error && Date.now() - state.at > hiddenRefreshMs + timeoutMs) publish({ ...state, verdict: "unknown" });
  refreshHealth();
});

/** @returns {HealthState} the current health; the component re-renders with each report */
export function useHealth() {
  const [, setState] = useState(state);
  useEffect(() => {
    listeners.add(setState);
    setState(state);
    if (listeners.size === 1) refreshHealth();
    return () => {
      listeners.delete(setState);
      if (!listeners.size) stop();
    };
  }, []);
  return state;
}

/** A server that cannot tell whether the others serve does not claim an outage. @param {Report} report @returns {Verdict} */
export const verdictOf = (report) => (report.uncertain ? "unknown" : report.verdict);

/** @type {Record<Verdict, string>} */
export const verdictWords = { ok: "Healthy", degraded: "Degraded", down: "Down", lost: "No response", unknown: "Unknown" };

const disc = "M8 .5a7.5 7.5 0 1 0 0 15a7.5 7.5 0 0 0 0-15z";

/**
 * The icons, as SVG paths in a 16 by 16 box: a filled shape and a stroked sign. They differ in shape, so that color is not needed.
 * @type {Record<Verdict, {shape: string, sign: string}>}
 */
export const icons = {
  ok: { shape: disc, sign: "M4.6 8.3l2.3 2.3l4.5-4.9" },
  degraded: { shape: "M8 .3L16 15H0z", sign: "M8 5.8v3.7M8 12.4v.1" },
  down: { shape: "M4.8 .5h6.4l4.3 4.3v6.4l-4.3 4.3H4.8L.5 11.2V4.8z", sign: "M5.3 5.3l5.4 5.4M10.7 5.3l-5.4 5.4" },
  lost: { shape: "M1 1h14v14H1z", sign: "M5.7 6a2.3 2.3 0 1 1 3.4 2q-1.1 .6-1.1 1.4M8 12.3v.1" },
  unknown: { shape: disc, sign: "M5 8h6" },
};

/** @param {{verdict: Verdict}} props */
export function HealthIcon({ verdict }) {
  const { shape, sign } = icons[verdict];
  return html`<svg class="health-icon" viewBox="0 0 16 16" aria-hidden="true"><path d=${shape} /><path class="sign" d=${sign} /></svg>`;
}

/** Displays a verdict as an icon and a word. Children replace the word. @param {{verdict: Verdict, children?: any}} props */
export function Health({ verdict, children }) {
  return html`<span class="health" data-verdict=${verdict}><${HealthIcon} verdict=${verdict} />${children ?? verdictWords[verdict]}</span>`;
}

/**
 * Returns the verdict for one member, a word for it, and the findings about the member.
 * @param {Member} member
 * @param {Report} [report]
 * @returns {{verdict: Verdict, word: string, findings: Report["findings"]}}
 */
export function memberHealth(member, report) {
  const findings = report?.findings.filter((finding) => finding.member === member.id) ?? [];
  const has = (/** @type {string} */ severity) => findings.some((finding) => finding.severity === severity);
  const is = (/** @type {Verdict} */ verdict, /** @type {string} */ word) => ({ verdict, word, findings });
  if (!member.answered) return is("down", "Unreachable");
  if (member.state === "looking") return is("degraded", "No leader");
  if (member.state === "read-only") return is("degraded", "Read-only");
  if (member.facts?.serving === false && !member.facts.following) return is("degraded", "Not serving");
  if (has("down")) return is("degraded", "Failing");
  if (has("degraded")) return is("degraded", "Degraded");
  // A standalone server has the id 0, as do the notes about the whole ensemble.
  if (member.id !== 0 && has("note")) return is("unknown", "Notice");
  return is("ok", "Healthy");
}

/** Displays the health of a member as an icon and a word, linked to the member's page. @param {{member: Member}} props */
export function MemberState({ member }) {
  const health = useHealth();
  const current = health.verdict !== "lost" && health.verdict !== "unknown";
  const { verdict, word, findings } = memberHealth(member, health.report);
  const title = current ? visible(findings.map((finding) => finding.text).join("; ")) : "";
  return html`<a class="member-state" href=${to("member", { id: member.id })} title=${title || undefined}>
    ${current ? html`<${Health} verdict=${verdict}>${word}<//>` : html`<${Health} verdict="unknown" />`}
  </a>`;
}
