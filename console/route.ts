/**
 * Maps the URL hash to a page: `#/`, `#/scenario/<namespace>/<name>` and `#/execution/<namespace>/<name>`. `#/new` and
 * `#/change/…` open the wizard, and may end with a step. `#/failover/…` is the scenario page with the failover dialog
 * open, and `#/region/<name>` is the page of a region. Pure.
 */
import type { NamespacedName } from '../src/domain/records/scenario/replicator-subjects.ts';

type Page = 'scenario' | 'failover' | 'execution';
export type Route =
  | { readonly page: 'overview' }
  | { readonly page: 'new'; readonly step: number }
  | ({ readonly page: 'change'; readonly step: number } & NamespacedName)
  | { readonly page: 'region'; readonly name: string }
  | ({ readonly page: Page } & NamespacedName);

export function routeOf(hash: string): Route {
  const [page, namespace, name, step] = hash.replace(/^#\/?/, '').split('/').map(decoded);
  if (page === 'new') return { page, step: stepOf(namespace) };
  if (page === 'change' && namespace && name) return { page, namespace, name, step: stepOf(step) };
  if (page === 'region' && namespace) return { page, name: namespace };
  return isPage(page) && namespace && name ? { page, namespace, name } : { page: 'overview' };
}

const isPage = (text: string | undefined): text is Page =>
  text === 'scenario' || text === 'failover' || text === 'execution';

/** An address counts the steps from 1, and a route from 0. */
const stepOf = (text = ''): number => (/^[1-9]$/.test(text) ? Number(text) - 1 : 0);

/** A malformed escape sequence is kept as it is, so that it matches no object instead of throwing. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

export const regionHref = (name: string): string => `#/region/${encodeURIComponent(name)}`;
const href =
  (page: Page | 'change') =>
  ({ namespace, name }: NamespacedName): string =>
    `#/${page}/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}`;
export const scenarioHref = href('scenario');
export const failoverHref = href('failover');
export const changeHref = href('change');
export const executionHref = href('execution');
