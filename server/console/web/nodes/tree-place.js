// URL state of the Nodes page. `path` is the node in the right pane. `in` is the node whose children or search results are listed in the
// left pane.

import { to } from "../lib/route.js";

/** @typedef {Record<string, string>} Query */

/** Returns the path of a child. @param {string} path @param {string} name */
export const childOf = (path, name) => (path === "/" ? `/${name}` : `${path}/${name}`);

/** @param {string} path */
export const parentOf = (path) => path.slice(0, path.lastIndexOf("/")) || "/";

/** Returns the last component of a path. @param {string} path */
export const nameOf = (path) => path.slice(path.lastIndexOf("/") + 1);

/** Returns the URL that shows a node in its parent's list. @param {string} path */
export const up = (path) => to("nodes", { path, in: parentOf(path) });

/**
 * Returns the URL that shows the node at path next to the children of folder, which may be the same node.
 * @param {string} path @param {string} folder @param {Record<string, string | undefined>} [rest]
 */
export const beside = (path, folder, rest) => to("nodes", { path, in: folder === path ? undefined : folder, ...rest });

/** Resolves a typed path, which is either absolute or relative to folder. @param {string} folder @param {string} text */
export function pathFrom(folder, text) {
  const path = text.startsWith("/") ? text : childOf(folder, text);
  return path.length > 1 && path.endsWith("/") ? path.slice(0, -1) : path;
}

/** The query parameters that trigger a search. */
export const findFields = ["find", "value", "owner", "least", "most", "newer", "older"];

/** @param {Query} query */
export const searches = (query) => findFields.some((field) => query[field]);
