/** On cloud disks, a moved application takes over the attachments of its pre-filled volumes. */
import { claimNamesOf } from '../kubernetes/objects.ts';
import { runsWhole } from '../world/truth.ts';
import type { World } from '../world/world.ts';

/** Follows the step that starts a move to the second region, and prints how long the application took to run there. */
export async function expectAttachedStart(world: World, [name]: readonly string[]): Promise<void> {
  const [target, since] = [world.regions[1], world.now];
  const application = world.applications().find((one) => one === name);
  if (application === undefined) throw new Error(`"${name}" is not an application of this sequence`);
  const attachments = () => target.api.all('VolumeAttachment').map(({ metadata }) => metadata.uid);
  const [before, seen] = [new Set(attachments()), new Set<string>()];
  const claims = world.regions[0].api.all('PersistentVolumeClaim', application);
  const runs = (): boolean => {
    for (const uid of attachments()) seen.add(uid);
    const pods = target.runningPods().filter(({ metadata }) => metadata.namespace === application);
    const mounted = pods.flatMap(claimNamesOf);
    return runsWhole(target, application) && claims.every(({ metadata }) => mounted.includes(metadata.name));
  };
  await world.until(300, runs, 0.1);
  const added = seen.difference(before).size;
  const took = `${((world.now - since) / 1000).toFixed(0)} s and ${added} new attachments`;
  world.timeline.note('steps', `${application} runs in ${target.name} after ${took}`);
  world.judge('attached-again', (added > 0 || !runs()) && `${application} needed ${took} in ${target.name}`);
}
