/** Writes the changes of Antipode's resources into the timeline. */
import { arrayAt, textAt } from '../../../src/api/fields.ts';
import type { World } from './world.ts';

export function narrate({ objective, timeline }: World): void {
  objective.api.onChange(({ old, object, isGone }) => {
    const { kind, apiVersion, metadata, status } = object;
    if (!apiVersion.startsWith('antipode.dev/')) return;
    const name = [metadata.namespace, metadata.name].filter(Boolean).join('/');
    const phase = (of: unknown): string | undefined => textAt(of, 'phase') ?? textAt(of, 'verdict');
    if (isGone || old === undefined)
      timeline.note('status', `${kind} ${name} ${isGone ? 'deleted' : 'created'}`);
    if (phase(status) !== phase(old?.status))
      timeline.note('steps', `${kind} ${name}: ${phase(status)} ${textAt(status, 'message') ?? ''}`);
    if (!timeline.shows('status') || kind === 'RegionHealth') return;
    const [list, ...fields] =
      kind === 'DRExecution' ? ['steps', 'id', 'phase'] : ['conditions', 'type', 'status', 'reason'];
    const summary = (item: unknown): string => fields.map((field) => textAt(item, field)).join(' ');
    const before = arrayAt(old?.status, list).map(summary);
    for (const item of arrayAt(status, list))
      if (!before.includes(summary(item)) && !/ Pending$|^(Reconciling|Stalled)/.test(summary(item)))
        timeline.note('status', `  ${name}: ${summary(item)}: ${textAt(item, 'message') ?? ''}`);
  });
}
