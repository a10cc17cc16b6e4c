// Keeps the latest changes below a path, as the server tells of them.

import { lines } from "../lib/api.js";
import { useEffect, useRef, useState } from "../vendor/preact.js";

/**
 * A change, as server/history describes it; before is the value that this page has seen of the node before.
 * @typedef {{id: number, zxid: string, time_ms: number, path: string, change: string, version: number, bytes: number, text?: string,
 *   text_cut?: boolean, ephemeral?: boolean, session?: string, user?: string, address?: string, session_ended?: boolean, before?: string,
 *   gap?: boolean}} Change
 */

/** How many changes a page shows: more than anybody reads, and few enough to be drawn at once. */
const maxChanges = 300;
/** How many nodes' values are remembered, to show what has changed. */
const maxValues = 2000;
const againMs = 2000;

/**
 * @param {string} path
 * @param {boolean} paused changes are only counted meanwhile
 */
export function useChanges(path, paused) {
  const [state, setState] = useState({
    list: /** @type {Change[]} */ ([]),
    seen: 0,
    leftOut: 0,
    waiting: 0,
    connected: false,
    error: /** @type {Error | undefined} */ (undefined),
  });
  const held = useRef({ list: /** @type {Change[]} */ ([]), paused, next: 1 });
  held.current.paused = paused;

  useEffect(() => {
    const stop = new AbortController();
    const values = /** @type {Map<string, string>} */ (new Map());
    let timer = 0;
    setState({ list: [], seen: 0, leftOut: 0, waiting: 0, connected: false, error: undefined });
    held.current.list = [];
    const take = (/** @type {{changes?: Change[], left_out?: number, gap?: boolean}} */ line) => {
      const fresh = (line.changes ?? []).map((change) => ({ ...change, id: held.current.next++, before: noteValue(values, change) }));
      if (line.gap) fresh.unshift(/** @type {any} */ ({ id: held.current.next++, gap: true, time_ms: Date.now() }));
      held.current.list = [...fresh.reverse(), ...held.current.list].slice(0, maxChanges);
      setState((old) => ({
        ...old,
        list: held.current.paused ? old.list : held.current.list,
        waiting: held.current.paused ? old.waiting + fresh.length + (line.left_out ?? 0) : 0,
        seen: old.seen + (line.changes?.length ?? 0) + (line.left_out ?? 0),
        leftOut: old.leftOut + (line.left_out ?? 0),
        connected: true,
        error: undefined,
      }));
    };
    const run = async () => {
      let error = new Error("The server closed the connection.");
      try {
        await lines("/console/api/changes", take, { query: { path }, signal: stop.signal });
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
    setState((old) => ({ ...old, list: [], seen: 0, leftOut: 0, waiting: 0 }));
  };
  return { ...state, clear };
}

/** Remembers the value of a node, and gives the one before. @param {Map<string, string>} values @param {Change} change */
function noteValue(values, change) {
  const before = values.get(change.path);
  values.delete(change.path); // so that the oldest ones come first
  if (change.change !== "deleted" && change.text !== undefined) values.set(change.path, change.text);
  if (values.size > maxValues) values.delete(/** @type {string} */ (values.keys().next().value));
  return before;
}
