// Subscribes to the changes in a subtree and keeps the most recent ones.

import { lines } from "../lib/api.js";
import { useEffect, useRef, useState } from "../vendor/preact.js";

/**
 * A change, as defined in persistence/history. `before` is the node's previous value, if this page has seen it.
 * @typedef {{id: number, zxid: string, time_ms: number, path: string, change: string, version: number, bytes: number, text?: string,
 *   text_cut?: boolean, ephemeral?: boolean, session?: string, user?: string, address?: string, session_ended?: boolean, swept?: string, before?: string,
 *   gap?: boolean}} Change
 */

/** The maximum number of changes displayed. The limit keeps rendering fast. This many are kept of each type, for the filter. */
export const maxChanges = 300;
/** The maximum number of nodes whose last value is kept for diffs. */
const maxValues = 2000;
const againMs = 2000;

/**
 * @param {string} path
 * @param {boolean} paused while true, new changes are counted but not displayed
 */
export function useChanges(path, paused) {
  const [state, setState] = useState({
    list: /** @type {Change[]} */ ([]),
    seen: 0,
    leftOut: 0,
    hidden: 0,
    waiting: 0,
    connected: false,
    error: /** @type {Error | undefined} */ (undefined),
  });
  const held = useRef({ list: /** @type {Change[]} */ ([]), paused, next: 1 });
  held.current.paused = paused;

  useEffect(() => {
    const stop = new AbortController();
    const values = /** @type {Map<string, Change>} */ (new Map());
    let timer = 0;
    setState({ list: [], seen: 0, leftOut: 0, hidden: 0, waiting: 0, connected: false, error: undefined });
    held.current.list = [];
    const take = (/** @type {{changes?: Change[], left_out?: number, hidden?: number, gap?: boolean}} */ line) => {
      const fresh = (line.changes ?? []).map((change) => ({ ...change, id: held.current.next++, before: noteValue(values, change) }));
      if (line.gap) fresh.unshift(/** @type {any} */ ({ id: held.current.next++, gap: true, time_ms: Date.now() }));
      held.current.list = newestOfEachType([...fresh.reverse(), ...held.current.list]);
      setState((old) => ({
        ...old,
        list: held.current.paused ? old.list : held.current.list,
        waiting: held.current.paused ? old.waiting + fresh.length + (line.left_out ?? 0) : 0,
        seen: old.seen + (line.changes?.length ?? 0) + (line.left_out ?? 0),
        leftOut: old.leftOut + (line.left_out ?? 0),
        hidden: old.hidden + (line.hidden ?? 0),
        connected: true,
        error: undefined,
      }));
    };
    const run = async () => {
      let error = new Error("The server closed the connection.");
      try {
        await lines("/console/api/changes", take, { query: { path }, signal: stop.signal, live: true });
      } catch (problem) {
        error = /** @type {Error} */ (problem);
      }
      if (stop.signal.aborted) return;
      if (held.current.list[0] && !held.current.list[0].gap) take({ gap: true });
      setState((old) => ({ ...old, connected: false, error }));
      timer = setTimeout(run, againMs);
    };
    run();
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [path]);

  useEffect(() => {
    if (!paused) setState((old) => ({ ...old, list: held.current.list, waiting: 0 }));
  }, [paused]);

  const clear = () => {
    held.current.list = [];
    setState((old) => ({ ...old, list: [], seen: 0, leftOut: 0, hidden: 0, waiting: 0 }));
  };
  return { ...state, clear };
}

/** @param {Change[]} list newest first */
function newestOfEachType(list) {
  /** @type {Record<string, number>} */
  const counts = {};
  return list.filter(({ change }) => {
    counts[change] = (counts[change] ?? 0) + 1;
    return counts[change] <= maxChanges;
  });
}

/**
 * Records the new value of a node and returns the previous one. It returns undefined if the page has missed a version in between.
 * @param {Map<string, Change>} values @param {Change} change
 */
function noteValue(values, change) {
  const before = values.get(change.path);
  values.delete(change.path); // reinserting keeps the map ordered by last change, oldest first
  if (change.change !== "deleted" && change.text !== undefined) values.set(change.path, change);
  if (values.size > maxValues) values.delete(/** @type {string} */ (values.keys().next().value));
  return before?.version === change.version - 1 ? before.text : undefined;
}
