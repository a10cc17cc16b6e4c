// The expandable tree, with the roles of the WAI-ARIA tree view pattern. The children of a node are loaded when it is expanded.
//
// One branch is the listed one: the filter and the page in the URL apply to it. Every other branch shows one page, and becomes the listed
// branch when the user pages through it.

import { ago, bytes, count, identities, noun, visible, visiblePath } from "../lib/format.js";
import { html, useMemo } from "../vendor/preact.js";
import { Name, spoken, toNodes } from "./names.js";
import { useTreeKeys } from "./tree-keys.js";
import { useBranch } from "./tree-load.js";
import { commonMarks, Mark, marksOf } from "./tree-marks.js";
import { beside, childOf, nameOf, stepTowards } from "./tree-place.js";

/**
 * @typedef {import("./tree-load.js").Child} Child
 * @typedef {import("./tree-load.js").Children} Children
 * @typedef {import("../lib/api.js").Failure} Failure
 */

/**
 * The state that all branches share. `path` is the selected node, and `folder` is the node of the listed branch.
 * @typedef {{path: string, folder: string, listed: import("./tree-load.js").Listed, round: number, users: string[],
 *   expanded: import("./tree-place.js").Expanded}} Shared
 */

const maxIndented = 10; // deeper levels are hardly indented, so that their names keep enough space
const maxLetters = 34; // the number of characters that fit in a row of the first level
let groups = 0; // the number of ids that have been assigned to groups

/** @param {{shared: Shared, onEnter: () => void}} props onEnter requests that the focus moves to the children of the opened node */
export function TreeView({ shared, onEnter }) {
  const events = useTreeKeys(shared, onEnter);
  return html`<ul class="branches" role="tree" aria-label="Nodes" ...${events}
    onPointerEnter=${() => shared.listed.hold(true)} onPointerLeave=${() => shared.listed.hold(false)}>
    <${Item} path="/" level=${1} position=${1} size=${1} common=${[]} shared=${shared} />
  </ul>`;
}

/**
 * A node and, if it is expanded, its children. child is undefined for a node that is known only from the URL. list is the page that
 * contains the node, and common holds the marks that its row omits.
 * @param {{path: string, child?: Child, list?: Children, level: number, position?: number, size?: number, common: string[], shared: Shared}} props
 */
function Item({ path, child, list, level, position, size, common, shared }) {
  const id = useMemo(() => `branch-${++groups}`, []);
  const listed = path === shared.folder;
  const parent = !child || child.children > 0 || !!child.denied || listed || !!stepTowards(path, shared.folder);
  const open = parent && shared.expanded.has(path);
  const selected = path === shared.path;
  const stay = list && !child?.children ? { in: list.path, prefix: list.prefix, after: list.after, before: list.before } : {};
  const name = nameOf(path);
  const letters = maxLetters - Math.round(1.5 * Math.min(level - 1, maxIndented));
  return html`<li role="none" class=${listed ? "rows" : undefined}>
    <a role="treeitem" href=${toNodes({ path, ...stay })} data-path=${path} tabindex="-1" class=${child?.gone ? "gone" : undefined}
      aria-label=${name ? spoken(name) : "/"} title=${child && titleOf(child)} aria-level=${level} aria-posinset=${position} aria-setsize=${size}
      aria-expanded=${parent ? String(open) : undefined} aria-owns=${open ? id : undefined}
      aria-selected=${String(selected)} aria-current=${selected ? "true" : undefined}>
      <span class="expander" aria-hidden="true"></span>
      <span class="label">${name ? html`<${Name} name=${name} max=${letters} />` : "/"}${name && (!child || child.children > 0) && html`<span class="dim">/</span>`}</span>
      ${child && html`<span class="end dim">${marksOf(child).map((mark) => !common.includes(mark) && html`<${Mark} mark=${mark} />`)} ${amount(child)}</span>`}
    </a>
    ${open && html`<${Branch} id=${id} path=${path} level=${level + 1} shared=${shared} />`}
  </li>`;
}

/** One page of a node's children. @param {{id: string, path: string, level: number, shared: Shared}} props */
function Branch({ id, path, level, shared }) {
  const listed = path === shared.folder;
  const step = stepTowards(path, shared.folder);
  const { list, error } = useBranch(path, step, shared.round, shared.listed, listed);
  const children = list?.children ?? [];
  const common = listed ? commonMarks(children) : [];
  const known = list && list.first >= 0;
  const rows = children.map(
    (child, i) => html`<${Item} key=${child.name} path=${childOf(path, child.name)} child=${child} list=${list} level=${level}
      position=${known ? list.first + i + 1 : undefined} size=${known ? list.matching : -1} common=${common} shared=${shared} />`,
  );
  // The listed branch stays reachable while this list is loading, incomplete or denied.
  if (step && !children.some((child) => child.name === step))
    rows.push(html`<${Item} key=${step} path=${childOf(path, step)} level=${level} common=${common} shared=${shared} />`);
  const page = (/** @type {number} */ n, /** @type {string} */ word, /** @type {Record<string, string | undefined>} */ at) =>
    n > 0 &&
    html`<li role="treeitem" class="more" tabindex="-1" aria-level=${level}
      data-href=${beside(shared.path, path, { prefix: list?.prefix, ...at })}>Show ${word} names (${count(n)})</li>`;
  const note = noteOf(path, list, error, !!step, shared);
  const paged = known && children.length > 0;
  return html`<ul role="group" id=${id} class=${level > maxIndented ? "deep" : undefined} aria-busy=${!list && !error}>
    ${note && html`<li role="treeitem" class="remark" tabindex="-1" aria-level=${level} aria-disabled="true">${note}</li>`}
    ${paged && page(list.first, "earlier", { before: children[0].name })}
    ${rows}
    ${paged && list.more && page(list.matching - list.first - children.length, "later", { after: children.at(-1)?.name })}
  </ul>`;
}

/**
 * Returns the explanation of an empty or incomplete branch, or "". above is true for an ancestor of the listed branch.
 * @param {string} path @param {Children | undefined} list @param {Failure | undefined} error @param {boolean} above @param {Shared} shared
 */
function noteOf(path, list, error, above, shared) {
  if (error?.code === "NoAuth") {
    const refusal = `You do not have permission to list the children of ${visiblePath(path)}.`;
    const users = identities(shared.users) || "none";
    return above ? refusal : `${refusal} Your identities: ${users}. To use another one, click “log in” at the top of the page.`;
  }
  if (error?.code === "NoNode") return "This node no longer exists.";
  if (error) return error.message === shared.listed.error?.message ? "" : `Cannot list the children: ${visible(error.message)}`;
  if (!list) return above ? "" : "Loading…";
  if (list.sorted < 1)
    return `The server is still sorting ${noun(Math.round(list.total * (1 - list.sorted)), "name")}. This list is incomplete.`;
  if (list.children.length) return "";
  if (list.prefix) return `No child name starts with “${visiblePath(list.prefix)}”.`;
  return list.total ? "No children on this page." : "No children.";
}

/** @param {Child} child */
function amount(child) {
  if (child.denied) return "no access";
  return child.children ? count(child.children) : bytes(child.size);
}

/** @param {Child} child */
function titleOf(child) {
  if (child.denied) return "You do not have permission to read this node.";
  const facts = [
    noun(child.children, "child", "children"),
    bytes(child.size),
    child.changed ? `changed ${ago(child.changed)}` : "built in",
  ];
  if (child.owner) facts.push(`owned by session ${child.owner}`);
  return `${visiblePath(child.name)}\n${facts.join(" · ")}`;
}
