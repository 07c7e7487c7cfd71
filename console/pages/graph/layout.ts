/** Lays out a sketch in layers, with the first units on the left. Pure, and slow for hundreds of groups. */
import { type EdgeLabel, Graph, type GraphLabel, layout, type NodeLabel } from '@dagrejs/dagre';
import { type Area, BOX, type Drawing, link, type Placed } from './drawing.ts';
import type { Group, Sketch } from './sketch.ts';

const GAP = 8;
const TITLE = 22;

export function draw({ groups, lines }: Sketch): Drawing {
  const graph = new Graph<GraphLabel, NodeLabel, EdgeLabel>();
  graph.setGraph({ rankdir: 'LR', nodesep: 10, ranksep: 52, marginx: 4, marginy: 4 });
  for (const group of groups) graph.setNode(keyOf(group.id), sizeOf(group));
  for (const { from, to } of lines) graph.setEdge(keyOf(from), keyOf(to), {});
  layout(graph);
  const areaOf = (id: string): Area => {
    const { x = 0, y = 0, width, height } = graph.node(keyOf(id));
    return { width, height, x: x - width / 2, y: y - height / 2 };
  };
  const { width = 0, height = 0 } = graph.graph();
  return {
    width,
    height,
    boxes: groups.flatMap((group) => placed(group, areaOf(group.id))),
    frames: groups
      .filter(({ boxes }) => boxes.length > 1)
      .map(({ id, boxes }) => ({ ...areaOf(id), title: `${boxes.length} with the same dependencies` })),
    lines: lines.map(({ from, to, isOnLongestPath }) => {
      const { points = [] } = graph.edge(keyOf(from), keyOf(to));
      const past = points.slice(1, -1);
      return { path: link(areaOf(from), areaOf(to), past.length < 2 ? [] : past), isOnLongestPath };
    }),
  };
}

/** dagre stores nodes in a plain object, so the prefix avoids keys such as `constructor`. */
const keyOf = (id: string): string => `#${id}`;

/** Makes a group somewhat wider than tall, like a screen. */
const columnsOf = ({ boxes }: Group): number => Math.max(1, Math.round(Math.sqrt(boxes.length * 0.43)));

function sizeOf(group: Group): Pick<Area, 'width' | 'height'> {
  if (group.boxes.length === 1) return { ...BOX };
  const columns = columnsOf(group);
  return {
    width: columns * (BOX.width + GAP) + GAP,
    height: Math.ceil(group.boxes.length / columns) * (BOX.height + GAP) + GAP + TITLE,
  };
}

function placed(group: Group, outer: Area): readonly Placed[] {
  if (group.boxes.length === 1) return group.boxes.map((box) => ({ ...box, ...outer, outer }));
  const columns = columnsOf(group);
  return group.boxes.map((box, i) => ({
    ...box,
    ...BOX,
    x: outer.x + GAP + (i % columns) * (BOX.width + GAP),
    y: outer.y + TITLE + GAP + Math.floor(i / columns) * (BOX.height + GAP),
    outer,
  }));
}
