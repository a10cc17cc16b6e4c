import { go, to } from "../lib/route.js";
import { Find } from "../nodes/find.js";
import { Node } from "../nodes/node.js";
import { Missing, Tree } from "../nodes/tree.js";
import { useChildren } from "../nodes/tree-load.js";
import { searches } from "../nodes/tree-place.js";
import { html, useEffect, useState } from "../vendor/preact.js";

/** @param {import("../app.js").PageProps} props */
export function Nodes({ query, me, canWrite }) {
  const path = query.path || "/";
  const [round, setRound] = useState(0);
  const [opened, setOpened] = useState(false); // the search form is open, but no search has been submitted
  const asked = searches(query);
  const searching = opened || asked;
  const children = useChildren(searching ? undefined : query, round);
  useEffect(() => {
    document.addEventListener("keydown", toFilter);
    return () => document.removeEventListener("keydown", toFilter);
  }, []);
  useEffect(() => {
    if (asked) setOpened(false);
  }, [asked]);
  const below = query.in || (!asked && children.list?.path) || path;
  const close = () => {
    setOpened(false);
    if (asked) go(to("nodes", { path }));
  };
  // Replace the page only if no list was loaded. After that, the user may be editing the node in the right pane.
  if (children.error?.code === "NoNode" && !children.list)
    return html`<section class="card"><${Missing} path=${query.in || path} /></section>`;
  return html`<div class="two">
    ${
      searching
        ? html`<${Find} query=${query} below=${below} onClose=${close} />`
        : html`<${Tree} query=${query} me=${me} state=${children} onSearch=${() => setOpened(true)} />`
    }
    <${Node} path=${path} me=${me} canWrite=${canWrite} onChange=${() => setRound((n) => n + 1)} />
  </div>`;
}

/** Focuses the filter when / is pressed outside a form field or dialog. @param {KeyboardEvent} event */
function toFilter(event) {
  const target = /** @type {Element} */ (event.target);
  if (event.key !== "/" || event.ctrlKey || event.metaKey || event.altKey || target.closest("input, textarea, select, dialog")) return;
  const filter = /** @type {HTMLInputElement | null} */ (document.querySelector("[data-filter]"));
  filter?.focus();
  filter?.select();
  event.preventDefault();
}
