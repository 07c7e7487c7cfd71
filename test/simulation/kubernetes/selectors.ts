/** Label and field selectors, as objects and as the text of a query. */
import { NotModelled } from '../kernel/scheduler.ts';
import {
  type LabelSelector,
  type Labels,
  type Node,
  type NodeSelector,
  Refusal,
  type Requirement,
} from './objects.ts';

export function meets({ operator, values = [] }: Requirement, value: string | undefined): boolean {
  switch (operator) {
    case 'In':
      return value !== undefined && values.includes(value);
    case 'NotIn':
      return value === undefined || !values.includes(value);
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
    default:
      throw new NotModelled(`the selector operator ${operator}`);
  }
}

/** An absent or empty selector selects everything. */
export function selects(selector: LabelSelector | undefined, labels: Labels | undefined): boolean {
  for (const key in selector?.matchLabels) if (labels?.[key] !== selector.matchLabels[key]) return false;
  return selector?.matchExpressions?.every((term) => meets(term, labels?.[term.key])) ?? true;
}

const TERM = /^(!?)([^\s!=()]+)(?:\s*(!=|==?)\s*(\S*)|\s+(in|notin)\s*\(([^)]*)\))?$/;

export function parseSelector(text: string | null): Requirement[] {
  return (text?.match(/(?:[^,(]|\([^)]*\))+/g) ?? []).map((term) => {
    const [, not, key, comparison, value = '', membership, list = ''] = TERM.exec(term.trim()) ?? [];
    if (key === undefined) throw new Refusal(400, 'BadRequest', `unable to parse requirement: ${term}`);
    if (comparison !== undefined)
      return { key, operator: comparison === '!=' ? 'NotIn' : 'In', values: [value] };
    if (membership === undefined) return { key, operator: not ? 'DoesNotExist' : 'Exists' };
    return {
      key,
      operator: membership === 'in' ? 'In' : 'NotIn',
      values: list.split(',').map((one) => one.trim()),
    };
  });
}

const LABEL_VALUE = /^(([a-z0-9][\w.-]{0,61})?[a-z0-9])?$/i;

export function parseLabelSelector(text: string | null): LabelSelector {
  const matchExpressions = parseSelector(text);
  const invalid = matchExpressions.flatMap(({ values = [] }) => values).find((one) => !LABEL_VALUE.test(one));
  if (invalid !== undefined)
    throw new Refusal(400, 'BadRequest', `unable to parse requirement: Invalid value: "${invalid}"`);
  return { matchExpressions };
}

export const isSelected = ({ metadata }: Node, selector: NodeSelector | undefined): boolean =>
  selector?.nodeSelectorTerms.some(
    (term) =>
      selects(term, metadata.labels) &&
      (term.matchFields ?? []).every((field) => meets(field, metadata.name)),
  ) ?? true;
