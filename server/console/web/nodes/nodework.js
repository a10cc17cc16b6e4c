// What takes long tells how far it is.

import { Failure, lines } from "../lib/api.js";

/**
 * Asks for something that takes long, and gives its result. seen hears how many nodes are done; the signal stops it.
 * @param {string} path
 * @param {{query?: Record<string, string>, body?: unknown, signal?: AbortSignal}} options
 * @param {(nodes: number) => void} seen
 */
export async function work(path, options, seen) {
  /** @type {{seen?: number, done?: boolean, result?: any, failure?: {error: string, code?: string}} | undefined} */
  let last;
  await lines(
    path,
    (line) => {
      last = line;
      if (line.seen) seen(line.seen);
    },
    options,
  );
  if (last?.failure) throw new Failure(500, last.failure.error, last.failure.code);
  if (!last?.done) throw new Failure(0, "The connection to the server was lost before the operation finished.");
  return last.result;
}
