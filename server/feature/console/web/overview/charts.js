// The charts of the last hour with their events, for all members or for some. The URL holds the range and the percentile.

import { get } from "../lib/api.js";
import { time } from "../lib/format.js";
import { useHealth } from "../lib/health.js";
import { go, to, usePlace } from "../lib/route.js";
import { Problem, useAnswer } from "../lib/widgets.js";
import { html, useMemo, useState } from "../vendor/preact.js";
import { Plot } from "./plot.js";
import { sentence } from "./report.js";
import { amount, latest, measures, stylesOf, wordOf } from "./series.js";

/** @typedef {import("./series.js").Hour} Hour */
/** @typedef {import("./series.js").Style} Style */
/** @typedef {import("./series.js").ChartEvent} ChartEvent */

const refreshMs = 3000;
const timeoutMs = 10000;
const minuteMs = 60000;
const ranges = { 5: "5 min", 15: "15 min", 60: "1 hour" };
const percentiles = { p50: "p50", p99: "p99", p999: "p99.9" };
const firstEvents = 8;

/** @param {number} ms */
const clock = (ms) => time(ms).slice(11);

/** @param {AbortSignal} signal @returns {Promise<Hour>} */
const load = (signal) => get("/console/api/charts", { signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]) });

/** @param {{members?: number[]}} props members lists the IDs to show; the default is all current and former members */
export function Charts({ members }) {
  const { value: hour, error } = useAnswer(load, [], refreshMs);
  if (!hour) return html`<${Problem} error=${error} />`;
  return html`<${Loaded} hour=${hour} only=${members?.map(Number)} stale=${Boolean(error)} />`;
}

/** @param {{hour: Hour, only?: number[], stale: boolean}} props */
function Loaded({ hour, only, stale }) {
  const { query } = usePlace();
  const known = useHealth().report?.members.map((member) => member.id) ?? [];
  const [pointed, setPointed] = useState(/** @type {number | null} */ (null));
  // The default is the shortest range that shows everything.
  const fitting = [5, 15].find((minutes) => hour.now_ms - hour.start_ms <= minutes * minuteMs) ?? 60;
  const minutes = Object.hasOwn(ranges, query.range) ? Number(query.range) : fitting;
  const percentile = /** @type {keyof typeof percentiles} */ (Object.hasOwn(percentiles, query.percentile) ? query.percentile : "p99");
  const ids = [...new Set([...known, ...hour.members.map((member) => member.id), ...(only ?? [])])].sort((a, b) => a - b);
  const styles = stylesOf(ids).filter(({ id }) => !only || only.includes(id));
  const from = hour.now_ms - minutes * minuteMs;
  const { times, lines, silent } = useMemo(() => select(hour, from, styles, percentile), [hour, from, percentile, JSON.stringify(styles)]);
  const events = hour.events.filter((event) => event.at_ms >= from && (!only || !event.member || only.includes(event.member)));
  const cursor = pointed !== null && pointed >= from ? Math.max(pointed, times[0]) : null;
  const onCursor = (/** @type {number | null} */ ms) =>
    setPointed(ms === null ? null : Math.min(Math.round(ms / hour.step_ms) * hour.step_ms, times[times.length - 1]));
  const shared = { times, styles, from, to: hour.now_ms, events, cursor, onCursor };
  return html`<section class="card charts" aria-label="Charts">
    <header>
      <h2>Charts ${stale && html`<span class="warn">not updated since ${clock(hour.now_ms)}</span>`}</h2>
      <div class="row">
        <${Choice} name="percentile" label="Percentile" options=${percentiles} value=${percentile} />
        <${Choice} name="range" label="Range" options=${ranges} value=${String(minutes)} />
      </div>
    </header>
    <div class="chart-grid">
      ${measures.map((measure, i) => html`<${Chart} measure=${measure} percentile=${percentiles[percentile]} plot=${{ ...shared, lines: lines[i] }} />`)}
    </div>
    ${
      silent.length > 0 &&
      html`<p class="dim">No samples from ${silent.map(nameOf).join(", ")} in this range. A member records none while it is down.</p>`
    }
    <${Events} events=${events} cursor=${cursor} nearMs=${Math.max(hour.step_ms, (minutes * minuteMs) / 60)} onCursor=${onCursor} />
  </section>`;
}

/** @param {number} id */
const nameOf = (id) => (id ? `server ${id}` : "the server");

/**
 * Returns the times from `from` on, the lines of each measure, and the members without samples.
 * @param {Hour} hour @param {number} from @param {Style[]} styles @param {string} percentile
 */
function select(hour, from, styles, percentile) {
  const first = Math.ceil((from - hour.start_ms) / hour.step_ms);
  const steps = Array.from({ length: hour.steps - first }, (_, i) => first + i);
  const line = (/** @type {number} */ id, /** @type {string} */ name) => {
    const values = hour.members.find((member) => member.id === id)?.series[name];
    return steps.map((step) => values?.[step] ?? null);
  };
  return {
    times: steps.map((step) => hour.start_ms + step * hour.step_ms),
    lines: measures.map(({ series }) => styles.map(({ id }) => line(id, series.replace("%", percentile)))),
    silent: styles.map(({ id }) => id).filter((id) => line(id, "connections").every((value) => value === null)),
  };
}

/** A group of buttons that sets a query parameter. @param {{name: string, label: string, options: Record<string, string>, value: string}} props */
function Choice({ name, label, options, value }) {
  const { page, query } = usePlace();
  return html`<span class="chart-choice" role="group" aria-label=${label}>
    ${Object.entries(options).map(
      ([key, text]) =>
        html`<button aria-pressed=${String(key === value)} onClick=${() => go(to(page, { ...query, [name]: key }), true)}>${text}</button>`,
    )}
  </span>`;
}

/** @param {{measure: import("./series.js").Measure, percentile: string, plot: Omit<import("./plot.js").Props, "label">}} props */
function Chart({ measure, percentile, plot }) {
  const { times, lines, styles, cursor } = plot;
  const unit = measure.series.includes("%") ? `${percentile}, ${measure.unit}` : measure.unit;
  const values = lines.flat().filter((value) => value !== null);
  const extent = values.length ? `${amount(Math.min(...values))} to ${amount(Math.max(...values))}` : measure.empty;
  const label = `${measure.title} (${unit}): ${extent}. The arrow keys select a time.`;
  return html`<figure class="chart" aria-label=${measure.title}>
    <figcaption><b>${measure.title}</b> <span class="dim">${unit}</span> <time class="end dim">${cursor === null ? "latest" : clock(cursor)}</time></figcaption>
    <${Plot} ...${plot} whole=${measure.whole} label=${label} />
    ${!values.length && html`<span class="chart-empty dim">${measure.empty}</span>`}
    <ul class="chart-legend">
      ${styles.map(
        (style, i) => html`<li key=${style.id} title=${nameOf(style.id)}>
          <svg viewBox="0 0 22 4" aria-hidden="true" data-series=${style.color}><path d="M0 2h22" stroke-dasharray=${style.dash.join(" ") || "none"} /></svg>
          <span class="dim">${style.id ? html`<span class="only-readers">server </span>${style.id}:` : "server:"}</span>
          <b>${amount(cursor === null ? latest(lines[i]) : lines[i][times.indexOf(cursor)])}</b>
        </li>`,
      )}
    </ul>
  </figure>`;
}

/** @param {{events: ChartEvent[], cursor: number | null, nearMs: number, onCursor: (ms: number | null) => void}} props */
function Events({ events, cursor, nearMs, onCursor }) {
  const [all, setAll] = useState(false);
  const newest = events.toReversed();
  return html`<section class="chart-events" aria-label="Events">
    <header class="row"><h3>Events</h3><span class="end dim">In a chart, + marks several events</span></header>
    ${!events.length && html`<p class="dim">No events in this range.</p>`}
    <ol>
      ${(all ? newest : newest.slice(0, firstEvents)).map(
        (event) => html`<li class=${cursor !== null && Math.abs(event.at_ms - cursor) <= nearMs ? "near" : undefined}>
          <button class="link" title="Show the values at this time" onClick=${() => onCursor(event.at_ms)} onBlur=${() => onCursor(null)}>${clock(event.at_ms)}</button>
          <b>${wordOf(event)}</b>
          <span>${sentence(event.text)}</span>
        </li>`,
      )}
    </ol>
    ${events.length > firstEvents && html`<button class="link" onClick=${() => setAll(!all)}>${all ? "Show fewer events" : `Show all ${events.length} events`}</button>`}
  </section>`;
}
