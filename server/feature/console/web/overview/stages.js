// The stages of all members, with one row for each stage. Members are named only where they differ.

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
      <thead><tr><th>Stage</th><th>Hook point</th><th>Policy</th><th>State</th></tr></thead>
      <tbody>${ids.map((id) => html`<${Row} key=${id} report=${report} id=${id} />`)}</tbody>
    </table>
  </section>`;
}

/** @param {{report: Report, id: string}} props */
function Row({ report, id }) {
  const all = report.members.map((member) => {
    const stage = member.facts?.stages?.find((one) => one.id === id);
    return { member: member.id, stage, ...(stage ? stateOf(stage) : absence(report, id, member)) };
  });
  const look = ["bad", "warn", "ok"].find((worst) => all.some((one) => one.look === worst)) ?? "dim";
  const setting = (/** @type {"version" | "place" | "policy"} */ name) => {
    const values = grouped(all.flatMap(({ member, stage }) => (stage?.[name] ? { member, text: stage[name] } : [])));
    return visible(values.map(({ text, servers }) => (values.length > 1 ? `${text} (${servers})` : text)).join(", "));
  };
  const states = grouped(all);
  const errors = grouped(all.flatMap(({ member, stage }) => (stage?.last_error ? { member, text: stage.last_error } : [])));
  return html`<tr>
    <td><span class="who"><i class="dot ${look}" /> <b>${visible(id)}</b></span> <span class="dim">${setting("version")}</span></td>
    <td data-name="Hook point">${setting("place") || "–"}</td>
    <td data-name="Policy">${setting("policy") || "–"}</td>
    <td class="what">
      ${states.map(
        ({ text, look, servers }, i) =>
          html`${i > 0 && " · "}${states.length > 1 && html`<span class="dim">${servers}: </span>`}<span class=${look === "ok" ? undefined : look}>${visible(text)}</span>`,
      )}
      ${errors.map(({ text, servers }) => html`<div class="dim">Last error${all.length > 1 && ` on ${servers}`}: ${visible(text)}</div>`)}
    </td>
  </tr>`;
}

/** Combines the members that have the same text, and names them in `servers`. @param {{member: number, text: string, look?: string}[]} list */
function grouped(list) {
  return [...new Set(list.map(({ text }) => text))].map((text) => {
    const same = list.filter((one) => one.text === text);
    return { ...same[0], servers: `${same.length > 1 ? "servers" : "server"} ${same.map(({ member }) => member).join(", ")}` };
  });
}

/** Describes a stage that a member does not list. @param {Report} report @param {string} id @param {Member} member */
function absence(report, id, member) {
  if (!member.facts?.stages) return { text: "unknown", look: "dim" };
  const reported = report.findings.some(
    ({ code, text }) => (code === "stages_differ" || code === "leader_lacks_stage") && text.startsWith(`stage ${id} is enabled`),
  );
  return { text: "not enabled", look: reported ? "warn" : "dim" };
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
