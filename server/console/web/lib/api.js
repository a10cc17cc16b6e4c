// HTTP requests to the server. Each request carries the user's login and whether writes are enabled.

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

const userKey = "troupe-user";
const writeKey = "troupe-write";

/** The login of this browser. The server keeps it behind a cookie that scripts cannot read; the page stores only the user's name. */
export const user = {
  get: () => localStorage.getItem(userKey) ?? "",
  /** Logs in, or throws a Failure. @param {string} name @param {string} password */
  set: async (name, password) => {
    const bytes = new TextEncoder().encode(`${name}:${password}`);
    await ask("/console/api/login", { method: "POST", authorization: `Basic ${btoa(String.fromCharCode(...bytes))}` });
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
 * @param {string} path relative to the server's origin
 * @param {{query?: Record<string, string | number | boolean | undefined>, body?: unknown, method?: string, signal?: AbortSignal,
 *   authorization?: string}} [options]
 * @returns {Promise<Response>}
 */
export async function ask(path, options = {}) {
  const address = new URL(path, location.origin);
  for (const [key, value] of Object.entries(options.query ?? {})) {
    if (value !== undefined && value !== "" && value !== false) address.searchParams.set(key, String(value));
  }
  /** @type {Record<string, string>} */
  const headers = {};
  if (options.authorization) headers.Authorization = options.authorization;
  // The header makes the server accept the login cookie, and suppresses the browser's password prompt.
  headers["X-Troupe-Login"] = "page";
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
  const text = await answer.text();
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

/**
 * Sends a request whose response is a stream of JSON lines, and calls each for every line as it arrives.
 * @param {string} path
 * @param {(line: any) => void} each
 * @param {Parameters<typeof ask>[1]} [options]
 */
export async function lines(path, each, options) {
  const answer = await ask(path, options);
  const reader = /** @type {ReadableStream<Uint8Array>} */ (answer.body).getReader();
  const decoder = new TextDecoder();
  let rest = "";
  for (;;) {
    const { done, value } = await reader.read();
    rest += decoder.decode(value, { stream: !done });
    const whole = rest.split("\n");
    rest = whole.pop() ?? "";
    for (const line of whole) if (line) each(JSON.parse(line));
    if (done) return;
  }
}
