// Resolves an edit conflict. Both sets of changes are shown, so that neither is lost.

import { visible } from "../lib/format.js";
import { Problem, useAnswer } from "../lib/widgets.js";
import { html } from "../vendor/preact.js";
import { codec, compare } from "./edit.js";
import { Difference } from "./editdiff.js";

/**
 * base is the version that both edits started from, and mine is the text in the editor. onChoose receives the text to continue editing, on
 * top of their version. file is the name of an uploaded file, which takes the place of mine. onYield discards the edit.
 * @param {{base: import("./edit.js").Base, mine: string, theirs: import("./edit.js").Base, form: import("./edit.js").Form,
 *   file?: string, onChoose: (text: string) => void, onYield: () => void}} props
 */
export function Conflict({ base, mine, file, theirs, form, onChoose, onYield }) {
  const before = codec(base, form).shown;
  const after = form === "text" && theirs.value.text === undefined ? undefined : codec(theirs, form).shown;
  const { value: both, error } = useAnswer(
    () => Promise.all([compare(before, after ?? ""), compare(before, mine, after)]),
    [before, mine, after],
  );
  const event = theirs.czxid === base.czxid ? `Version ${theirs.version} was saved` : "The node was deleted and recreated";
  return html`<div role="alertdialog" aria-label="Conflict">
    <p class="notice warn">${event} while you were editing version ${base.version}. Nothing has been lost. Choose which changes to keep.</p>
    <${Problem} error=${error} />
    ${
      both &&
      html`<h3>Their changes</h3>
      ${after === undefined ? html`<p>The value is now binary.</p>` : html`<${Difference} lines=${both[0].lines} name="Their changes" />`}
      <h3>Your changes</h3>
      ${file ? html`<p>The file <b>${visible(file)}</b> replaces the whole value.</p>` : html`<${Difference} lines=${both[1].lines} name="Your changes" />`}
      <p class="row">
        ${
          !file &&
          (both[1].merged === null
            ? html`<span class="dim">The changes affect the same lines, or the value is too large, so they cannot be merged automatically.</span>`
            : html`<button type="button" class="go" autofocus onClick=${() => onChoose(both[1].merged ?? mine)}>Merge both</button>`)
        }
        <button type="button" onClick=${() => onChoose(mine)}>Keep mine</button>
        <button type="button" onClick=${onYield}>Keep theirs</button>
      </p>
      <p class="dim">Nothing is saved yet. If you keep your changes, the editor first shows how they differ from version ${theirs.version}.</p>`
    }
  </div>`;
}
