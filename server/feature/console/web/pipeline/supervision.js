// The supervision tree of a member, with the last failure of each actor.

import { count, noun, visible } from "../lib/format.js";
import { html } from "../vendor/preact.js";
import { LastFailure } from "./actors.js";

/** @typedef {import("./actors.js").Branch} Branch */

/** A stage's restarts include those of its own actor. @param {Branch[]} branches @param {Branch} [parent] @returns {number} */
export function restartsIn(branches, parent) {
  const counted = parent?.name.match(/^stage (.+)/)?.[1].concat(" actor");
  return branches.reduce((sum, one) => sum + (one.name === counted ? 0 : one.restarts) + restartsIn(one.children, one), 0);
}

/** @param {{tree: Branch[]}} props */
export function Supervision({ tree }) {
  const restarts = restartsIn(tree);
  return html`<section class="card supervision" aria-label="Supervision tree">
    <header>
      <h2>Supervision tree</h2>
      <span class="dim">${restarts ? noun(restarts, "restart") : "No restarts"} since the server started</span>
    </header>
    <div class="supervised dim" aria-hidden="true"><span>Actor</span><span>After a failure</span><span>Restarts</span></div>
    <${Branches} branches=${tree} />
  </section>`;
}

/** @param {{branches: Branch[]}} props @returns {any} */
function Branches({ branches }) {
  return html`<ul>${branches.map(
    (branch) => html`<li>
      <div class="supervised">
        <span><span class="mono">${visible(branch.name)}</span> <span class="dim">${branch.count === 0 ? "not running" : branch.count > 1 && `× ${count(branch.count)}`}</span></span>
        <span class="dim"><span class="only-readers">After a failure: </span>${visible(branch.on_failure)}</span>
        ${branch.restarts ? html`<b class="warn">${noun(branch.restarts, "restart")}</b>` : html`<span class="dim">0<span class="only-readers"> restarts</span></span>`}
        ${branch.last_failure && html`<${LastFailure} failure=${branch.last_failure} />`}
      </div>
      ${branch.children.length > 0 && html`<${Branches} branches=${branch.children} />`}
    </li>`,
  )}</ul>`;
}
