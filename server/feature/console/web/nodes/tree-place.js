// URL state of the Nodes page. `path` is the node in the right pane. `in` is the node whose children are filtered and paged in the tree,
// or below which the page searches.

import { useMemo, useState } from "../vendor/preact.js";
import { toNodes } from "./names.js";

/** @typedef {Record<string, string>} Query */

/** Returns the path of a child. @param {string} path @param {string} name */
export const childOf = (path, name) => (path === "/" ? `/${name}` : `${path}/${name}`);

/** @param {string} path */
export const parentOf = (path) => path.slice(0, path.lastIndexOf("/")) || "/";

/** Returns the last component of a path. @param {string} path */
export const nameOf = (path) => path.slice(path.lastIndexOf("/") + 1);

/** Returns the URL that shows a node in its parent's list. @param {string} path */
export const up = (path) => toNodes({ path, in: parentOf(path) });

/**
 * Returns the URL that shows the node at path next to the children of folder, which may be the same node.
 * @param {string} path @param {string} folder @param {Record<string, string | undefined>} [rest]
 */
export const beside = (path, folder, rest) => toNodes({ path, in: folder === path ? undefined : folder, ...rest });

/** Returns the name of the child of path that leads to target, or "" if target is not below path. @param {string} path @param {string} target */
export function stepTowards(path, target) {
  const start = childOf(path, "");
  return target.startsWith(start) ? target.slice(start.length).split("/", 1)[0] : "";
}

/** @typedef {{has: (path: string) => boolean, set: (path: string, open: boolean) => void, reveal: (path: string) => void}} Expanded */

/**
 * Returns the set of expanded nodes. Each navigation expands the nodes along the path in the URL, and leaves the others as they are.
 * reveal expands a node and its ancestors.
 * @param {Query} query
 * @returns {Expanded}
 */
export function useExpanded({ path = "/", in: folder, prefix, after, before }) {
  const [paths] = useState(() => new Set(["/"]));
  const [, setChanges] = useState(0);
  const addWithAncestors = (/** @type {string} */ node) => {
    for (paths.add("/"); node.lastIndexOf("/") > 0; node = parentOf(node)) paths.add(node);
    paths.add(node);
  };
  useMemo(() => addWithAncestors(parentOf(path)), [path]);
  useMemo(() => addWithAncestors(folder || path), [path, folder, prefix, after, before]);
  return {
    has: (node) => paths.has(node),
    set: (node, open) => {
      if (open) paths.add(node);
      else paths.delete(node);
      setChanges((n) => n + 1);
    },
    reveal: (node) => {
      addWithAncestors(node);
      setChanges((n) => n + 1);
    },
  };
}

/** Resolves a typed path, which is either absolute or relative to folder. @param {string} folder @param {string} text */
export function pathFrom(folder, text) {
  const path = text.startsWith("/") ? text : childOf(folder, text);
  return path.length > 1 && path.endsWith("/") ? path.slice(0, -1) : path;
}

/** The query parameters that trigger a search. */
export const findFields = ["find", "value", "owner", "least", "most", "newer", "older"];

/** @param {Query} query */
export const searches = (query) => findFields.some((field) => query[field]);
