// Transfers leadership to a member, or away from it.

import { get } from "../lib/api.js";
import { visible } from "../lib/format.js";
import { refreshHealth } from "../lib/health.js";
import { Ask } from "../lib/widgets.js";
import { html, useState } from "../vendor/preact.js";
import { Outcome, useAction } from "./action.js";
import { missingRole } from "./terms.js";

/** @typedef {import("./terms.js").Props} Props */
/**
 * A transfer as the user saw it when the dialog opened. to is 0 for the most up-to-date voter. choices is empty if `to` is fixed.
 * @typedef {{from: number, to: number, choices: number[]}} Move
 */

/** Returns the ids of the members that can take over. @param {import("./terms.js").Report} report */
const successors = (report) =>
  report.members.filter((m) => m.role === "participant" && m.answered && m.in_sync && m.state === "follower").map((m) => m.id);

/** Explains why the state of the ensemble rules out a transfer, or returns "". @param {Props} props */
function obstacle({ report, member, outdated }) {
  if (outdated) return "The status on this page is out of date.";
  if (member.role !== "participant") return `Server ${member.id} does not vote, so it cannot become the leader.`;
  if (!report.leader) return "The ensemble has no leader that could transfer leadership.";
  if (member.id !== report.leader) {
    return successors(report).includes(member.id) ? "" : `Server ${member.id} must be in sync with the leader before it can take over.`;
  }
  if (!member.answered) return "The leader does not respond.";
  return successors(report).length ? "" : "No other voter is in sync with the leader.";
}

/** Explains why the user may not transfer leadership, or returns "". @param {Props} props */
function denial({ access, me, canWrite }) {
  const role = access ? missingRole(access, "operator", "A transfer") : "";
  if (role) return role;
  if (!me.write)
    return "The console is read-only. Set console.write=true to allow transfers, or use the move-leader command of troupe cli.";
  return canWrite ? "" : "Writes are disabled in this tab. Enable them at the top of the page to allow a transfer.";
}

/** @param {Props} props */
export function Leadership(props) {
  const { report, member, access, me } = props;
  const [move, setMove] = useState(/** @type {Move | undefined} */ (undefined));
  const { state, start } = useAction();
  if (member.id === 0) {
    return html`<section class="card" aria-label="Leadership">
      <header><h2>Leadership</h2></header>
      <p class="dim">A standalone server has no other member to transfer leadership to.</p>
    </section>`;
  }
  const leads = member.id === report.leader;
  const reason = obstacle(props) || denial(props);
  const open = () => setMove({ from: report.leader, to: leads ? 0 : member.id, choices: leads ? successors(report) : [] });
  const transfer = (/** @type {Move} */ { from, to }) => {
    setMove(undefined);
    start(async (progress, signal) => {
      progress({ text: `Transferring leadership from server ${from}…` });
      const done = await get("/console/api/member/transfer", { method: "POST", query: { from, to: to || undefined }, signal });
      await refreshHealth();
      return `Leadership moved from server ${done.from} to server ${done.to}.`;
    });
  };
  return html`<section class="card" aria-label="Leadership">
    <header><h2>Leadership</h2><span class="dim">${report.leader ? `server ${report.leader} is the leader` : "no leader"}</span></header>
    <p><button type="button" disabled=${Boolean(reason || !access || state.progress)} aria-describedby="leadership-note" onClick=${open}>
      ${leads ? `Transfer leadership away from server ${member.id}` : `Transfer leadership to server ${member.id}`}
    </button></p>
    <p class="dim" id="leadership-note">${reason ? `Unavailable: ${reason}` : "Clients stay connected, and their requests wait briefly."}</p>
    <${Outcome} state=${state} failure="The transfer was not confirmed." />
    ${move && html`<${Confirm} move=${move} ensemble=${me.ensemble} onChange=${setMove} onYes=${() => transfer(move)} />`}
  </section>`;
}

/** @param {{move: Move, ensemble: string, onChange: (move?: Move) => void, onYes: () => void}} props */
function Confirm({ move, ensemble, onChange, onYes }) {
  const away = move.choices.length > 0;
  const choose = (/** @type {Event} */ event) => onChange({ ...move, to: Number(/** @type {HTMLSelectElement} */ (event.target).value) });
  const title = away ? `Transfer leadership away from server ${move.from}?` : `Transfer leadership to server ${move.to}?`;
  return html`<${Ask} title=${title} action="Transfer leadership" onYes=${onYes} onNo=${() => onChange(undefined)}>
    <p>
      Server ${move.from} stops leading <b>${visible(ensemble)}</b>, and ${move.to ? `server ${move.to}` : "the most up-to-date voter"} takes over.
      Clients stay connected, and their requests wait until the transfer is complete.
    </p>
    ${
      away &&
      html`<p><label>New leader <select name="successor" value=${String(move.to)} onChange=${choose}>
        <option value="0">The most up-to-date voter</option>
        ${move.choices.map((id) => html`<option value=${String(id)}>Server ${id}</option>`)}
      </select></label></p>`
    }
  <//>`;
}
