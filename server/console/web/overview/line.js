// A sparkline.

import { html } from "../vendor/preact.js";

/** @param {{values: number[], label: string}} props values are ordered oldest first */
export function Line({ values, label }) {
  const max = Math.max(...values, 1);
  const width = 100;
  const step = width / Math.max(values.length - 1, 1);
  const points = values.map((value, i) => `${(i * step).toFixed(2)},${(30 - (value / max) * 28).toFixed(2)}`).join(" ");
  return html`<svg class="line" viewBox="0 0 ${width} 32" preserveAspectRatio="none" role="img" aria-label=${label}>
    <title>${label}</title>
    <polyline points=${values.length > 1 ? points : `0,30 ${width},30`} />
  </svg>`;
}
