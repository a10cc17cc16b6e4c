// The problems of one member, and what to do about them.

import { CopyButton } from "../lib/copy.js";
import { visible } from "../lib/format.js";
import { memberHealth } from "../lib/health.js";
import { to } from "../lib/route.js";
import { commandFor, sentence } from "../overview/report.js";
import { html } from "../vendor/preact.js";

const severities = /** @type {Record<string, string>} */ ({ down: "Down", degraded: "Degraded", note: "Note" });

/** @param {import("./terms.js").Props} props */
export function Findings({ report, member }) {
  const { verdict, findings } = memberHealth(member, report);
  // An outage of the whole ensemble explains the state of every member.
  const all = [...report.findings.filter((finding) => finding.severity === "down" && !finding.member && member.id), ...findings];
  if (!all.length) return null;
  const look = verdict === "down" || all.some(({ severity }) => severity === "down") ? "bad" : verdict === "degraded" ? "warn" : "";
  return html`<section class="notice member-findings ${look}" aria-label="Findings">
    ${all.map(
      ({ severity, text, next }) => html`<p>
        <b>${severities[severity] ?? severity}:</b> ${sentence(text)}${" "}
        ${next !== `troupe status ${member.id}` && html`<${Next} command=${next} report=${report} />`}
      </p>`,
    )}
  </section>`;
}

/** @param {{command: string, report: import("./terms.js").Report}} props */
function Next({ command, report }) {
  const topic = command.match(/^troupe help ([\w-]+)$/)?.[1];
  if (topic) return html`<a href=${to("help", { topic })}>See the manual</a>`;
  return command && html`<${Command} text=${commandFor(command, report)} />`;
}

/** @param {{text: string}} props */
const Command = ({ text }) =>
  html`<span class="member-command"><code>${visible(text)}</code> <${CopyButton} text=${text} what="command" /></span>`;

/** Gives the same advice as `troupe status MEMBER`. @param {import("./terms.js").Props} props */
export function Unreachable({ report, member }) {
  const host = member.addresses?.[0]?.replace(/:\d+:\d+$/, "");
  const fixed = report.members.some((one) => /** @type {import("./terms.js").Member} */ (one).facts?.reconfig_disabled);
  const removal = report.writable && !fixed ? `troupe leave ${member.id}` : "troupe help disaster-recovery";
  return html`<section class="card member-advice" aria-label="What to do">
    <header><h2>What to do</h2><span class="dim">on ${host ? visible(host) : "its machine"}</span></header>
    <ol>
      <li>Check whether its process or container is running: <${Command} text="systemctl status troupe" /></li>
      <li>Read why it exited: <${Command} text="journalctl -u troupe -n 50" /></li>
      <li>Start it again: <${Command} text="systemctl restart troupe" /></li>
      <li>If it is running, check the network between the members.</li>
      <li>If it is permanently lost: <${Next} command=${removal} report=${report} /></li>
    </ol>
    <p class="dim">Its memory, disks, certificates, stages, slowest writes and warnings are unknown until it responds.</p>
  </section>`;
}
