/** The import rules of ARCHITECTURE.md, which the lint rule `antipode/layers` enforces outside tests. */

const inOrder = (...tiers) => tiers.flatMap((tier) => tier.split(' '));

/** Within each of these folders, an entry imports only the entries before it. `*` stands for all others. */
export const LAYERS = {
  src: inOrder('api domain system reporting mover-pod replication recovery controllers outside', 'operator console-server cli'),
  'src/domain': inOrder('base objects graph records data executions views'),
  'src/domain/objects': inOrder('* point-format'),
  'src/domain/graph': inOrder('dns kubevirt gitops *'),
  'src/domain/records': inOrder('journal scenario access'),
  'src/domain/data': inOrder(
    'transforms readiness-baseline standby volumes points mover',
    'databases workloads startup replicators cloudnative-pg operators platform',
  ),
  'src/domain/executions': inOrder('liveness health fencing ownership protection deletion * dr-test feasibility failover-queue'),
  'src/domain/views': inOrder('overview region policy notify'),
  'src/system': inOrder('runtime version.ts clock.ts force-exit.ts memory server signing kube store dns probes', 'request-outcome.ts write-guard.ts'),
  'src/replication': inOrder(
    'scenario.ts apply-outcome.ts kept-points.ts volume-requests.ts engine.ts',
    'objects source hooks databases points services.ts volumes',
    'restore capture native.ts velero engines.ts',
    'replicators inspect',
  ),
};

/** Code outside each of these folders imports only the listed files of it. */
export const ENTRY_FILES = { 'src/replication/volumes/mover': ['access.ts', 'service.ts', 'cleanup.ts'] };
