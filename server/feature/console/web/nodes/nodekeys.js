import { useEffect, useRef } from "../vendor/preact.js";

/**
 * Calls pressed for every key press, regardless of the focus, unless a dialog is open. It always calls the handler from the latest
 * render, so that shortcuts match the screen even immediately after an update.
 * @param {(event: KeyboardEvent) => void} pressed
 */
export function useKeys(pressed) {
  const latest = useRef(pressed);
  latest.current = pressed;
  useEffect(() => {
    const hear = (/** @type {KeyboardEvent} */ event) => document.querySelector("dialog[open]") || latest.current(event);
    addEventListener("keydown", hear);
    return () => removeEventListener("keydown", hear);
  }, []);
}
