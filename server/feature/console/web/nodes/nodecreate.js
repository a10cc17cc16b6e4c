// Creates a child of a node.

import { get } from "../lib/api.js";
import { visiblePath } from "../lib/format.js";
import { go } from "../lib/route.js";
import { Ask, Problem } from "../lib/widgets.js";
import { html, useRef, useState } from "../vendor/preact.js";
import { inWords, isOpen } from "./aclwords.js";
import { toNodes } from "./names.js";
import { base64Of } from "./value.js";

const kinds = {
  persistent: "remains until it is deleted",
  container: "deleted automatically after its last child is deleted",
  ttl: "expires a set time after its last change",
};

/** @param {{parent: import("./noderead.js").Read, onClose: () => void, onChange: () => void}} props */
export function Create({ parent, onClose, onChange }) {
  const [kind, setKind] = useState("persistent");
  const [error, setError] = useState(/** @type {Error | undefined} */ (undefined));
  const [busy, setBusy] = useState(false);
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  const masked = parent.acl.some((one) => one.scheme === "digest" && one.id.endsWith(":x"));
  const yes = async () => {
    const data = new FormData(/** @type {HTMLFormElement} */ (box.current?.closest("form")));
    const text = String(data.get("value"));
    const own = data.get("acl") === "parent";
    setBusy(true);
    try {
      const created = await get("/console/api/node/create", {
        body: {
          path: `${parent.path === "/" ? "" : parent.path}/${data.get("name")}`,
          data: text ? base64Of(new TextEncoder().encode(text.replaceAll("\r\n", "\n"))) : null,
          kind,
          sequential: data.get("sequential") === "on",
          ttl: kind === "ttl" ? Math.round(Number(data.get("ttl")) * 1000) : 0,
          acl: own ? parent.acl : null,
        },
      });
      onChange();
      onClose();
      go(toNodes({ path: created.path }));
    } catch (failure) {
      setError(/** @type {Error} */ (failure));
      setBusy(false);
    }
  };
  return html`<${Ask} title=${`Create a node below ${visiblePath(parent.path)}`} action="Create" busy=${busy} onYes=${yes} onNo=${onClose}>
    <div class="form" ref=${box}>
      <label>Name <input name="name" class="mono" autofocus autocomplete="off" spellcheck=${false} /></label>
      <label>Value <textarea name="value" rows="4" spellcheck=${false}></textarea></label>
      <label>Type <select name="kind" value=${kind} onChange=${(/** @type {any} */ event) => setKind(event.target.value)}>
        ${Object.entries(kinds).map(([name, words]) => html`<option value=${name}>${name === "ttl" ? "TTL" : name}: ${words}</option>`)}
      </select></label>
      ${kind === "ttl" && html`<label>TTL in seconds <input name="ttl" type="number" min="0.001" step="any" value="3600" required /></label>`}
      ${kind !== "container" && html`<label class="check"><input type="checkbox" name="sequential" /> Sequential (append the next sequence number)</label>`}
      ${
        !isOpen(parent.acl) &&
        html`<label>ACL <select name="acl">
          ${!masked && html`<option value="parent">same as ${visiblePath(parent.path)}: ${inWords(parent.acl).join("; ")}</option>`}
          <option value="open">everyone may do everything</option>
        </select></label>`
      }
    </div>
    <${Problem} error=${error} />
  <//>`;
}
