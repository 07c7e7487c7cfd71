import { expect, it } from 'vitest';
import { region, run, scenario, secret, spec } from '../../../test/support/cli/program.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';

const { source, recovery, objectives } = spec;
const policy = (changes: object = {}) => ({
  apiVersion: API_VERSION,
  kind: 'DRPolicy',
  metadata: { namespace: 'dr', name: 'cluster' },
  spec: { source, recovery, tiers: [{ name: 'all', objectives }], ...changes },
});
const generated = scenario({
  metadata: { labels: { 'antipode.dev/policy': 'cluster', 'antipode.dev/tier': 'all' } },
});
const plan = (changes: object, secrets = [secret]) =>
  run(['plan', '-f', 'new.yaml'], {
    files: { 'new.yaml': JSON.stringify(policy(changes)) },
    objective: [policy(), generated, region('eu-west'), region('eu-north'), ...secrets],
  });

it('shows the scenarios that would be created and suspended, and writes nothing', async () => {
  const { code, stdout, stderr, objective } = await plan({ namespaces: { ignore: ['shop'] } });

  expect({ code, stderr, writes: objective.writes }).toEqual({ code: 0, stderr: '', writes: [] });
  expect(stdout).toMatchInlineSnapshot(`
    "Plan for DRPolicy dr/cluster, which exists. Nothing was changed.

    Spec: 1 change
      namespaces.ignore  + shop

    Would be suspended, and no longer protected (1): shop
      suspend  false -> true

    Would be created (1): shop-data
      objectives.rpo  (none) -> 5m
      objectives.rto  (none) -> 10m

    Usage per month, estimated for 11,000 captures
      PUT and LIST requests  97,000, or 53,000 if nothing changes
      GET requests           280,000, or 87,000 if nothing changes
    "
  `);
});

it('still shows changes to existing scenarios if the source cannot be read', async () => {
  const { stdout, stderr } = await plan(
    { tiers: [{ name: 'all', objectives: { ...objectives, rpo: '1m' } }] },
    [],
  );

  expect(stdout).toMatch(/Would change \(1\): shop\n +objectives.rpo +5m -> 1m/);
  expect(stderr).toContain('eu-west-kubeconfig');
});

it('fails for a template that the operator would reject', async () => {
  const { code, stderr } = await plan({ template: { failover: { retiredRegions: ['eu-north'] } } });

  expect(code).toBe(1);
  expect(stderr).toContain('failover.retiredRegions');
});
