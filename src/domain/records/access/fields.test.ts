/**
 * Classifies every field that a team can write. A new field fails this test until you have decided which access rule
 * governs it, and have checked that the rule is enforced. Call it harmless only if no value can reach another team.
 */
import { expect, test } from 'vitest';
import { z } from 'zod';
import { fieldsAt } from '../../../api/fields.ts';
import type { AccessRule } from '../../../api/v1alpha1/access.ts';
import { drExecutionSpec } from '../../../api/v1alpha1/dr-execution.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';

type Governor = keyof AccessRule | 'access.stores' | 'access.receivers' | 'harmless';

const below = (parent: string, fields: string) => fields.split(' ').map((field) => `${parent}.${field}`);
const BUCKET = 'bucket prefix region endpoint forcePathStyle credentialsSecret caSecret';
const SIDES = ['source', 'recovery'];

const SCENARIO: Record<Governor, readonly string[]> = {
  scenariosIn: ['source.region', 'recovery.region'],
  namespaces: [
    'resources.namespaces',
    ...below('dependencies', 'infer rules.needs.object'),
    ...below('replication', 'engine velero.namespace velero.snapshotMoveData velero.dataMover'),
    ...below('replication.volumes', 'strategy claims.claim claims.strategy sharedStorage snapshotClass'),
  ],
  into: [
    ...below('replication', 'standby conflicts transforms.namespaces.from transforms.namespaces.to'),
    ...below(
      'replication.volumes',
      'recoverySnapshotClass mover.prefill mover.spare volSync.serviceType volSync.serviceAnnotations',
    ),
    ...below('verification', 'customResources copyFromNamespace withoutIsolation'),
    ...below('gitOps', 'adopt fenceStandby'),
  ],
  hooks: [
    ...below('replication.hooks', 'when namespace podSelector container command freezeGuest.unfreezeTimeout'),
    ...below('replication', 'hooks.hold.maxDuration databases.enabled'),
    ...below('replication.databases.profiles', 'name setup paths flush inMemory fingerprint ignore check'),
    ...below(
      'replication.databases.profiles',
      'unlock health drain follow beforeStart startFirst manualStep afterStart backup standalone',
    ),
    ...below(
      'replication.databases.profiles',
      'hold holdForSnapshots holdPausesWrites maxHold startPeersAfter timeout checkTimeout',
    ),
    ...below('replication.databases.profiles.match', 'processes files images variables ports'),
    ...below('replication.databases.profiles.withoutShell', 'fingerprint fields health check'),
    ...below('verification.checks', 'beforeDNS job.fromCronJob'),
    ...below('verification.checks.http', 'service scheme method path headers.name headers.value body'),
    ...below('verification.checks.exec', 'namespace podSelector container command'),
  ],
  replicators: [
    'replication.replicators.job.template',
    ...below(
      'replication.replicators.cloudNativePG',
      'cluster addresses.source addresses.recovery serviceAnnotations history.every history.keep',
    ),
    ...below('replication.replicators.bucket', 'mode maxDeletions'),
  ],
  patches: [
    'resources.include',
    'replication.volumes.drivers.cloneStorageClass',
    ...['storageClasses', 'ingressClasses', 'images', 'nodeLabels', 'text'].flatMap((mapping) =>
      below(`replication.transforms.${mapping}`, 'from to'),
    ),
    ...below('replication.transforms', 'nodeLabels.key patch.op patch.path patch.value'),
  ],
  hostnames: ['dns.records.hostname', ...SIDES.map((side) => `dns.records.${side}.addresses`)],
  frontends: SIDES.flatMap((side) =>
    ['service', 'ingress', 'gateway'].flatMap((kind) =>
      below(`dns.records.${side}.${kind}`, 'namespace name'),
    ),
  ),
  testEgress: below('verification.allowEgress', 'service host cidr port'),
  deployers: ['gitOps.suspend'],
  'access.stores': [
    // The storage location must be on the store's bucket.
    ...below('replication', 'store.filesystem.path volumes.mover.credentialsSecret velero.storageLocation'),
    ...below(
      'replication.store.s3',
      `${BUCKET} encryption.algorithm encryption.kmsKeyId objectLock.period objectLock.mode`,
    ),
    ...below('replication.store.azure', 'account container prefix endpoint credentialsSecret'),
    ...below('replication.store.gcs', 'bucket prefix endpoint credentialsSecret'),
    ...SIDES.flatMap((side) => below(`replication.replicators.bucket.${side}`, BUCKET)),
  ],
  'access.receivers': [
    'replication.replicators.webhook.url',
    ...below('dns', 'authoritativeServers records.check.protocol records.check.port records.check.path'),
    ...below('notify', 'webhook.url webhook.connectionSecret alertmanager.url alertmanager.connectionSecret'),
  ],
  harmless: [
    // These narrow, order or judge the objects that the scenario may already read.
    'gitOps.assumeIgnoreRules',
    ...below('resources', 'includeKinds excludeKinds exclude labelSelector.matchLabels'),
    ...below('replication.volumes', 'mover.exclude.claim mover.exclude.paths drivers.serverFolders'),
    ...below('resources.labelSelector.matchExpressions', 'key operator values'),
    ...below(
      'dependencies',
      'edges.before edges.after rules.name rules.match rules.needs.match rules.optional',
    ),
    ...below('dependencies.readiness', 'name match ready failed'),
    ...below('replication', 'transforms.name transforms.match replicators.name replicators.clients'),
    ...below('verification', 'checks.name checks.http.expect.status checks.http.expect.bodyMatches'),
    // These Secrets are in the scenario's own namespace.
    'replication.replicators.webhook.secretName',
    'notify.webhook.secretName',
    // These set when and how the scenario's own work is done. They use shared capacity, which no rule limits.
    'priority',
    'suspend',
    ...below('objectives', 'rpo rto'),
    ...below('replication', 'keep schedule.maxBandwidth hooks.name hooks.timeout hooks.onFailure'),
    ...below('replication.retention', 'maxAge hourly daily weekly monthly'),
    ...below('replication.schedule.exclusionWindows', 'from to days timeZone'),
    ...below('replication.volumes', 'snapshotTimeout firstSnapshotTimeout minSnapshotInterval'),
    ...below(
      'replication.volumes.drivers',
      'name atomicSnapshots minSnapshotInterval keepSnapshot thickSnapshots clone setsOwners',
    ),
    ...below(
      'replication.volumes.mover',
      'allowLiveCopy blocks volatile fullReadOnMove checkPeriod pruneInterval',
    ),
    ...below(
      'failover',
      'mode maxDataLoss waitPeriod allowEmptyVolumes reprotect retiredRegions keepDivergence stepTimeout',
    ),
    'dns.switchedElsewhere',
    ...below('dns', 'records.ttl registry txtPrefix txtSuffix txtWildcardReplacement moment timeout'),
    ...below('verification', 'every scheduled checks.timeout'),
    ...below('dependencies', 'after ignore'),
    ...below('notify', 'name webhook.format events order'),
  ],
};

const EXECUTION: Partial<typeof SCENARIO> = {
  // The scenario is in the execution's namespace.
  scenariosIn: [
    'scenario',
    'keep',
    'keepFor',
    'keepFailedFor',
    ...below('group', 'region only except matchLabels allNamespaces atOnce'),
    ...below('partOf', 'namespace name uid testNamespaces'),
  ],
  namespaces: ['recoveryPoint'],
  into: [
    'kind',
    'objects',
    'inPlace',
    'undo',
    'copyTo',
    'path',
    ...below('inspect', 'action against pvc path'),
  ],
  harmless: [
    ...'from leaveOut acceptEmpty skipPreflight approval requestedBy reason inspect.recipient'.split(' '),
    ...below('control', 'paused cancelled approved moveNames retry skip.step skip.comment'),
  ],
};

function leavesOf(schema: unknown, path: readonly string[] = []): readonly string[] {
  const [items, properties] = [fieldsAt(schema, 'items'), fieldsAt(schema, 'properties')];
  const inner = items ?? (properties ? undefined : fieldsAt(schema, 'additionalProperties'));
  if (inner !== undefined) return leavesOf(inner, path);
  if (properties === undefined) return [path.join('.')];
  return Object.entries(properties).flatMap(([name, field]) => leavesOf(field, [...path, name]));
}

test.each([
  ['DRScenario', drScenarioSpec, SCENARIO],
  ['DRExecution', drExecutionSpec, EXECUTION],
])('every field of a %s is harmless or governed by one access rule', (_kind, spec, classes) => {
  const fields = leavesOf(z.toJSONSchema(spec, { io: 'input' }));

  expect(Object.values(classes).flat().toSorted()).toEqual(fields.toSorted());
});
