/** A group ends with its members, says whom it has separated, and shows no team another's namespaces. */
import { APPLICATIONS } from '../sequence.ts';
import { DEPENDENCIES, TEAM_OF, TEAMS } from '../world/applications.ts';
import { type Execution, executions, hasEnded, keyOf, scenariosOf } from '../world/resources.ts';
import type { World } from '../world/world.ts';

/** For a group that has just ended. */
export function checkGroup(world: World, { metadata, spec, status }: Execution): void {
  // The user has chosen not to wait for a skipped member, and a refused group has no journal.
  if (spec?.control?.skip !== undefined || status?.phase === 'Refused') return;
  const members = executions(world).filter((member) => member.spec?.partOf?.uid === metadata.uid);
  const running = members.find((member) => member.status?.startedAt !== undefined && !hasEnded(member));
  world.judge(
    'member-outlives-group',
    running && `${metadata.name} has ended, but ${keyOf(running)} still runs`,
  );
  for (const member of members) checkNames(world, member);
  if (spec?.kind !== 'Switchover' && spec?.kind !== 'Failback') return;
  const memberFor = (name: string) => members.find((member) => member.spec?.scenario === name)?.status;
  for (const { dependent, dependency } of DEPENDENCIES) {
    // No application is configured to call one that was added during the run.
    if (!world.setup.applications.includes(dependency)) continue;
    const moved = memberFor(dependency);
    const step = status?.steps?.find(({ id }) => id?.endsWith(`/${dependent}`));
    if (moved?.phase !== 'Succeeded' || step === undefined || step.phase === 'Succeeded') continue;
    if (
      world.homeOf(dependent)?.name !== moved.plan?.sourceRegion ||
      [dependent, dependency].some((name) => scenariosOf(world, name).length === 0)
    )
      continue;
    world.judge(
      'dependency-separated',
      !new RegExp(`${dependent} stayed behind [^.]*${dependency}`).test(status?.message ?? '') &&
        `${metadata.name} left ${dependent} without ${dependency}, and its result does not say so`,
    );
  }
}

function checkNames(world: World, member: Execution): void {
  const team = TEAMS.find((one) => one === member.metadata.namespace);
  if (team === undefined) return;
  const text = JSON.stringify([member.spec, member.status]);
  const foreign = APPLICATIONS.find((name) => TEAM_OF[name] !== team && text.includes(`"${name}"`));
  world.judge('other-team-named', foreign && `${keyOf(member)} names the namespace ${foreign}`);
}
