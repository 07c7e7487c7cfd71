/**
 * Translates Velero's backup hooks. They are read from the running Pods, as Velero reads them, because users also
 * annotate Pods directly, and a hook without a running Pod would fail every capture. Pure.
 */
import { arrayAt, at, filterFields, parseJson, textAt, textsAt } from '../../../../api/fields.ts';
import { controllerOf, type KubeObject, objectKey } from '../../../../api/object.ts';
import { boundedName } from '../../../../api/ownership.ts';
import { type HookSpec, hooks as hooksSchema } from '../../../../api/v1alpha1/dr-scenario-volumes.ts';
import { uniqueBy } from '../../../base/alike.ts';
import { parseDuration } from '../../../base/time.ts';
import { type Labels, labelsAt, matches, selectorAt } from '../../../objects/labels.ts';
import { type Schedule, selectsNamespace } from './schedules.ts';

export const isExcludedFromVelero = ({ metadata }: KubeObject): boolean =>
  metadata.labels?.['velero.io/exclude-from-backup'] === 'true';
export const isRunningPod = (one: KubeObject): boolean =>
  one.kind === 'Pod' && textAt(one, 'status', 'phase') === 'Running';

const PHASES = [
  { phase: 'pre', when: 'BeforeCapture', prefixes: ['pre.', ''] },
  { phase: 'post', when: 'AfterCapture', prefixes: ['post.'] },
] as const;

/** As in Velero, text that is not a JSON array of strings is the name of a program. */
function commandOf(text: string): readonly string[] {
  const parsed = parseJson(text);
  return Array.isArray(parsed) && parsed.every((word) => typeof word === 'string') ? parsed : [text];
}

/** An annotation replaces the Schedules' hooks for its phase. */
function commandsOf(pod: KubeObject, schedules: readonly Schedule[]) {
  const { namespace = '', labels = {}, annotations = {} } = pod.metadata;
  const applies = (filter: unknown): boolean =>
    selectsNamespace(filter, namespace) && matches(selectorAt(filter, 'labelSelector') ?? {}, labels);
  const rules = schedules
    .filter(({ template }) => applies(template))
    .flatMap(({ template }) => arrayAt(template, 'hooks', 'resources').filter(applies));
  const commands = PHASES.flatMap(({ phase, when, prefixes }) => {
    const annotated = prefixes.flatMap((prefix) => {
      const value = (name: string) => annotations[`${prefix}hook.backup.velero.io/${name}`];
      const [command, container, timeout] = ['command', 'container', 'timeout'].map(value);
      return command ? { command: commandOf(command), container, timeout, onError: value('on-error') } : [];
    });
    const scheduled = rules.flatMap((rule) => arrayAt(rule, phase).flatMap((hook) => at(hook, 'exec') ?? []));
    return (annotated.length > 0 ? annotated.slice(0, 1) : scheduled).map((exec) => ({
      when,
      // Velero ignores the annotation for kubectl's default container.
      container: textAt(exec, 'container') || textAt(arrayAt(pod, 'spec', 'containers')[0], 'name'),
      command: textsAt(exec, 'command'),
      timeout: parseDuration(textAt(exec, 'timeout')) ? textAt(exec, 'timeout') : undefined,
      onFailure: textAt(exec, 'onError') === 'Continue' ? 'Continue' : 'Fail',
    }));
  });
  // Several Schedules often have the same hook.
  return uniqueBy(commands, (one) => JSON.stringify(one));
}

/** The selector of its workload, which outlasts upgrades, or else its own labels. */
function selectorsFor(pod: KubeObject, objects: readonly KubeObject[]) {
  const { labels = {}, name } = pod.metadata;
  const ofWorkloads = objects
    .filter(({ apiVersion }) => apiVersion === 'apps/v1')
    .map((one) => ({ name: one.metadata.name, labels: labelsAt(one, 'spec', 'selector', 'matchLabels') }));
  const stable: Labels = filterFields(labels, (label) => !/(hash|generation|version|\/chart)$/.test(label));
  return [...ofWorkloads, { name, labels: stable }].filter(
    (one) => Object.keys(one.labels).length > 0 && matches({ matchLabels: one.labels }, labels),
  );
}

/** A Pod keeps all its hooks or none, so that nothing is frozen without being unfrozen. */
export function hooksOf(objects: readonly KubeObject[], schedules: readonly Schedule[]) {
  const hooks: HookSpec[] = [];
  const differences: string[] = [];
  for (const [namespace, content] of Map.groupBy(objects, ({ metadata }) => metadata.namespace)) {
    const pods = content
      .filter(isRunningPod)
      .map((pod) => ({ pod, commands: isExcludedFromVelero(pod) ? [] : commandsOf(pod, schedules) }));
    const selectedBy = (matchLabels: Labels) =>
      pods.filter(({ pod }) => matches({ matchLabels }, pod.metadata.labels ?? {}));
    const done = new Set<KubeObject>();
    for (const { pod, commands } of pods) {
      if (commands.length === 0 || done.has(pod)) continue;
      const report = (text: string) => differences.push(`${objectKey(pod)}: backup hooks: ${text}`);
      const selector = selectorsFor(pod, content).find(({ labels }) =>
        selectedBy(labels).every(
          (other) => !done.has(other.pod) && JSON.stringify(other.commands) === JSON.stringify(commands),
        ),
      );
      if (selector === undefined || controllerOf(pod)?.kind === 'Job') {
        report('not translated, because no labels select only long-running Pods with these commands');
        continue;
      }
      for (const one of selectedBy(selector.labels)) done.add(one.pod);
      const added = commands.map((command, index) => ({
        name: boundedName(`${selector.name.replaceAll('.', '-')}-${hooks.length + index + 1}`, 63),
        namespace,
        podSelector: selector.labels,
        ...command,
      }));
      const { data, error } = hooksSchema.safeParse([...hooks, ...added]);
      if (data === undefined) report(`not translated: ${error.issues[0]?.message}`);
      else hooks.push(...data.slice(hooks.length));
      if (data !== undefined && commands.some(({ command }) => command.join().includes('fsfreeze')))
        report('without snapshots, fsfreeze lasts for the whole copy. Prefer a hook with hold');
    }
  }
  return { hooks, differences };
}
