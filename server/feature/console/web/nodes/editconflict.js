// Resolves an edit conflict. Both sets of changes are shown, so that neither is lost.

import { Problem, useAnswer } from "../lib/widgets.js";
import { html } from "../vendor/preact.js";
import { codec, compare } from "./edit.js";
import { Difference } from "./editdiff.js";

/**
 * base is the version that both edits started from, and mine is the text in the editor. onChoose receives the text to continue editing, on
 * top of their version.
 * @param {{base: import("./edit.js").Base, mine: string, theirs: import("./edit.js").Base, form: import("./edit.js").Form,
 *   onChoose: (text: string) => void}} props
 */
export function Conflict({ base, mine, theirs, form, onChoose }) {
  const before = codec(base, form).shown;
  const after = form === "text" && theirs.value.text === undefined ? undefined : codec(theirs, form).shown;
  const { value: both, error } = useAnswer(
    () => Promise.all([compare(before, after ?? ""), compare(before, mine, after)]),
    [before, mine, after],
  );
  return html`<div role="alertdialog" aria-label="Conflict">
    <p class="notice warn">Version ${theirs.version} was saved while you were editing version ${base.version}. Nothing has been lost. Choose which changes to keep.</p>
    <${Problem} error=${error} />
    ${
      both &&
      html`<h3>Their changes</h3>
      ${after === undefined ? html`<p>The value is now binary.</p>` : html`<${Difference} lines=${both[0].lines} name="Their changes" />`}
      <h3>Your changes</h3>
      <${Difference} lines=${both[1].lines} name="Your changes" />
      <p class="row">
        ${
          both[1].merged === null
            ? html`<span class="dim">The changes affect the same lines, or the value is too large, so they cannot be merged automatically.</span>`
            : html`<button type="button" class="go" autofocus onClick=${() => onChoose(both[1].merged ?? mine)}>Merge both</button>`
        }
        <button type="button" onClick=${() => onChoose(mine)}>Keep mine</button>
        ${after !== undefined && html`<button type="button" onClick=${() => onChoose(after)}>Keep theirs</button>`}
      </p>
      <p class="dim">Your choice is not saved yet. The editor will first show how it differs from version ${theirs.version}.</p>`
    }
  </div>`;
}
