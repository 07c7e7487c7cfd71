/**
 * Renders a graph as Graphviz DOT, Mermaid or complete JSON. Arrows point from a dependant to its dependency.
 * Object names appear only in quoted labels, and node IDs are generated.
 */

import { counted } from '../../base/first-few.ts';
import { byWave, type GraphRecord } from './record.ts';
import { keyShortener } from './text.ts';
import { keysOf } from './tree.ts';

function diagramOf(record: GraphRecord) {
  const short = keyShortener(keysOf(record));
  const ids = new Map(record.units.map(({ id }, index) => [id, `u${index + 1}`]));
  const sizes = new Map(record.units.map(({ id, objects }) => [id, objects.length]));
  const steps = new Set(record.longestPath.slice(1).map((to, index) => `${to} ${record.longestPath[index]}`));
  const nodes = byWave(record).flatMap((units, wave) =>
    units.map((unit) => ({ id: ids.get(unit) ?? unit, lines: labelOf(short(unit), sizes.get(unit)), wave })),
  );
  const links = record.edges.flatMap(({ from, to, because }) => {
    const [a, b] = [ids.get(from), ids.get(to)];
    if (a === undefined || b === undefined) return [];
    const label = [...new Set(because.map(({ rule }) => rule))].join(', ');
    const evidence = because.map((reason) => `${short(reason.from)} ${reason.field} (${reason.rule})`);
    return [{ from: a, to: b, label, evidence, isOnLongestPath: steps.has(`${from} ${to}`) }];
  });
  return { nodes, links };
}

const labelOf = (name: string, objects = 1): readonly string[] =>
  objects > 1 ? [name, counted(objects, 'object')] : [name];

/**
 * Renders input for `dot -Tsvg`. Waves are ranks, an arrow's tooltip shows its evidence, and the longest path is
 * bold.
 */
export function renderDot(record: GraphRecord): string {
  const { nodes, links } = diagramOf(record);
  const { namespace, name } = record.scenario;
  const ranks = Map.groupBy(nodes, ({ wave }) => wave);
  const lines = [
    `digraph ${dotText([`${namespace}/${name}`])} {`,
    '  rankdir=RL;',
    '  node [shape=box, style=rounded, fontname="sans-serif"];',
    '  edge [fontname="sans-serif", fontsize=10];',
    ...nodes.map(({ id, lines: label }) => `  ${id} [label=${dotText(label)}];`),
    ...[...ranks.values()].map((rank) => `  { rank=same; ${rank.map(({ id }) => `${id};`).join(' ')} }`),
    ...links.map(({ from, to, label, evidence, isOnLongestPath }) => {
      const bold = isOnLongestPath ? ', style=bold' : '';
      return `  ${from} -> ${to} [label=${dotText([label])}, tooltip=${dotText(evidence)}${bold}];`;
    }),
    '}',
  ];
  return `${lines.join('\n')}\n`;
}

/** Quotes a DOT string, and joins the lines of a label with DOT's newline escape. */
function dotText(lines: readonly string[]): string {
  const escaped = lines.map((line) => line.replaceAll('\\', '\\\\').replaceAll('"', '\\"'));
  return `"${escaped.join('\\n')}"`;
}

/** Renders a diagram for Markdown pages. It cannot show the evidence, which is available in the JSON. */
export function renderMermaid(record: GraphRecord): string {
  const { nodes, links } = diagramOf(record);
  const bold = links.flatMap(({ isOnLongestPath }, index) => (isOnLongestPath ? [index] : []));
  const lines = [
    'flowchart RL',
    ...nodes.map(({ id, lines: label }) => `  ${id}["${label.map(mermaidText).join('<br/>')}"]`),
    ...links.map(({ from, to, label }) => {
      const text = label === '' ? '' : `|"${mermaidText(label)}"|`;
      return `  ${from} -->${text} ${to}`;
    }),
    ...(bold.length === 0 ? [] : [`  linkStyle ${bold.join(',')} stroke-width:3px`]),
  ];
  return `${lines.join('\n')}\n`;
}

/** Escapes special characters as Mermaid entities, which are numeric and have no ampersand. */
function mermaidText(text: string): string {
  return text.replace(/[#&"<>`\\]/g, (character) => `#${character.codePointAt(0) ?? 0};`);
}

/** Renders the whole record, including the evidence for every edge and the wave of every unit. */
export function renderJson(record: GraphRecord): string {
  return `${JSON.stringify({ ...record, waves: byWave(record) }, undefined, 2)}\n`;
}
