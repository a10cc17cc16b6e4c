// Keyboard, pointer, focus and scrolling in the tree. The branches load independently, so this file works on the rows in the document.

import { go } from "../lib/route.js";
import { useLayoutEffect, useRef } from "../vendor/preact.js";
import { pageKey } from "./tree-load.js";
import { parentOf, up } from "./tree-place.js";

const item = "[role=treeitem]";

/** @param {Element | null | undefined} within @param {string} selector */
const find = (within, selector) => /** @type {HTMLElement | null | undefined} */ (within?.querySelector(selector));

/** @param {Element} tree */
const rowsOf = (tree) => /** @type {HTMLElement[]} */ ([...tree.querySelectorAll(item)]);

/** @param {Event} event */
const rowOf = (event) => /** @type {HTMLElement | null} */ (/** @type {Element} */ (event.target).closest(item));

/** @param {Element} row */
const parentRow = (row) => /** @type {HTMLElement | null | undefined} */ (row.closest("[role=group]")?.previousElementSibling);

/** Focuses the selected or the first child in the listed branch, and reports whether there is a row to focus. @param {Element | null} within */
export function enter(within) {
  const row = [".rows > ul > li > [aria-current]", ".rows > ul > li > a", ".rows > a"].map((one) => find(within, one)).find(Boolean);
  row?.focus();
  return Boolean(row);
}

/**
 * Returns the properties that make the tree's element interactive.
 * @param {import("./tree-view.js").Shared} shared
 * @param {() => void} onEnter
 */
export function useTreeKeys(shared, onEnter) {
  const { ref, focused, left, settled } = useFocus(shared);
  const { expanded } = shared;

  /** Selects a row and expands it. With descend, the focus then moves to its children. @param {HTMLElement} row @param {boolean} descend */
  const open = (row, descend) => {
    const { path, href = row.getAttribute("href") } = row.dataset;
    if (!href) return;
    if (path && row.ariaExpanded) expanded.set(path, true);
    if (!path || (descend && row.ariaExpanded && !new URL(href, location.href).searchParams.has("in"))) onEnter();
    if (href !== location.pathname + location.search) go(href);
  };
  const toggle = (/** @type {HTMLElement} */ row) => expanded.set(row.dataset.path ?? "", row.ariaExpanded === "false");
  const ascend = (/** @type {HTMLElement} */ row) => {
    const parent = parentRow(row);
    if (!parent?.dataset.path) return;
    parent.focus();
    go(up(parent.dataset.path));
  };
  const pressed = (/** @type {KeyboardEvent} */ event) => {
    const row = rowOf(event);
    if (!row || !ref.current || event.ctrlKey || event.metaKey || event.altKey) return;
    settled();
    const { key } = event;
    const rows = rowsOf(ref.current);
    const at = rows.indexOf(row);
    const isOpen = row.ariaExpanded === "true";
    const next = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: rows.length - 1 }[key];
    if (next !== undefined) rows[next]?.focus();
    else if (key === "ArrowRight" && isOpen) find(row.nextElementSibling, item)?.focus();
    else if ((key === "ArrowLeft" && isOpen) || (key === " " && row.ariaExpanded)) toggle(row);
    else if (key === "ArrowRight" || key === " " || key === "Enter") open(row, key === "Enter");
    else if (key === "ArrowLeft" || key === "Backspace") ascend(row);
    else if (key.length === 1 && key !== "/")
      [...rows.slice(at + 1), ...rows.slice(0, at)].find((one) => one.ariaLabel?.toLowerCase().startsWith(key.toLowerCase()))?.focus();
    else return;
    event.preventDefault();
  };
  const clicked = (/** @type {MouseEvent} */ event) => {
    const row = rowOf(event);
    if (!row || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault(); // keep the focus in the tree
    row.focus();
    if (row.ariaExpanded && /** @type {Element} */ (event.target).matches(".expander")) toggle(row);
    else open(row, false);
  };
  return { ref, onKeyDown: pressed, onClick: clicked, onfocusin: focused, onfocusout: left, onPointerDown: settled, onWheel: settled };
}

/**
 * Keeps exactly one row as the tab stop, and moves the focus to the nearest ancestor when the focused row disappears. After a navigation,
 * it keeps the selected row in view while branches above it load, until settled is called.
 * @param {import("./tree-view.js").Shared} shared
 */
function useFocus({ path, listed }) {
  const ref = useRef(/** @type {HTMLElement | null} */ (null));
  const state = useRef({ row: /** @type {HTMLElement | null} */ (null), path: "/", inside: false, following: true }).current;
  const stopAt = (/** @type {HTMLElement | null | undefined} */ row) => {
    const old = find(ref.current, "[tabindex='0']");
    if (old) old.tabIndex = -1;
    if (row) row.tabIndex = 0;
  };
  const arrange = () => {
    const tree = ref.current;
    if (!tree) return;
    if (state.inside && !state.row?.isConnected && document.activeElement === document.body) nearest(tree, state.path).focus();
    const anchor = find(tree, ".rows [aria-current]") ?? find(tree, ".rows > a") ?? find(tree, item);
    stopAt(tree.contains(document.activeElement) ? state.row : anchor);
    if (!state.following || !anchor) return;
    const top = anchor.offsetTop - tree.scrollTop;
    if (top < 0 || top + anchor.offsetHeight > tree.clientHeight) tree.scrollTop = anchor.offsetTop - tree.clientHeight / 3;
  };
  useLayoutEffect(() => {
    const observer = new MutationObserver(arrange);
    if (ref.current) observer.observe(ref.current, { childList: true, subtree: true });
    return () => observer.disconnect();
  }, []);
  useLayoutEffect(() => {
    state.following = true;
    arrange();
  }, [path, listed.list && pageKey(listed.list)]);
  const focused = (/** @type {FocusEvent} */ event) => {
    const row = rowOf(event);
    if (!row) return;
    Object.assign(state, { row, inside: true, path: row.dataset.path ?? parentRow(row)?.dataset.path ?? "/" });
    stopAt(row);
  };
  const left = (/** @type {FocusEvent} */ event) => {
    if (event.relatedTarget) state.inside = false;
  };
  const settled = () => {
    state.following = false;
  };
  return { ref, focused, left, settled };
}

/** Returns the row of a node, or else the row of its nearest ancestor. @param {HTMLElement} tree @param {string} path */
function nearest(tree, path) {
  const rows = new Map(rowsOf(tree).map((row) => [row.dataset.path, row]));
  while (path !== "/" && !rows.has(path)) path = parentOf(path);
  return rows.get(path) ?? tree;
}
