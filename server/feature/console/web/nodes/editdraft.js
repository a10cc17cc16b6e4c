// Drafts of unsaved edits. A draft survives navigation and reloads, and is lost when the tab closes.

import { prefix as consolePrefix } from "../lib/route.js";

/**
 * `stored` is the original value in base64, and `version` is its version.
 * @typedef {{version: number, stored: string, form: import("./edit.js").Form, text: string}} Draft
 */

const prefix = `troupe-draft${consolePrefix}:`;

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
