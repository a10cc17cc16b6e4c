// The most recent warnings and errors in a member's log.

import { get } from "../lib/api.js";
import { count, noun, time, visible } from "../lib/format.js";
import { Health } from "../lib/health.js";
import { useAnswer } from "../lib/widgets.js";
import { sentence } from "../overview/report.js";
import { html, useState } from "../vendor/preact.js";
import { missingRole, refreshMs } from "./terms.js";

/** @typedef {{time: string, level: string, component: string, text: string, count: number, hidden: boolean}} Warning */

const initialRows = 8;

/** @param {import("./terms.js").Props} props */
export function Warnings({ member, access }) {
  const denied = access && missingRole(access, "operator", "Reading them");
  return html`<section class="card" aria-label="Recent warnings">
    <header><h2>Recent warnings</h2><span class="dim">from its log since it started, newest first</span></header>
    ${denied && html`<p class="dim">Warnings are hidden, because log lines can contain node paths and client addresses. ${denied}</p>`}
    ${denied === "" && html`<${List} id=${member.id} />`}
  </section>`;
}

/** @param {{id: number}} props */
function List({ id }) {
  /** @type {(signal: AbortSignal) => Promise<Warning[]>} */
  const load = (signal) => get("/console/api/member/warnings", { query: { id }, signal });
  const { value, error } = useAnswer(load, [id], refreshMs);
  const [all, setAll] = useState(false);
  const warnings = value ?? [];
  const hidden = warnings.filter((warning) => warning.hidden).length;
  return html`
    ${error && html`<p class="warn">${sentence(error.message)} Read the log on its machine instead.</p>`}
    ${!error && !warnings.length && html`<p class="dim">${value ? "It has logged no warnings." : "Loading…"}</p>`}
    <ul class="member-list member-warnings">${(all ? warnings : warnings.slice(0, initialRows)).map((warning) => html`<${Line} key=${warning.level + warning.component + warning.text} warning=${warning} />`)}</ul>
    ${warnings.length > initialRows && html`<p><button type="button" class="link" onClick=${() => setAll(!all)}>${all ? "Show fewer warnings" : `Show all ${warnings.length} warnings`}</button></p>`}
    ${hidden > 0 && html`<p class="dim">${noun(hidden, "line is", "lines are")} truncated at a path that the ACLs may not let you list. Admins see complete lines.</p>`}`;
}

/** @param {{warning: Warning}} props */
function Line({ warning }) {
  const at = Date.parse(warning.time);
  const error = warning.level !== "warn";
  const text = warning.text.replace(/ stack=(?=goroutine \d)/, "\n");
  const [message, ...lines] = text.split("\n").map((line) => visible(line.replaceAll("\t", "  ")));
  const stack = lines.some((line) => line.startsWith("goroutine "));
  return html`<li>
    <span class="when dim">${at > 0 && time(at)}</span>
    <${Health} verdict=${error ? "down" : "degraded"}>${error ? "Error" : "Warning"}<//>
    <span class="component dim">${visible(warning.component)}</span>
    <div class="text">
      ${message}${warning.count > 1 && html` <span class="dim">(${count(warning.count)} times)</span>`}
      ${lines.length > 0 && html`<details><summary>${stack ? "Stack trace" : "More"}</summary><pre>${lines.join("\n")}</pre></details>`}
    </div>
  </li>`;
}
