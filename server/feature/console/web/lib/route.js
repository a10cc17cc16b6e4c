// Routing. The URL holds the full state of a page, so that it can be shared: /console/PAGE?path=…&prefix=…

import { useEffect, useState } from "../vendor/preact.js";

/** @typedef {{page: string, query: Record<string, string>}} Place */

/** The path prefix that a proxy strips, such as "/zk", or "". */
export const prefix = new URL(import.meta.url).pathname.replace(/^(.*)\/console\/web\/.*$/, "$1");

/** @returns {Place} the current location */
export function here() {
  const start = `${prefix}/console/`;
  const page = location.pathname.startsWith(start) ? location.pathname.slice(start.length) : "overview";
  return { page, query: Object.fromEntries(new URLSearchParams(location.search)) };
}

/**
 * Returns the URL of a page. Empty query values are omitted.
 * @param {string} page
 * @param {Record<string, string | number | undefined>} [query]
 */
export function to(page, query = {}) {
  const kept = Object.entries(query).filter(([, value]) => value !== undefined && value !== "");
  const text = new URLSearchParams(kept.map(([key, value]) => [key, String(value)])).toString();
  return prefix + (page === "overview" ? "/" : `/console/${page}`) + (text ? `?${text}` : "");
}

/**
 * Navigates to a URL. With replace it overwrites the current history entry, which suits a filter that changes with each keystroke.
 * @param {string} address
 * @param {boolean} [replace]
 */
export function go(address, replace) {
  history[replace ? "replaceState" : "pushState"](null, "", address);
  dispatchEvent(new Event("place"));
}

/** Navigates to the URL of a search, and runs the search even if the URL stays the same. @param {string} address */
export function goSearch(address) {
  go(address);
  dispatchEvent(new Event("find"));
}

/** @returns {Place} the current location; the component re-renders when it changes */
export function usePlace() {
  const [place, setPlace] = useState(here);
  useEffect(() => {
    const changed = () => setPlace(here());
    addEventListener("popstate", changed);
    addEventListener("place", changed);
    return () => {
      removeEventListener("popstate", changed);
      removeEventListener("place", changed);
    };
  }, []);
  return place;
}

/** Follows links within the console without reloading the page. @param {MouseEvent} event */
export function follow(event) {
  const link = event.target instanceof Element ? event.target.closest("a") : null;
  if (!link || event.defaultPrevented || event.button !== 0 || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey) return;
  const inside = link.href.startsWith(`${location.origin}${prefix}/`) && /^\/(console\/[^/]+)?$/.test(link.pathname.slice(prefix.length));
  if (!inside || link.target || link.hasAttribute("download")) return;
  event.preventDefault();
  go(link.pathname + link.search);
  document.querySelector("main")?.focus();
}
