// Draws the actors on the path of requests as cards, with arrows between them.

import { visible } from "../lib/format.js";
import { html, useLayoutEffect, useRef, useState } from "../vendor/preact.js";
import { Card } from "./card.js";
import { layOut, padding } from "./layout.js";

/** @typedef {import("./layout.js").Point} Point */
/** @typedef {import("./card.js").Marks} Marks */

/** @param {{actors: import("./actors.js").Actor[], edges: import("./actors.js").Edge[], marks: Marks}} props */
export function Graph({ actors, edges, marks }) {
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const element = /** @type {HTMLElement} */ (box.current);
    const observer = new ResizeObserver(() => setWidth(element.clientWidth));
    observer.observe(element);
    setWidth(element.clientWidth);
    return () => observer.disconnect();
  }, []);
  return html`<div class="flow" ref=${box}>${width > 0 && html`<${Drawing} layout=${layOut(actors, edges, width)} marks=${marks} />`}</div>`;
}

/** @param {{layout: import("./layout.js").Layout, marks: Marks}} props */
function Drawing({ layout, marks }) {
  const { blocks, arrows, width, height, downward } = layout;
  const isSelected = (/** @type {import("./layout.js").Block} */ block) => block.actors.some((actor) => actor.id === marks.selected);
  return html`<div class=${downward ? "flow-drawing flat" : "flow-drawing"} style=${{ width: `${width}px`, height: `${height}px` }}>
    <svg width=${width} height=${height} aria-hidden="true">
      ${arrows.map((arrow) => html`<${Arrow} arrow=${arrow} selected=${isSelected(arrow.from) || isSelected(arrow.to)} />`)}
    </svg>
    <ol aria-label="Actors in the order of a write">${blocks.map((block) => html`<${Block} key=${block.actors[0].id} block=${block} marks=${marks} />`)}</ol>
  </div>`;
}

/** @param {{block: import("./layout.js").Block, marks: Marks}} props */
function Block({ block, marks }) {
  const parallel = block.actors.length > 1;
  const style = {
    left: `${block.x}px`,
    top: `${block.y}px`,
    width: `${block.width}px`,
    height: `${block.height}px`,
    padding: parallel ? `${padding}px 5px` : undefined,
    gridTemplateColumns: `repeat(${block.span}, minmax(0, 1fr))`,
  };
  return html`<li class=${parallel ? "parallel" : undefined} style=${style}>
    ${block.actors.map((actor) => html`<${Card} key=${actor.id} actor=${actor} step=${block.index + 1} marks=${marks} />`)}
  </li>`;
}

const labelPlacement = {
  above: { y: -7, "text-anchor": "middle" },
  left: { x: -6, y: 4, "text-anchor": "end" },
  right: { x: 6, y: 4 },
  along: { y: 3.5, "text-anchor": "middle", transform: "rotate(90)" },
};

/** @param {{arrow: import("./layout.js").Arrow, selected: boolean}} props */
function Arrow({ arrow, selected }) {
  const { points, at, side, label } = arrow;
  const [[x1, y1], [x2, y2]] = points.slice(-2);
  const degrees = (Math.atan2(y2 - y1, x2 - x1) * 180) / Math.PI;
  return html`<g class=${selected ? "arrow selected" : "arrow"}>
    <path d=${rounded(points)} />
    <polygon points="0,0 -8,-4 -8,4" transform="translate(${x2} ${y2}) rotate(${degrees})" />
    <g transform="translate(${at[0]} ${at[1]})"><text ...${labelPlacement[side]}>${visible(label)}</text></g>
  </g>`;
}

/** Returns an SVG path with rounded corners that ends under the head of the arrow. @param {Point[]} points */
function rounded(points) {
  const toward = (/** @type {Point} */ [x, y], /** @type {Point} */ [x2, y2]) =>
    `${x + 6 * Math.sign(x2 - x)},${y + 6 * Math.sign(y2 - y)}`;
  const rest = points.slice(1).map((point, i) => {
    const next = points[i + 2];
    return `L${toward(point, points[i])}${next ? `Q${point} ${toward(point, next)}` : ""}`;
  });
  return `M${points[0]}${rest.join("")}`;
}
