// Reads a node and detects later changes to it.

import { Failure, get } from "../lib/api.js";
import { useCallback, useEffect, useRef, useState } from "../vendor/preact.js";
import { bytesOf, open } from "./value.js";

/**
 * The response of /console/api/node. `data` is base64, zxids and session IDs are hex (0x…), and times are milliseconds since 1970.
 * @typedef {{path: string, data: string | null, size: number, stat: Stat, acl: Grant[], kind: "persistent" | "ephemeral" | "container" | "ttl",
 *   ttl?: number, made: number, most: number, later: number, warnings?: string[]}} NodeAnswer
 * @typedef {{czxid: string, mzxid: string, pzxid: string, ctime: number, mtime: number, version: number, cversion: number, aversion: number,
 *   owner?: string, children: number}} Stat
 * @typedef {{scheme: string, id: string, perms: string}} Grant
 */

/**
 * A node with its decoded value. `stored` holds the raw bytes that were read, which may be only the start of the value.
 * @typedef {NodeAnswer & {stored: Uint8Array, value: import("./value.js").Opened}} Read
 */

/**
 * @param {string} path
 * @param {boolean} whole whether to read all of a large value instead of only its beginning
 * @param {AbortSignal} [signal]
 * @returns {Promise<Read>}
 */
export async function read(path, whole, signal) {
  /** @type {NodeAnswer} */
  const node = await get("/console/api/node", { query: { path, whole }, signal });
  const stored = bytesOf(node.data);
  return { ...node, stored, value: await open(stored, stored.length < node.size) };
}

/** @typedef {{gone?: boolean, stat?: Stat}} Newer the state of a node that has changed since it was read */

const pause = 1000; // milliseconds between polls, which limits the load from a node that changes constantly
const afterFailure = 5000;

/**
 * Reads a node and watches it for changes while the page is visible. Its ACL and children are kept current. Its value
 * stays until load is called, so that a write refers to the value that the user has seen.
 * @param {string} path
 * @returns {{node?: Read, error?: Error, newer?: Newer, load: (whole?: boolean) => Promise<void>, put: (node: Read) => void}}
 */
export function useNode(path) {
  const [state, setState] = useState(/** @type {{path: string, node?: Read, error?: Error}} */ ({ path }));
  const [newer, setNewer] = useState(/** @type {Newer | undefined} */ (undefined));
  const latest = useRef(path); // used to discard late responses for a previous path
  latest.current = path;
  const put = useCallback((/** @type {Read} */ node) => {
    if (node.path !== latest.current) return;
    setNewer(undefined);
    setState({ path: node.path, node });
  }, []);
  const load = useCallback(
    async (whole = false) => {
      try {
        put(await read(path, whole));
      } catch (error) {
        if (path !== latest.current) return;
        setNewer(undefined);
        setState({ path, error: /** @type {Error} */ (error) });
      }
    },
    [path],
  );
  useEffect(() => {
    load();
  }, [path]);
  const current = state.path === path ? state : { path };
  useEffect(() => {
    if (!(current.error instanceof Failure) || current.error.status !== 503) return;
    const timer = setTimeout(() => load(), afterFailure); // the server may have a quorum again
    return () => clearTimeout(timer);
  }, [current.error]);
  const known = current.node?.stat.mzxid;
  const missing = !!current.error && "code" in current.error && current.error.code === "NoNode";
  useEffect(() => {
    if (!known && !missing) return;
    const stop = new AbortController();
    const shown = current.node;
    follow(path, shown?.stat, stop.signal, async (now) => {
      setNewer(now);
      const { stat } = now;
      if (!shown && stat) return load();
      if (!shown || stat?.czxid !== shown.stat.czxid || (stat.pzxid === shown.stat.pzxid && stat.aversion === shown.stat.aversion)) return;
      const fresh = await read(path, false, stop.signal);
      if (!stop.signal.aborted && fresh.stat.czxid === shown.stat.czxid) setState({ path, node: withValueOf(shown, fresh) });
    }).catch(() => (stop.signal.aborted ? undefined : load()));
    return () => stop.abort();
  }, [path, current.node, missing]);
  const other = newer && (newer.gone ? !missing : newer.stat?.mzxid !== known);
  return { ...current, newer: other ? newer : undefined, load, put };
}

/** Returns a fresh node with the value of an older one. @param {Read} old @param {Read} fresh @returns {Read} */
function withValueOf({ stored, value, size, later, stat: { mzxid, mtime, version } }, fresh) {
  return { ...fresh, stored, value, size, later, stat: { ...fresh.stat, mzxid, mtime, version } };
}

/**
 * Calls tell with each new state of a node. It fails if the user may no longer read the node.
 * @param {string} path @param {Stat | undefined} stat @param {AbortSignal} signal @param {(newer: Newer) => Promise<void>} tell
 */
async function follow(path, stat, signal, tell) {
  for (let delay = pause; !signal.aborted;) {
    await new Promise((done) => setTimeout(done, delay));
    await seen(signal);
    if (signal.aborted) return;
    try {
      const query = { path, mzxid: stat?.mzxid, pzxid: stat?.pzxid, aversion: stat?.aversion };
      /** @type {Newer} */
      const now = await get("/console/api/node/wait", { query, signal: whileSeen(signal) });
      if (!signal.aborted) await tell(now);
      stat = now.stat;
      delay = pause;
    } catch (error) {
      if (error instanceof Failure && error.code === "NoAuth") throw error;
      delay = document.hidden ? 0 : afterFailure;
    }
  }
}

/**
 * Returns a signal that aborts when the given signal does or when the page is hidden. A browser allows only six connections per server, and
 * other tabs need them.
 * @param {AbortSignal} signal
 */
function whileSeen(signal) {
  const stop = new AbortController();
  const look = () => {
    if (!document.hidden && !signal.aborted) return;
    document.removeEventListener("visibilitychange", look);
    stop.abort();
  };
  document.addEventListener("visibilitychange", look);
  signal.addEventListener("abort", look);
  return stop.signal;
}

/** Waits until the page is visible. @param {AbortSignal} signal */
function seen(signal) {
  if (!document.hidden) return;
  return new Promise((done) => {
    const look = () => {
      if (document.hidden && !signal.aborted) return;
      document.removeEventListener("visibilitychange", look);
      done(undefined);
    };
    document.addEventListener("visibilitychange", look);
    signal.addEventListener("abort", look);
  });
}
