// The top of the Pipeline page: the member switcher, and the sentence that names the bottleneck.

import { noun, visible } from "../lib/format.js";
import { Health, memberHealth, useHealth } from "../lib/health.js";
import { to } from "../lib/route.js";
import { sentence } from "../overview/report.js";
import { html } from "../vendor/preact.js";
import { isFailing } from "./actors.js";
import { restartsIn } from "./supervision.js";

/** @typedef {import("./actors.js").Actors} Actors */

const servingStates = ["leader", "follower", "observer", "standalone"];

/** @param {{chosen: number, known: number[]}} props known lists the members while there is no status report */
export function Switcher({ chosen, known }) {
  const { report, error } = useHealth();
  const ids = report?.members.map((member) => member.id) ?? known;
  return html`<nav class="pipeline-members" aria-label="Members">${ids.map((id) => {
    const member = error ? undefined : report?.members.find((one) => one.id === id);
    const { verdict, word } = member ? memberHealth(member, report) : { verdict: "unknown", word: "Unknown" };
    return html`<a key=${id} href=${to("pipeline", { member: id || undefined })} aria-current=${id === chosen ? "true" : undefined}>
      <span><b>Server${id ? ` ${id}` : ""}</b> <span class="dim">${member && servingStates.includes(member.state) && member.state}</span></span>
      <${Health} verdict=${verdict}>${word}<//>
    </a>`;
  })}</nav>`;
}

/** Links to the stages that run on the leader but not on the displayed member. @param {{actors: Actors}} props */
export function LeaderStages({ actors }) {
  const leader = useHealth().report?.members.find((member) => member.state === "leader" && member.id !== actors.member);
  const runsHere = (/** @type {string} */ id) => actors.nodes.some((actor) => actor.id === `stage-${id}` && actor.state !== "off");
  const links = (leader?.facts?.stages ?? [])
    .filter(({ id, state }) => state !== "off" && !runsHere(id))
    .map(({ id }, i) => html`${i > 0 && ", "}<a href=${to("pipeline", { member: leader?.id, actor: `stage-${id}` })}>${visible(id)}</a>`);
  return links.length ? html`<p class="leader-stages">Custom stages on the leader: ${links}</p>` : null;
}

const causes = /** @type {Record<string, string>} */ ({
  stage: "slow stage",
  stuck: "stuck actor",
  disk: "slow disk",
  followers: "slow followers",
  distance: "round trip to the followers",
  leader: "waiting for the leader",
  limit: "client limit",
  cpu: "CPU",
});

/** @param {Actors} actors @returns {{verdict: import("../lib/health.js").Verdict, title: string, text: string}} */
function diagnose({ problem, bottleneck, state, nodes, tree }) {
  if (problem) return { verdict: "down", title: "No data", text: sentence(problem) };
  if (bottleneck) {
    const title = `Bottleneck: ${causes[bottleneck.cause] ?? visible(bottleneck.cause)}`;
    return { verdict: "degraded", title, text: sentence(bottleneck.reason) };
  }
  if (state === "read-only") {
    return { verdict: "degraded", title: "No leader", text: "This member serves only reads until it finds a leader." };
  }
  if (!servingStates.includes(state)) {
    return { verdict: "down", title: "No leader", text: "This member serves no requests. It starts its pipeline when it finds a leader." };
  }
  const failing = nodes.filter(isFailing);
  if (failing.length) {
    const text = `${visible(failing[0].label)} is in the state ${failing[0].state}. Select it to see its last failure.`;
    return { verdict: "degraded", title: noun(failing.length, "failing actor"), text };
  }
  const restarts = restartsIn(tree);
  const history = restarts ? ` The supervision tree below shows ${noun(restarts, "restart")}.` : "";
  return { verdict: "ok", title: "No bottleneck", text: `No actor is delaying requests.${history}` };
}

const looks = /** @type {Record<string, string>} */ ({ ok: "ok", degraded: "warn", down: "bad" });

/** @param {{actors?: Actors, error?: Error, stale: string}} props stale describes the age of the data that remains after an error */
export function Diagnosis({ actors, error, stale }) {
  const waiting = error
    ? { verdict: "down", title: "No data", text: `${sentence(error.message)} ${stale}` }
    : { verdict: "unknown", title: "Measuring", text: "Waiting for the first measurement." };
  const { verdict, title, text } = actors && !error ? diagnose(actors) : waiting;
  const other = !error && actors?.bottleneck?.member;
  return html`<section class="notice pipeline-diagnosis ${looks[verdict] ?? ""}" aria-label="Diagnosis">
    <h1 role="status"><${Health} verdict=${verdict}>${title}<//></h1>
    <p>${text} ${!!other && html`<a href=${to("pipeline", { member: other })}>Show the pipeline of server ${other}</a>`}</p>
  </section>`;
}
