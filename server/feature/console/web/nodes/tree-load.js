// Loads the lists of children in the tree and refreshes them periodically.

import { get } from "../lib/api.js";
import { useCallback, useEffect, useRef, useState } from "../vendor/preact.js";
import { nameOf, parentOf } from "./tree-place.js";

/**
 * The response of /console/api/children.
 * @typedef {{path: string, prefix: string, after: string, before: string, total: number, matching: number, first: number, more: boolean,
 *   sorted: number, children: Child[]}} Children
 * @typedef {{name: string, denied?: boolean, kind?: "ephemeral" | "container" | "ttl", owner?: string, size: number, children: number,
 *   changed: number, gone?: boolean}} Child
 */

const refreshMs = 3000;
const branchRefreshMs = 10_000; // the refresh interval of the branches other than the listed one
const sortingMs = 500; // the refresh interval while the server is still sorting the names

/**
 * The state of the listed branch. busy is true while the list still belongs to the previous URL. hold freezes the row positions, so that a
 * row does not move just before the user clicks it, and held reports whether they are frozen.
 * @typedef {{list?: Children, error?: import("../lib/api.js").Failure, busy: boolean, hold: (on: boolean) => void, held: () => boolean}} Listed
 */

/** @param {Record<string, string | undefined>} query @param {AbortSignal} signal @returns {Promise<Children>} */
const children = (query, signal) => get("/console/api/children", { query, signal });

/**
 * Calls run now, and again after each delay that it returns, while the page is visible. It returns the function that stops the calls.
 * @param {(signal: AbortSignal) => Promise<number>} run
 */
function poll(run) {
  const stop = new AbortController();
  let timer = 0;
  const later = (/** @type {number} */ ms) => {
    if (!stop.signal.aborted) timer = setTimeout(() => (document.hidden ? later(ms) : run(stop.signal).then(later)), ms);
  };
  run(stop.signal).then(later);
  return () => {
    stop.abort();
    clearTimeout(timer);
  };
}

/**
 * Loads the list for a URL. For a node without children, it loads the parent's list.
 * @param {import("./tree-place.js").Query} query
 * @param {AbortSignal} signal
 * @param {Children} [last] the previous result; its page is reloaded even if the node has since gained its first child or moved to
 *   another page
 * @returns {Promise<Children>}
 */
async function load({ path = "/", in: folder, prefix, after, before }, signal, last) {
  const ask = (/** @type {Record<string, string | undefined>} */ query) => children(query, signal);
  if (last) return ask({ path: last.path, prefix: last.prefix, after: last.after, before: last.before });
  if (folder) return ask({ path: folder, prefix, after, before, at: parentOf(path) === folder ? nameOf(path) : "" });
  const own = await ask({ path, prefix, after, before });
  if (own.total || path === "/") return own;
  return ask({ path: parentOf(path), at: nameOf(path) }).catch(() => own);
}

/** Reports whether two responses are for the same page of the same list. @param {Children} a @param {Children} b */
const samePage = (a, b) => pageKey(a) === pageKey(b);

/** @param {Children} list */
export const pageKey = ({ path, prefix, after, before }) => [path, prefix, after, before].join("\n");

/**
 * Returns the new list with the rows of the old one, updated in place. Rows that are no longer listed are marked as gone.
 * @param {Children} old
 * @param {Children} fresh
 * @returns {Children}
 */
function steady(old, fresh) {
  const now = new Map(fresh.children.map((child) => [child.name, child]));
  return { ...fresh, children: old.children.map((child) => now.get(child.name) ?? { ...child, gone: true }) };
}

/**
 * @param {import("./tree-place.js").Query | undefined} query undefined if the list is not displayed
 * @param {number} round incrementing it reloads the list
 * @returns {Listed}
 */
export function useChildren(query, round) {
  const [state, setState] = useState(/** @type {{list?: Children, error?: any, of?: string}} */ ({}));
  const held = useRef(false);
  const latest = useRef(/** @type {Children | undefined} */ (undefined));
  const { path, in: folder, prefix, after, before } = query ?? {};
  const of = [path, folder, prefix, after, before, round].join("\n");
  useEffect(() => {
    if (!query) return;
    /** @type {Children | undefined} */
    let last;
    return poll(async (signal) => {
      try {
        const list = await load(query, signal, last);
        if (signal.aborted) return 0;
        last = list;
        latest.current = list;
        setState((old) => ({ list: held.current && old.list && samePage(old.list, list) ? steady(old.list, list) : list, of }));
        return list.sorted < 1 ? sortingMs : refreshMs;
      } catch (error) {
        if (!signal.aborted) setState((old) => ({ list: old.of === of ? old.list : undefined, error, of }));
        return refreshMs;
      }
    });
  }, [!query, of]);
  const hold = useCallback((/** @type {boolean} */ on) => {
    held.current = on;
    if (!on) setState((old) => (old.list && latest.current ? { ...old, list: latest.current } : old));
  }, []);
  return { ...state, busy: state.of !== of, hold, held: () => held.current };
}

/**
 * Returns the page of children that a branch shows. A branch that stops being the listed one keeps its page, so that its rows stay in place.
 * @param {string} path
 * @param {string} step the name that the page must contain, or ""
 * @param {number} round incrementing it reloads the list
 * @param {Listed} listed
 * @param {boolean} isListed whether this is the listed branch, which useChildren loads
 * @returns {{list?: Children, error?: import("../lib/api.js").Failure}}
 */
export function useBranch(path, step, round, listed, isListed) {
  const state = useRef(/** @type {{list?: Children, error?: any}} */ ({}));
  const [, setLoads] = useState(0);
  if (isListed) state.current = { list: listed.list, error: listed.error };
  const undecided = listed.busy && !listed.list && !listed.error; // the first response determines which branch is the listed one
  useEffect(() => {
    if (isListed || undecided) return;
    let refresh = false;
    return poll(async (signal) => {
      const old = state.current.list;
      const usable = old && !old.prefix && old.children.length > 0 && (!step || old.children.some((child) => child.name === step));
      try {
        const list = await children(usable ? { path, after: old.after, before: old.before } : { path, at: step }, signal);
        if (signal.aborted) return 0;
        state.current = { list: refresh && listed.held() && old?.sorted === 1 && samePage(old, list) ? steady(old, list) : list };
      } catch (error) {
        if (signal.aborted) return 0;
        state.current = { list: ["NoAuth", "NoNode"].includes(/** @type {any} */ (error).code) ? undefined : old, error };
      }
      refresh = true;
      setLoads((n) => n + 1);
      if (state.current.error) return refreshMs;
      return state.current.list?.sorted === 1 ? branchRefreshMs : sortingMs;
    });
  }, [isListed, undecided, step, round]);
  return state.current;
}
