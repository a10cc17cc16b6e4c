// Drafts of unsaved edits. A draft survives navigation and reloads, and ends at logout or when the tab closes.

import { prefix as consolePrefix } from "../lib/route.js";

/**
 * `stored` is the original value in base64, of the node with that czxid and version. `acl` serves to recreate a deleted node.
 * @typedef {{czxid: string, version: number, stored: string, acl: import("./noderead.js").Grant[], form: import("./edit.js").Form,
 *   text: string}} Draft
 */

const prefix = `troupe-draft${consolePrefix}:`;
const ownerKey = `troupe-editor${consolePrefix}`;

/**
 * The last save of each path, with the value that it replaced, for undo.
 * @type {Map<string, {stat: import("./noderead.js").Stat, old: Uint8Array}>}
 */
export const saved = new Map();

/** Discards the drafts and old values of the previous user. Those of an anonymous user survive a login. @param {string} name */
export function claimDrafts(name) {
  const owner = sessionStorage.getItem(ownerKey);
  if (owner && owner !== name) {
    for (const path of paths()) forget(path);
    saved.clear();
  }
  sessionStorage.setItem(ownerKey, name);
}

/** @param {string} path @returns {Draft | undefined} */
export function kept(path) {
  const text = sessionStorage.getItem(prefix + path);
  return text === null ? undefined : JSON.parse(text);
}

/** Stores a draft and reports whether it fit in the session storage. @param {string} path @param {Draft} draft */
export function keep(path, draft) {
  try {
    sessionStorage.setItem(prefix + path, JSON.stringify(draft));
    return true;
  } catch {
    sessionStorage.removeItem(prefix + path);
    return false;
  }
}

/** @param {string} path */
export const forget = (path) => sessionStorage.removeItem(prefix + path);

/** Returns the paths of the nodes that have a draft. */
export const paths = () =>
  Object.keys(sessionStorage)
    .filter((key) => key.startsWith(prefix))
    .map((key) => key.slice(prefix.length));
