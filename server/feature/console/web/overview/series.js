// The data of the charts: the measurements, their units, and the line style of each member.

import { count } from "../lib/format.js";

/**
 * The response of /console/api/charts, as defined in server/feature/status.
 * @typedef {{now_ms: number, start_ms: number, step_ms: number, steps: number,
 *   members: {id: number, series: Record<string, Values | undefined>}[], events: ChartEvent[]}} Hour
 * @typedef {{at_ms: number, kind: string, member: number, text: string}} ChartEvent
 * @typedef {(number | null)[]} Values
 * @typedef {{id: number, color: number, dash: number[]}} Style
 * @typedef {{title: string, unit: string, series: string, empty: string, whole?: boolean}} Measure
 */

/** The charts in display order. A % in a series name stands for the selected percentile. @type {Measure[]} */
export const measures = [
  { title: "Writes", unit: "per second", series: "writes_per_second", empty: "No samples" },
  { title: "Write latency", unit: "ms", series: "write_%_ms", empty: "No writes" },
  { title: "Fsync time", unit: "ms", series: "fsync_%_ms", empty: "No fsyncs" },
  { title: "Lag", unit: "transactions", series: "lag_zxids", empty: "Not measured", whole: true },
  { title: "Reads", unit: "per second", series: "reads_per_second", empty: "No samples" },
  { title: "Read latency", unit: "ms", series: "read_%_ms", empty: "No reads" },
  { title: "Connections", unit: "clients", series: "connections", empty: "No samples", whole: true },
  { title: "Sessions", unit: "whole ensemble", series: "sessions", empty: "No samples", whole: true },
  { title: "Errors", unit: "replies per second", series: "errors_per_second", empty: "No samples" },
  { title: "Expiries", unit: "sessions per 10 s", series: "expiries", empty: "No samples", whole: true },
  { title: "Watches", unit: "active", series: "watches", empty: "No samples", whole: true },
  { title: "CPU", unit: "% of one core", series: "cpu_percent", empty: "No samples" },
  { title: "Memory", unit: "MiB", series: "memory_mib", empty: "No samples", whole: true },
];

/** The word that marks each kind of event. The most important kind is first. @type {Record<string, string | undefined>} */
const eventWords = {
  stall: "stall",
  loss: "loss",
  election: "election",
  pause: "pause",
  membership: "members",
  start: "start",
  stop: "stop",
  backup: "backup",
};

/** @param {ChartEvent} event */
export const wordOf = (event) => eventWords[event.kind] ?? "event";

/**
 * Returns the labels for the events of a chart, at least `distance` apart. Events that are closer share the word of the most important
 * one, followed by a plus sign.
 * @param {ChartEvent[]} events oldest first
 * @param {(event: ChartEvent) => number} xOf
 * @param {number} distance
 */
export function marksOf(events, xOf, distance) {
  /** @type {{x: number, events: ChartEvent[]}[]} */
  const groups = [];
  for (const event of events) {
    const last = groups.at(-1);
    if (last && xOf(event) - last.x < distance) last.events.push(event);
    else groups.push({ x: xOf(event), events: [event] });
  }
  return groups.map(({ x, events }) => {
    const main = Object.keys(eventWords).flatMap((kind) => events.find((event) => event.kind === kind) ?? [])[0] ?? events[0];
    return { x, text: wordOf(main) + (events.length > 1 ? "+" : "") };
  });
}

const dashes = [[], [6, 3], [2, 2], [8, 2, 2, 2], [12, 4], [2, 5], [6, 2, 2, 2, 2, 2]];

/**
 * Returns the line style of each member. The style depends only on the ID, unless a member with a lower ID has taken it.
 * @param {number[]} ids in ascending order
 * @returns {Style[]}
 */
export function stylesOf(ids) {
  const size = dashes.length;
  const taken = new Set();
  return ids.map((id) => {
    const round = Math.floor(taken.size / size); // with more members than colors, the colors repeat with different dashes
    let slot = Math.max(id - 1, 0) % size;
    while (taken.has(round * size + slot)) slot = (slot + 1) % size;
    taken.add(round * size + slot);
    return { id, color: slot + 1, dash: dashes[(slot + round) % size] };
  });
}

const precise = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 3 });
const compact = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 3, notation: "compact" });

/** Formats a measurement. @param {number | null | undefined} value */
export function amount(value) {
  if (value === null || value === undefined) return "–";
  return value >= 100 ? count(Math.round(value)) : precise.format(value);
}

/** Formats a label of the value axis. @param {number} value */
export const tick = (value) => compact.format(value);

/** Returns the newest value. A member's samples arrive up to two steps late; after that it has no current value. @param {Values} values */
export const latest = (values) => values.slice(-3).findLast((value) => value !== null);
