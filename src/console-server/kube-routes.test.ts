import { describe, expect, it } from 'vitest';
import { kubeRouteOf } from './kube-routes.ts';

const OURS = '/apis/antipode.dev/v1alpha1';
const route = (method: string, path: string, query = '', contentType?: string) =>
  kubeRouteOf({ method, path, query, accept: undefined, contentType });

describe('the allowlist', () => {
  it.each([
    ['GET', '/version'],
    ['GET', '/apis/coordination.k8s.io/v1/namespaces/ops/leases/antipode'],
    ['GET', '/apis/coordination.k8s.io/v1/namespaces/ops/leases/antipode-shard-eu'],
    ['GET', `${OURS}/regionhealths`],
    ['GET', `${OURS}/regionhealths/eu-west`],
    ['GET', `${OURS}/drscenarios`],
    ['GET', `${OURS}/namespaces/dr/recoverypoints`],
    ['GET', `${OURS}/namespaces/dr/drexecutions/shop.2026-01-01`],
    ['GET', '/api/v1/namespaces/dr/configmaps/antipode-graph-shop'],
    ['GET', '/api/v1/namespaces/dr/configmaps/antipode-report-fire-3fa85f64'],
    ['POST', `${OURS}/namespaces/dr/drscenarios`],
    ['POST', `${OURS}/namespaces/dr/drexecutions`],
    ['POST', '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews'],
    ['PATCH', `${OURS}/namespaces/dr/drscenarios/shop`],
    ['PATCH', `${OURS}/namespaces/dr/recoverypoints/one`],
    ['DELETE', `${OURS}/namespaces/dr/drscenarios/antipode-draft-x7k2p`],
  ])('allows %s %s', (method, path) => {
    const contentType =
      method === 'PATCH' ? 'application/merge-patch+json' : 'application/json; charset=utf-8';

    expect(route(method, path, '', contentType)).toMatchObject({
      kind: 'allowed',
      request: { method, path },
    });
  });

  it.each([
    ['GET', ''],
    ['GET', '/'],
    ['GET', '/apis/coordination.k8s.io/v1/namespaces/ops/leases'],
    ['GET', '/apis/coordination.k8s.io/v1/namespaces/ops/leases/kube-scheduler'],
    ['PATCH', '/apis/coordination.k8s.io/v1/namespaces/ops/leases/antipode'],
    ['GET', '/api/v1/secrets'],
    ['GET', '/api/v1/namespaces/dr/configmaps'],
    ['GET', '/api/v1/namespaces/dr/configmaps/antipode-graph-'],
    ['GET', '/api/v1/namespaces/dr/configmaps/settings'],
    ['GET', '/api/v1/namespaces/dr/configmaps/antipode-report-'],
    ['GET', '/api/v1/namespaces/dr/configmaps/antipode-report-x/../settings'],
    ['GET', '/api/v1/namespaces/dr/secrets/antipode-report-key'],
    ['PATCH', '/api/v1/namespaces/dr/configmaps/antipode-report-x'],
    ['DELETE', '/api/v1/namespaces/dr/configmaps/antipode-report-x'],
    ['PATCH', `${OURS}/namespaces/dr/drscenarios/shop/status`],
    ['GET', `${OURS}/drscenarios/`],
    ['GET', `${OURS}/namespaces/dr/regionhealths`],
    ['GET', `${OURS}/namespaces/dr/drscenarios/shop/status`],
    ['GET', `${OURS}/namespaces/../drscenarios`],
    ['GET', `${OURS}/drscenarios/../../../../api/v1/secrets`],
    ['GET', `${OURS}/namespaces/dr/drscenarios/..`],
    ['GET', `${OURS}/namespaces/dr%2Fsecrets/drscenarios`],
    ['GET', `${OURS}/namespaces/dr/drscenarios/%2e%2e`],
    ['GET', `${OURS}//drscenarios`],
    ['GET', `/${OURS}/drscenarios`],
    ['GET', `${OURS}/drscenarios\n`],
    ['GET', '/apisXantipode.dev/v1alpha1/drscenarios'],
    ['GET', '/apis/antipodeXdev/v1alpha1/drscenarios'],
    ['HEAD', '/version'],
    ['get', '/version'],
    ['DELETE', `${OURS}/namespaces/dr/drscenarios/shop`],
    ['DELETE', `${OURS}/namespaces/dr/drscenarios/antipode-draft-`],
    ['DELETE', `${OURS}/namespaces/dr/drscenarios`],
    ['DELETE', `${OURS}/namespaces/dr/drexecutions/antipode-draft-x`],
    ['PUT', `${OURS}/namespaces/dr/drscenarios/shop`],
    ['PATCH', `${OURS}/namespaces/dr/recoverypoints/one/status`],
    ['POST', `${OURS}/namespaces/dr/recoverypoints`],
    ['POST', `${OURS}/drscenarios`],
    ['TICKLE', `${OURS}/drscenarios`],
  ])('refuses %s %s', (method, path) => {
    expect(route(method, path, '', 'application/json')).toEqual({ kind: 'unknown' });
  });

  it('forwards known parameters, and refuses an unknown one instead of dropping it', () => {
    const known = 'labelSelector=a%3Db%2Cc&limit=5&continue=x%2By';

    expect(route('GET', `${OURS}/drscenarios`, known)).toMatchObject({
      request: { path: `${OURS}/drscenarios?${known}` },
    });
    expect(
      route('POST', `${OURS}/namespaces/dr/drexecutions`, 'dryrun=All', 'application/json'),
    ).toMatchObject({ kind: 'wrong', status: 400, message: expect.stringContaining('dryrun') });
  });

  it.each([
    ['PATCH', `${OURS}/namespaces/dr/drscenarios/shop`, 'application/apply-patch+yaml'],
    ['POST', `${OURS}/namespaces/dr/drscenarios`, 'text/plain'],
    ['POST', `${OURS}/namespaces/dr/drscenarios`, undefined],
    ['DELETE', `${OURS}/namespaces/dr/drscenarios/antipode-draft-x`, 'text/plain'],
  ])('refuses a %s of %s as %s', (method, path, contentType) => {
    expect(route(method, path, '', contentType)).toMatchObject({ kind: 'wrong', status: 415 });
  });

  it('allows a DELETE without a body', () => {
    expect(route('DELETE', `${OURS}/namespaces/dr/drscenarios/antipode-draft-x`)).toMatchObject({
      kind: 'allowed',
    });
  });

  it.each([
    ['watch=1', true],
    ['watch=true&resourceVersion=5', true],
    ['watch=false', false],
    ['watch=0', false],
    ['', false],
  ])('treats "%s" as a watch: %s', (query, lasts) => {
    expect(route('GET', `${OURS}/drscenarios`, query)).toMatchObject({ lasts });
  });
});
