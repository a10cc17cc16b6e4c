// HTTP requests to the server. Each request carries the user's login and whether writes are enabled.

import { prefix } from "./route.js";

/**
 * A failed request. `code` is the name of the ZooKeeper error, or "" for other errors. `stage` is the custom stage that rejected the
 * request, or "".
 */
export class Failure extends Error {
  /** @param {number} status @param {string} text @param {string} [code] @param {string} [stage] */
  constructor(status, text, code, stage) {
    super(text);
    this.status = status;
    this.code = code ?? "";
    this.stage = stage ?? "";
  }
}

// The consoles of several ensembles can share an origin.
const userKey = `troupe-user${prefix}`;
const writeKey = `troupe-write${prefix}`;

/** The login of this browser. The server keeps it behind a cookie that scripts cannot read; the page stores only the user's name. */
export const user = {
  get: () => localStorage.getItem(userKey) ?? "",
  /** Logs in, or throws a Failure. @param {string} name @param {string} password */
  set: async (name, password) => {
    await ask("/console/api/login", { body: { user: name, password } }); // a proxy may need the Authorization header for itself
    localStorage.setItem(userKey, name);
  },
  /** Logs out, or throws a Failure. */
  clear: () => ask("/console/api/logout", { method: "POST" }).then(() => localStorage.removeItem(userKey)),
};

/** Whether writes are enabled in this tab. */
export const writing = {
  get: () => sessionStorage.getItem(writeKey) === "on",
  /** @param {boolean} on */
  set: (on) => {
    sessionStorage.setItem(writeKey, on ? "on" : "off");
    document.documentElement.toggleAttribute("data-writing", on);
    dispatchEvent(new Event("writing"));
  },
};

/**
 * Sends a request and returns the raw response. It throws a Failure if the server is unreachable or returns an error status.
 * @param {string} path a route of the server, without the prefix
 * @param {{query?: Record<string, string | number | boolean | undefined>, body?: unknown, method?: string, signal?: AbortSignal}} [options]
 * @returns {Promise<Response>}
 */
export async function ask(path, options = {}) {
  const address = new URL(location.origin + prefix + path);
  for (const [key, value] of Object.entries(options.query ?? {})) {
    if (value !== undefined && value !== "" && value !== false) address.searchParams.set(key, String(value));
  }
  /** @type {Record<string, string>} */
  const headers = {};
  // The header makes the server accept the login cookie, and suppresses the browser's password prompt.
  headers["X-Troupe-Login"] = "page";
  if (prefix) headers["X-Troupe-Prefix"] = prefix;
  if (writing.get()) headers["X-Troupe-Write"] = "on";
  if (options.body !== undefined) headers["Content-Type"] = "application/json";
  const answer = await fetch(address, {
    method: options.method ?? (options.body === undefined ? "GET" : "POST"),
    headers,
    body: options.body === undefined ? undefined : JSON.stringify(options.body),
    signal: options.signal,
    cache: "no-store",
  }).catch((error) => {
    if (error.name === "AbortError") throw error;
    throw new Failure(0, "The server is not responding. Try the console of another member.");
  });
  if (answer.ok) return answer;
  const fromProxy = answer.headers.get("Content-Type")?.startsWith("text/html");
  const text = fromProxy ? `A proxy responded with the status ${answer.status}.` : await answer.text();
  let told = { error: text.trim() || answer.statusText, code: "", stage: "" };
  try {
    told = { ...told, ...JSON.parse(text) };
  } catch {
    // a body that is not JSON is the error message itself
  }
  throw new Failure(answer.status, told.error, told.code, told.stage);
}

/**
 * Sends a request and returns the parsed JSON response.
 * @param {string} path
 * @param {Parameters<typeof ask>[1]} [options]
 * @returns {Promise<any>}
 */
export async function get(path, options) {
  return (await ask(path, options)).json();
}

/** A stream has stalled after this much silence. Live streams send a heartbeat at least every ten seconds. */
const stallMs = 15_000;
export const stallText = `The stream has stalled: nothing has arrived for ${stallMs / 1000} seconds. The server may be busy, or a proxy may buffer it.`;
/** The operations whose progress has stalled. The event "stalled" announces a change. @type {Set<object>} */
export const stalled = new Set();

/**
 * Sends a request whose response is a stream of JSON lines, and calls each for every line as it arrives. If a `live` stream stalls, the
 * request fails. Any other request continues, because aborting it would cancel its operation.
 * @param {string} path
 * @param {(line: any) => void} each
 * @param {Parameters<typeof ask>[1] & {live?: boolean}} options
 */
export async function lines(path, each, options) {
  const stop = new AbortController();
  if (options.signal?.aborted) stop.abort();
  options.signal?.addEventListener("abort", () => stop.abort(), { once: true });
  const stall = () => {
    if (options.live) return stop.abort();
    stalled.add(stop);
    dispatchEvent(new Event("stalled"));
  };
  let timer = setTimeout(stall, stallMs);
  const settle = () => {
    clearTimeout(timer);
    if (stalled.delete(stop)) dispatchEvent(new Event("stalled"));
  };
  try {
    const answer = await ask(path, { ...options, signal: stop.signal });
    const reader = /** @type {ReadableStream<Uint8Array>} */ (answer.body).getReader();
    const decoder = new TextDecoder();
    let rest = "";
    for (;;) {
      const { done, value } = await reader.read();
      settle();
      timer = setTimeout(stall, stallMs);
      rest += decoder.decode(value, { stream: !done });
      const whole = rest.split("\n");
      rest = whole.pop() ?? "";
      for (const line of whole) if (line) each(JSON.parse(line));
      if (done) return;
    }
  } catch (error) {
    throw stop.signal.aborted && !options.signal?.aborted ? new Failure(0, stallText) : error;
  } finally {
    settle();
  }
}
