// Requests to the server. Each one carries the user whom the page has been told, and says whether writing is switched on.

/** A request that the server has answered with an error. `code` is ZooKeeper's name of it, if it is one of those. */
export class Failure extends Error {
  /** @param {number} status @param {string} text @param {string} [code] */
  constructor(status, text, code) {
    super(text);
    this.status = status;
    this.code = code ?? "";
  }
}

const userKey = "troupe-user";
const writeKey = "troupe-write";

/** The header Authorization of whom this tab has logged in; "" leaves it to the browser. It is forgotten with the tab. */
export const user = {
  get: () => sessionStorage.getItem(userKey) ?? "",
  /** @param {string} name @param {string} password */
  set: (name, password) => {
    const bytes = new TextEncoder().encode(`${name}:${password}`);
    sessionStorage.setItem(userKey, `Basic ${btoa(String.fromCharCode(...bytes))}`);
  },
  clear: () => sessionStorage.removeItem(userKey),
};

/** Whether this tab may change something. */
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
 * Asks the server and gives its answer, whatever that is.
 * @param {string} path below the server's address
 * @param {{query?: Record<string, string | number | boolean | undefined>, body?: unknown, method?: string, signal?: AbortSignal}} [options]
 * @returns {Promise<Response>}
 */
export async function ask(path, options = {}) {
  const address = new URL(path, location.origin);
  for (const [key, value] of Object.entries(options.query ?? {})) {
    if (value !== undefined && value !== "" && value !== false) address.searchParams.set(key, String(value));
  }
  /** @type {Record<string, string>} */
  const headers = {};
  if (user.get()) {
    headers.Authorization = user.get();
    headers["X-Troupe-Login"] = "page"; // the browser's own question for a password would change nothing
  }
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
  let told = { error: text.trim() || answer.statusText, code: "" };
  try {
    told = { ...told, ...JSON.parse(text) };
  } catch {
    // plain text is the sentence itself
  }
  throw new Failure(answer.status, told.error, told.code);
}

/**
 * Asks for a JSON document.
 * @param {string} path
 * @param {Parameters<typeof ask>[1]} [options]
 * @returns {Promise<any>}
 */
export async function get(path, options) {
  return (await ask(path, options)).json();
}

/**
 * Asks for lines of JSON and hands each one on as it comes.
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
