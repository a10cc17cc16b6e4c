// Long-running operations that report progress.

import { Failure, lines } from "../lib/api.js";

/**
 * Runs a long operation and returns its result. seen is called with the number of nodes processed so far. The signal cancels it.
 * @param {string} path
 * @param {{query?: Record<string, string>, body?: unknown, signal?: AbortSignal}} options
 * @param {(nodes: number) => void} seen
 */
export async function work(path, options, seen) {
  /** @type {{seen?: number, done?: boolean, result?: any, failure?: {error: string, code?: string, stage?: string}} | undefined} */
  let last;
  await lines(
    path,
    (line) => {
      last = line;
      if (line.seen) seen(line.seen);
    },
    options,
  );
  if (last?.failure) throw new Failure(500, last.failure.error, last.failure.code, last.failure.stage);
  if (!last?.done) throw new Failure(0, "The connection to the server was lost before the operation finished.");
  return last.result;
}

/** Reports whether an operation failed because another client has changed its nodes. @param {unknown} error */
export const isConflict = (error) => error instanceof Failure && !error.stage && ["BadVersion", "NotEmpty"].includes(error.code);
