// Computes the positions of the actors and the paths of the arrows, in pixels.
//
// The layout depends only on the width and on which actors and edges exist, never on a measurement, so it does not move between refreshes.
// The actors form a sequence of blocks. On a wide screen the sequence runs in rows of alternating direction, so that each block is next to
// its successor. On a narrow screen it runs downward. Arrows use only the space between blocks.

/** @typedef {import("./actors.js").Actor} Actor */
/** @typedef {import("./actors.js").Edge} Edge */
/**
 * One actor, or several parallel actors that share a frame and its arrows. `span` is its width in columns.
 * @typedef {{actors: Actor[], index: number, span: number, row: number, x: number, y: number, width: number, height: number}} Block
 * @typedef {{from: Block, to: Block, label: string}} Link
 * @typedef {[number, number]} Point
 */
/**
 * `at` is the position of the label, and `side` is where the label lies relative to that position.
 * @typedef {Link & {points: Point[], at: Point, side: "above" | "left" | "right" | "along"}} Arrow
 * @typedef {{blocks: Block[], arrows: Arrow[], width: number, height: number, downward: boolean}} Layout
 */

/** These sizes match pages/pipeline.css. */
const card = { minWidth: 148, maxWidth: 210, height: 144, downwardHeight: 110, gap: 16 };
/** The space above and below the cards of a frame, and around the drawing. */
export const padding = 12;
const columnGap = 62;
const rowGap = 34;
const laneGap = 17;
const maxStack = 2;

/**
 * @param {Actor[]} actors those on the path of requests, in order
 * @param {Edge[]} edges
 * @param {number} width the available width
 * @returns {Layout}
 */
export function layOut(actors, edges, width) {
  const blocks = blocksOf(actors, edges);
  const links = linksOf(blocks, edges);
  const fit = (/** @type {number} */ space) => Math.floor((space + columnGap) / (card.minWidth + columnGap));
  const columns = blocks.length <= fit(width) ? fit(width) : fit(width - 3 * laneGap); // several rows may need lanes in the margin
  return columns < 3 ? downward(blocks, links, width) : inRows(blocks, links, width, columns);
}

/**
 * Groups the actors that receive their work from the same source. Within a step, a side branch comes before the actor that continues the
 * path.
 * @param {Actor[]} actors @param {Edge[]} edges @returns {Block[]}
 */
function blocksOf(actors, edges) {
  const forward = edges.filter((edge) => !edge.back);
  const sources = (/** @type {Actor} */ actor) => forward.flatMap((edge) => (edge.to === actor.id ? edge.from : []));
  const continues = (/** @type {Actor} */ actor) => Number(forward.some((edge) => edge.from === actor.id));
  const ordered = actors.toSorted((a, b) => a.step - b.step || continues(a) - continues(b) || (a.peer ?? 0) - (b.peer ?? 0));
  const groups = Map.groupBy(ordered, (actor) => [actor.step, actor.place, ...sources(actor)].join(" "));
  return [...groups.values()].map((group, index) => ({ actors: group, index, span: 1, row: 0, x: 0, y: 0, width: 0, height: 0 }));
}

/** Returns one link for each pair of connected blocks, shortest first. @param {Block[]} blocks @param {Edge[]} edges @returns {Link[]} */
function linksOf(blocks, edges) {
  const blockOf = new Map(blocks.flatMap((block) => block.actors.map((actor) => [actor.id, block])));
  /** @type {Link[]} */
  const links = [];
  for (const edge of edges) {
    const [from, to] = [blockOf.get(edge.from), blockOf.get(edge.to)];
    if (from && to && from !== to && !links.some((link) => link.from === from && link.to === to))
      links.push({ from, to, label: edge.label });
  }
  return links.sort((a, b) => distance(a) - distance(b));
}

/** @param {Link} link */
const distance = ({ from, to }) => Math.abs(to.index - from.index);

/** @param {Block} block @param {number} cardHeight */
function heightOf({ actors, span }, cardHeight) {
  const stack = Math.ceil(actors.length / span);
  return stack * (cardHeight + card.gap) - card.gap + (actors.length > 1 ? 2 * padding : 0);
}

/** Parallel tracks for lines. Two lines share a track only if they do not overlap. */
class Lanes {
  /** @type {Point[][]} */
  taken = [];

  /** Returns the first lane that is free between two positions. @param {number} a @param {number} b */
  take(a, b) {
    const [low, high] = [Math.min(a, b), Math.max(a, b)];
    let lane = 0;
    while (this.taken[lane]?.some(([start, end]) => start <= high && low <= end)) lane++;
    this.taken[lane] = [...(this.taken[lane] ?? []), [low, high]];
    return lane;
  }

  get size() {
    return this.taken.length * laneGap;
  }
}

/** Returns a function that counts its earlier calls with the same key. */
function counter() {
  /** @type {Map<string, number>} */
  const counts = new Map();
  return (/** @type {string} */ key) => {
    const n = counts.get(key) ?? 0;
    counts.set(key, n + 1);
    return n;
  };
}

/**
 * Places the blocks in one column. Arrows that skip blocks run on the right if they lead forward, and on the left if they lead back.
 * @param {Block[]} blocks @param {Link[]} links @param {number} available @returns {Layout}
 */
function downward(blocks, links, available) {
  const width = Math.min(available, 460);
  const [left, right] = [new Lanes(), new Lanes()];
  const lanes = links.map((link) =>
    distance(link) > 1 ? (link.to.index > link.from.index ? right : left).take(link.from.index, link.to.index) : 0,
  );
  const [start, end] = [left.size + 8, width - right.size - 8];
  let y = padding;
  for (const block of blocks) {
    Object.assign(block, { x: start, y, width: end - start, height: heightOf(block, card.downwardHeight) });
    y += block.height + rowGap;
  }
  const ports = counter();
  const arrows = links.map((link, i) => {
    const { from, to } = link;
    const forward = to.index > from.index;
    if (distance(link) === 1) {
      const x = (start + end) / 2 + (forward ? 0 : -24);
      const [y1, y2] = forward ? [from.y + from.height, to.y] : [from.y, to.y + to.height];
      return arrow(link, [x, x], [y1, y2], [x, (y1 + y2) / 2], forward ? "right" : "left");
    }
    const edge = forward ? end : start;
    const x = edge + (forward ? 1 : -1) * (lanes[i] + 1) * laneGap;
    // Shorter arrows attach closer to their other end, so that nested arrows do not cross.
    const port = (/** @type {Block} */ block, /** @type {Block} */ other) => {
      const sign = Math.sign(other.index - block.index);
      return block.y + block.height / 2 + sign * (36 - 14 * ports(`${block.index} ${forward} ${sign}`));
    };
    const [y1, y2] = [port(from, to), port(to, from)];
    return arrow(link, [edge, x, x, edge], [y1, y1, y2, y2], [x, y1 + Math.sign(y2 - y1) * 56], "along");
  });
  return { blocks, arrows, width, height: y - rowGap + padding, downward: true };
}

/** @param {Link} link @param {number[]} xs @param {number[]} ys @param {Point} at @param {Arrow["side"]} side @returns {Arrow} */
const arrow = (link, xs, ys, at, side) => ({ ...link, points: xs.map((x, i) => [x, ys[i]]), at, side });

/** Returns the row and the first column of each block, before every second row is mirrored. @param {Block[]} blocks @param {number} columns */
function wrap(blocks, columns) {
  let [row, column] = [0, 0];
  return blocks.map(({ span }) => {
    if (column + span > columns) [row, column] = [row + 1, 0];
    column += span;
    return { row, column: column - span };
  });
}

/** Places the blocks in rows. @param {Block[]} blocks @param {Link[]} links @param {number} available @param {number} maxColumns @returns {Layout} */
function inRows(blocks, links, available, maxColumns) {
  for (const block of blocks) block.span = Math.min(Math.ceil(block.actors.length / maxStack), maxColumns);
  const rowsFor = (/** @type {number} */ columns) => (wrap(blocks, columns).at(-1)?.row ?? 0) + 1;
  const rows = rowsFor(maxColumns);
  let columns = Math.max(...blocks.map((block) => block.span));
  while (rowsFor(columns) > rows) columns++;
  const cells = wrap(blocks, columns);
  for (const block of blocks) block.row = cells[block.index].row;

  // An arrow that skips a row runs along the left margin.
  const margin = new Lanes();
  const marginLanes = links.map(({ from, to }) => (Math.abs(to.row - from.row) > 1 ? margin.take(from.row, to.row) : -1));
  const pitch = Math.min(Math.floor((available - margin.size + columnGap) / columns), card.maxWidth + columnGap);
  for (const block of blocks) {
    const { column } = cells[block.index];
    block.x = margin.size + pitch * (block.row % 2 ? columns - column - block.span : column);
    block.width = pitch * block.span - columnGap;
    block.height = heightOf(block, card.height);
  }

  // Channel n is the space below row n. Its height depends on the lanes that the arrows need, so their y values are computed last.
  const channels = Array.from({ length: rows }, () => new Lanes());
  /** @type {number[]} */
  const channelTops = [];
  const routing = { channels, channelTops, ports: counter(), cardWidth: pitch - columnGap };
  const pending = links.map((link, i) =>
    route(link, marginLanes[i] < 0 ? undefined : margin.size - (marginLanes[i] + 1) * laneGap + 2, routing),
  );
  let y = padding;
  for (const [row, channel] of channels.entries()) {
    const inRow = blocks.filter((block) => block.row === row);
    for (const block of inRow) block.y = y;
    channelTops[row] = y + Math.max(...inRow.map((block) => block.height));
    y = channelTops[row] + channel.size + (row < rows - 1 ? rowGap : padding);
  }
  return {
    blocks,
    arrows: pending.map((finish) => finish()),
    width: margin.size + pitch * columns - columnGap,
    height: y,
    downward: false,
  };
}

/**
 * Reserves the ports and lanes of an arrow between blocks in rows, and returns a function that completes it once the rows are placed.
 * @param {Link} link
 * @param {number | undefined} marginX the arrow's lane in the margin, if it skips a row
 * @param {{channels: Lanes[], channelTops: number[], ports: (key: string) => number, cardWidth: number}} routing
 * @returns {() => Arrow}
 */
function route(link, marginX, { channels, channelTops, ports, cardWidth }) {
  const { from, to } = link;
  const forward = to.index > from.index;
  if (from.row === to.row && distance(link) === 1) {
    const [x1, x2] = to.x > from.x ? [from.x + from.width, to.x] : [from.x, to.x + to.width];
    return () => {
      const y = from.y + card.height / 2 + (forward ? 0 : 32);
      return arrow(link, [x1, x2], [y, y], [(x1 + x2) / 2, y], "above");
    };
  }
  // An arrow attaches to the column of a block that is closest to its other end, in the channel that faces that end.
  const end = (/** @type {Block} */ block, /** @type {Block} */ other) => {
    const goal = marginX ?? other.x + (other.x + other.width === block.x + block.width ? other.width : 0);
    const x = block.x + (goal > block.x ? block.width - cardWidth / 2 : cardWidth / 2);
    const above = other.row < block.row;
    return { x, channel: block.row - (above ? 1 : 0), y: () => block.y + (above ? 0 : block.height) };
  };
  const [a, b] = [end(from, to), end(to, from)];
  if (marginX === undefined && a.x === b.x) {
    const x = a.x + (forward ? 0 : -10);
    return () => arrow(link, [x, x], [a.y(), b.y()], [x, channelTops[a.channel] + 13], forward ? "right" : "left");
  }
  const port = (/** @type {typeof a} */ { x, channel }, /** @type {number} */ goal) => {
    const sign = Math.sign(goal - x);
    return x + sign * Math.max(cardWidth / 2 - 10 - 14 * ports(`${channel} ${x} ${sign}`), 4);
  };
  const lane = (/** @type {number} */ channel, /** @type {number} */ x1, /** @type {number} */ x2) => {
    const n = channels[channel].take(x1, x2);
    return () => channelTops[channel] + 8 + (n + 1) * laneGap;
  };
  const [x1, x2] = [port(a, marginX ?? b.x), port(b, marginX ?? a.x)];
  const first = lane(a.channel, x1, marginX ?? x2);
  const label = x1 + Math.sign((marginX ?? x2) - x1) * 40;
  if (marginX === undefined) return () => arrow(link, [x1, x1, x2, x2], [a.y(), first(), first(), b.y()], [label, first()], "above");
  const last = lane(b.channel, marginX, x2);
  return () => arrow(link, [x1, x1, marginX, marginX, x2, x2], [a.y(), first(), first(), last(), last(), b.y()], [label, first()], "above");
}
