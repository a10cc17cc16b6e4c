// One chart, drawn by uPlot. The cursor belongs to the caller, so that all charts share it and a refresh does not reset it.

import { time } from "../lib/format.js";
import { html, useEffect, useRef } from "../vendor/preact.js";
import uPlot from "../vendor/uplot.js";
import { marksOf, tick } from "./series.js";

/**
 * `times` are in milliseconds, and `lines` has one list of values for each style. `cursor` is one of the times, or null.
 * @typedef {{times: number[], lines: import("./series.js").Values[], styles: import("./series.js").Style[], from: number, to: number,
 *   events: import("./series.js").ChartEvent[], whole?: boolean, label: string, cursor: number | null,
 *   onCursor: (ms: number | null) => void}} Props
 */

const height = 140;
const font = "11px system-ui, sans-serif";
const minuteMs = 60000;
const wholeSteps = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].flatMap((power) => [1, 2, 5].map((n) => n * 10 ** power));

/** @param {Props} props */
export function Plot(props) {
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  const plot = useRef(/** @type {uPlot | null} */ (null));
  const current = useRef(props);
  current.current = props;
  const { times, lines, styles, from, to, cursor, onCursor } = props;
  useEffect(() => {
    const target = /** @type {HTMLElement} */ (box.current);
    const u = new uPlot(options(target, current), [times, ...lines], target);
    plot.current = u;
    const resized = new ResizeObserver(() => u.setSize({ width: target.clientWidth, height }));
    resized.observe(target);
    const scheme = matchMedia("(prefers-color-scheme: dark)");
    const repaint = () => u.redraw(false);
    scheme.addEventListener("change", repaint);
    return () => {
      scheme.removeEventListener("change", repaint);
      resized.disconnect();
      u.destroy();
    };
  }, [JSON.stringify(styles)]);
  useEffect(() => plot.current?.setData([times, ...lines]), [lines, from, to, cursor]);

  const point = (/** @type {PointerEvent} */ event) => {
    const u = plot.current;
    if (u) onCursor(Math.min(Math.max(u.posToVal(event.clientX - u.over.getBoundingClientRect().left, "x"), from), to));
  };
  const leave = (/** @type {PointerEvent} */ event) => {
    if (event.pointerType === "mouse") onCursor(null); // after a touch, the values stay visible
  };
  const key = (/** @type {KeyboardEvent} */ event) => {
    const last = times[times.length - 1];
    const step = (times[1] - times[0] || 0) * (event.shiftKey ? 6 : 1);
    const at = cursor ?? last;
    const next = { ArrowLeft: at - step, ArrowRight: at + step, Home: times[0], End: last, Escape: null }[event.key];
    if (next === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    onCursor(next === null ? null : Math.min(Math.max(next, times[0]), last));
  };
  return html`<div class="plot" ref=${box} tabindex="0" role="img" aria-label=${props.label}
    onPointerDown=${point} onPointerMove=${point} onPointerLeave=${leave} onKeyDown=${key} onBlur=${() => onCursor(null)} />`;
}

/** Resolves a color variable for the current color scheme, which a canvas cannot do. @param {HTMLElement} target @param {string} name */
function colorOf(target, name) {
  target.style.color = `var(--${name})`;
  return getComputedStyle(target).color;
}

/** @param {HTMLElement} target @param {{current: Props}} props */
function options(target, props) {
  const color = (/** @type {string} */ name) => () => colorOf(target, name);
  const axis = { font, stroke: color("dim"), ticks: { show: false }, gap: 4, grid: { stroke: color("line"), width: 1 } };
  const labels = (/** @type {(value: number) => string} */ format) => (/** @type {uPlot} */ _, /** @type {number[]} */ all) =>
    all.map(format);
  const top = (/** @type {number | null} */ max) => Math.max((max || 1) * 1.1, props.current.whole ? 2 : 0);
  return {
    width: target.clientWidth,
    height,
    ms: 1,
    padding: [16, 14, 0, 0],
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: { range: () => [props.current.from, props.current.to] },
      y: { range: (/** @type {uPlot} */ _, /** @type {number} */ _min, /** @type {number | null} */ max) => [0, top(max)] },
    },
    axes: [
      {
        ...axis,
        size: 20,
        space: 44,
        grid: { show: false },
        incrs: [1, 2, 5, 10, 15, 30].map((n) => n * minuteMs),
        values: labels((ms) => time(ms).slice(11, 16)),
      },
      { ...axis, size: 46, space: 24, values: labels(tick), ...(props.current.whole && { incrs: wholeSteps }) },
    ],
    series: [
      {},
      ...props.current.styles.map((style) => ({
        stroke: color(`series-${style.color}`),
        width: 1.5,
        dash: style.dash.map((length) => length * devicePixelRatio),
        points: { show: false, size: 4, fill: color(`series-${style.color}`), filter: isolated },
      })),
    ],
    hooks: {
      drawAxes: [(/** @type {uPlot} */ u) => drawEvents(u, target, props.current)],
      draw: [(/** @type {uPlot} */ u) => drawCursor(u, target, props.current)],
    },
  };
}

/** Returns the positions of the values between two gaps, which a line does not show. @param {uPlot} u @param {number} series */
function isolated(u, series) {
  const values = u.data[series];
  const found = values.flatMap((value, i) => (value !== null && (values[i - 1] ?? values[i + 1] ?? null) === null ? i : []));
  return found.length ? found : null;
}

/** Draws a line for each event. Events that are close together share one label. @param {uPlot} u @param {HTMLElement} target @param {Props} props */
function drawEvents(u, target, { events }) {
  const { ctx, bbox } = u;
  const scale = uPlot.pxRatio;
  const labelWidth = 52 * scale;
  const xOf = (/** @type {import("./series.js").ChartEvent} */ event) => Math.round(u.valToPos(event.at_ms, "x", true));
  ctx.save();
  ctx.fillStyle = colorOf(target, "dim");
  ctx.globalAlpha = 0.35;
  for (const x of new Set(events.map(xOf))) ctx.fillRect(x, bbox.top - 3 * scale, scale, bbox.height + 3 * scale);
  ctx.globalAlpha = 1;
  ctx.font = `600 ${10 * scale}px system-ui, sans-serif`;
  ctx.textAlign = "left";
  ctx.textBaseline = "bottom";
  for (const { x, text } of marksOf(events, xOf, 2 * labelWidth)) {
    // A label near the right edge moves to the left, by at most its width.
    ctx.fillText(text, Math.min(x, bbox.left + bbox.width - ctx.measureText(text).width), bbox.top - 3 * scale);
  }
  ctx.restore();
}

/** @param {uPlot} u @param {HTMLElement} target @param {Props} props */
function drawCursor(u, target, { cursor, styles }) {
  const index = cursor === null ? -1 : u.data[0].indexOf(cursor);
  if (cursor === null || index < 0) return;
  const { ctx, bbox } = u;
  const x = Math.round(u.valToPos(cursor, "x", true));
  ctx.save();
  ctx.fillStyle = colorOf(target, "text");
  ctx.fillRect(x, bbox.top, uPlot.pxRatio, bbox.height);
  styles.forEach((style, i) => {
    const value = u.data[i + 1]?.[index] ?? null;
    if (value === null) return;
    ctx.fillStyle = colorOf(target, `series-${style.color}`);
    ctx.beginPath();
    ctx.arc(x, u.valToPos(value, "y", true), 3 * uPlot.pxRatio, 0, 2 * Math.PI);
    ctx.fill();
  });
  ctx.restore();
}
