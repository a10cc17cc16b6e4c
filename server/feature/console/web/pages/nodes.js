// The Nodes page. The narrow column holds the tree or the search form, and the wide column the search results and the selected node.

import { go } from "../lib/route.js";
import { kept } from "../nodes/editdraft.js";
import { Find, Results, useSearch } from "../nodes/find.js";
import { DeletedTree } from "../nodes/historydeleted.js";
import { toNodes, useStoredCopies } from "../nodes/names.js";
import { Node } from "../nodes/node.js";
import { Missing, Tree } from "../nodes/tree.js";
import { useChildren } from "../nodes/tree-load.js";
import { searches, useExpanded } from "../nodes/tree-place.js";
import { html, useEffect, useState } from "../vendor/preact.js";

/** @param {import("../app.js").PageProps} props */
export function Nodes(props) {
  const { query, canWrite } = props;
  useStoredCopies();
  if (query.show === "deleted") return html`<${DeletedTree} path=${query.path || "/"} query=${query} canWrite=${canWrite} />`;
  return html`<${LiveNodes} ...${props} />`;
}

/** @param {import("../app.js").PageProps} props */
function LiveNodes({ query, me, canWrite }) {
  const path = query.path || "/";
  const [round, setRound] = useState(0);
  const [opened, setOpened] = useState(false); // the search form is open, but no search has been submitted
  const asked = searches(query);
  const searching = opened || asked;
  const listed = useChildren(searching ? undefined : query, round);
  const expanded = useExpanded(query);
  useEffect(() => {
    document.addEventListener("keydown", toFilter);
    return () => document.removeEventListener("keydown", toFilter);
  }, []);
  useEffect(() => {
    if (asked) setOpened(false);
  }, [asked]);
  const below = query.in || (!asked && listed.list?.path) || path;
  const search = useSearch(below, query);
  const close = () => {
    setOpened(false);
    if (asked) go(toNodes({ path }));
  };
  const absent = !searching && !listed.busy && listed.error?.code === "NoNode" && !listed.list;
  const missing = absent && html`<section class="card"><${Missing} path=${query.in || path} /></section>`;
  // With a loaded list or a draft, the user may be editing the node in the right pane, which must then stay mounted.
  if (missing && !kept(path)) return missing;
  const shared = { path, folder: listed.list?.path ?? (query.in || path), listed, round, users: me.users, expanded };
  return html`<div class="two nodes">
    ${
      searching
        ? html`<${Find} query=${query} below=${below} search=${search} onClose=${close} />`
        : missing || html`<${Tree} query=${query} shared=${shared} onSearch=${() => setOpened(true)} />`
    }
    <div class="details">
      ${asked && html`<${Results} query=${query} below=${below} search=${search} />`}
      <${Node} path=${path} me=${me} canWrite=${canWrite} onChange=${() => setRound((n) => n + 1)} />
    </div>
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
