/** Antipode moves or stops an application only if a user, or a real outage under the scenario's rules, asks for it. */
import { applicationNamed } from '../world/applications.ts';
import { type Execution, isAutomatic, scenarios } from '../world/resources.ts';
import type { World } from '../world/world.ts';

/** A little less than `failure.for` of the regions. */
const OUTAGE_MILLIS = 14_000;

function checkTrigger(world: World, { metadata, spec }: Execution): void {
  const scenario = scenarios(world).find(
    (one) => one.metadata.namespace === metadata.namespace && one.metadata.name === spec?.scenario,
  );
  const mode = scenario?.spec?.failover?.mode ?? 'Manual';
  const downMillis = world.faults.periods
    .filter(({ name }) =>
      ['outage', 'partition of all routes to'].some(
        (how) => name === `${how} ${scenario?.status?.activeRegion}`,
      ),
    )
    .reduce((sum, { from, until }) => sum + Math.min(until, world.now) - from, 0);
  const problem =
    (mode === 'Manual' && 'the mode is Manual') ||
    (downMillis < OUTAGE_MILLIS && 'its region has not been down for long enough') ||
    (mode === 'AutomaticWithApproval' &&
      world.setup.failover === mode &&
      spec?.approval !== 'Required' &&
      'it needs no approval');
  world.judge(
    'acted-unasked',
    scenario !== undefined && problem && `${metadata.name} was created, but ${problem}`,
  );
}

function checkControl(world: World, before: Execution, { metadata, spec, status }: Execution): void {
  const started = status?.steps?.filter(
    ({ id, phase }) =>
      phase === 'Running' &&
      (before.status?.steps?.find((step) => step.id === id)?.phase ?? 'Pending') === 'Pending',
  );
  if (started === undefined || started.length === 0) return;
  const problem =
    (spec?.approval === 'Required' && spec.control?.approved !== true && 'an approval') ||
    (world.setup.cutover === 'OnRequest' &&
      started.some(({ kind }) => kind === 'DNS') &&
      spec?.control?.moveNames !== true &&
      'a request to switch DNS');
  world.judge('acted-unasked', problem && `${metadata.name} started ${started[0]?.id} without ${problem}`);
}

export function watchConsent(world: World): void {
  /** The scenarios for which anything was ever allowed to change production. */
  const disturbed = new Set<string | undefined>();
  world.objective.api.onChange(({ old, object }) => {
    if (object.kind !== 'DRExecution' || world.objective.isDown) return;
    const execution = object as Execution;
    if (old === undefined && isAutomatic(execution)) checkTrigger(world, execution);
    if (old !== undefined) checkControl(world, old as Execution, execution);
    const { spec, status } = execution;
    if (status?.plan !== undefined && !['Capture', 'Test', 'Inspect'].includes(spec?.kind ?? ''))
      disturbed.add(spec?.scenario?.split('-')[0]);
  });
  // Captures, tests and checks only read production.
  world.writeListeners.push((cluster, { method, path }) => {
    const [, namespace, name] =
      /\/namespaces\/([^/?]+)\/(?:deployments|statefulsets|configmaps|services|pods|persistentvolumeclaims)\/([^/?]+)(\?|$)/.exec(
        path,
      ) ?? [];
    const application = applicationNamed(namespace);
    if (application === undefined || disturbed.has(application) || world.homeOf(application) !== cluster)
      return;
    if (cluster !== world.regions[0] || world.lostAt.has(world.objective)) return;
    world.judge(
      'acted-unasked',
      !name?.startsWith('antipode') &&
        `no move or restore of ${application} has begun, but the operator sends ${method} ${path}`,
    );
  });
}
