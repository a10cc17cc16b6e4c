// Shows the health of the ensemble in the browser tab's title and icon, and warns if a page is out of date.

import { html, useEffect } from "../vendor/preact.js";
import { time } from "./format.js";
import { icons, timedOut, useHealth, verdictWords } from "./health.js";
import { to } from "./route.js";

/** An icon cannot use the page's variables. These colors are visible on both light and dark tab bars. */
const colors = { ok: "#2f9150", degraded: "#c77c00", down: "#d3362c", lost: "#d3362c", unknown: "#807e76" };

const link = /** @type {HTMLLinkElement} */ (document.querySelector("link[rel=icon]"));
const productIcon = link.href;

/** @param {import("./health.js").Verdict} verdict */
function iconOf(verdict) {
  const { shape, sign } = icons[verdict];
  const stroke = 'fill="none" stroke="#fff" stroke-width="1.8" stroke-linecap="round" stroke-linejoin="round"';
  const paths = `<path d="${shape}" fill="${colors[verdict]}"/><path d="${sign}" ${stroke}/>`;
  return `data:image/svg+xml,${encodeURIComponent(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16">${paths}</svg>`)}`;
}

/** Sets the title and the icon of the tab. The verdict comes first, because narrow tabs truncate the title. @param {{title: string}} props */
export function Tab({ title }) {
  const { verdict } = useHealth();
  useEffect(() => {
    document.title = `${verdictWords[verdict]} · ${title} · Troupe`;
    return () => {
      document.title = "Troupe";
    };
  }, [verdict, title]);
  useEffect(() => {
    link.href = iconOf(verdict);
    return () => {
      link.href = productIcon;
    };
  }, [verdict]);
  return null;
}

/** Warns that the server hangs. The page's own requests are then still waiting, so the page shows no error itself. */
export function Stale() {
  const { error, at } = useHealth();
  if (error !== timedOut) return null;
  return html`<p class="notice bad" role="alert">${error.message}${at > 0 && ` This page was last updated at about ${time(at)}.`}</p>`;
}

/**
 * Warns that this server has no quorum. `me` arrives before the first report, which may have to wait for unresponsive members.
 * @param {{me: import("../app.js").Me, overview: boolean}} props the overview explains the outage itself once it has a report
 */
export function NoQuorum({ me, overview }) {
  const { report, error } = useHealth();
  const state = report?.members.find((member) => member.id === report.asked)?.state;
  if (report ? overview || error || (state !== "looking" && state !== "read-only") : !me.no_quorum) return null;
  return html`<p class="notice bad no-quorum" role="alert">
    <span><b>This server has no quorum.</b> Nodes, locks and sessions are unavailable here until it has found a leader.</span>
    ${!overview && html`<a href=${to("overview")}>See the overview</a>`}
  </p>`;
}
