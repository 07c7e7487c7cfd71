import { describe, expect, it } from 'vitest';
import { API, DB, graph, service, WEB } from '../../../../test/support/graph/shop-objects.ts';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { buildGraph } from './order.ts';

describe('likely edges', () => {
  const calling = (kind: string, where: string, host: string) =>
    aWorkload(kind, where, { containers: [{ env: [{ name: 'NEXT_HOST', value: host }] }] });

  it('make a workload wait for the workloads behind a Service that it calls', () => {
    const { edges } = graph([
      calling('Deployment', 'shop/web', 'db'),
      service('db'),
      aWorkload('StatefulSet', 'shop/db'),
    ]);

    expect(edges.map(({ from, to }) => [from, to])).toEqual([[WEB, DB]]);
    expect(edges[0]?.because).toContainEqual({
      from: WEB,
      to: 'Service/shop/db',
      rule: 'service-name-in-environment',
      field: 'spec.template.spec.containers[0].env[0].value',
      certainty: 'likely',
      matched: 'db',
    });
  });

  it('are dropped when two workloads call each other: both start, with one warning each', () => {
    const result = buildGraph(
      [
        calling('Deployment', 'shop/web', 'api'),
        calling('Deployment', 'shop/api', 'web'),
        service('web'),
        service('api'),
      ],
      [],
      true,
      [],
    );

    expect(result).toMatchObject({ kind: 'graph', graph: { edges: [] } });
    expect(result.kind === 'graph' && result.warnings).toEqual([
      `${API} likely needs ${WEB} (service-name-in-environment: spec.template.spec.containers[0].env[0].value "web"), but this dependency is ignored because it would create a cycle: ${API} -> ${WEB} -> ${API}`,
      `${WEB} likely needs ${API} (service-name-in-environment: spec.template.spec.containers[0].env[0].value "api"), but this dependency is ignored because it would create a cycle: ${WEB} -> ${API} -> ${WEB}`,
    ]);
  });

  it("are dropped when the StatefulSet behind a primary's Service calls its client", () => {
    const master = anObject('Service', 'shop/master', { spec: { selector: { app: 'db', role: 'master' } } });
    const objects = [calling('Deployment', 'shop/web', 'master'), master, service('web')];
    const order = (host: string) =>
      graph([...objects, calling('StatefulSet', 'shop/db', host)]).edges.map(({ from, to }) => [from, to]);

    expect(order('master')).toContainEqual([WEB, DB]);
    expect(order('web')).toEqual([]);
  });

  it('yield to explicit edges', () => {
    const explicit = [{ before: 'Deployment/shop/web', after: 'StatefulSet/shop/db' }];
    const objects = [
      calling('Deployment', 'shop/web', 'db'),
      service('db'),
      aWorkload('StatefulSet', 'shop/db'),
    ];

    const result = buildGraph(objects, explicit, true, []);

    expect(result.kind === 'graph' && result.graph.edges.map(({ from, to }) => [from, to])).toEqual([
      [DB, WEB],
    ]);
    expect(result.kind === 'graph' && result.warnings).toHaveLength(1);
  });

  it('on a cycle of a thousand are all dropped, and fifty are reported', () => {
    const objects = Array.from({ length: 1000 }, (_, index) => [
      calling('Deployment', `shop/w${index}`, `w${(index + 1) % 1000}`),
      service(`w${index}`),
    ]).flat();

    const result = buildGraph(objects, [], true, []);

    expect(result.kind === 'graph' && result.graph.edges).toEqual([]);
    expect(result.kind === 'graph' && result.warnings).toHaveLength(51);
  });
});
