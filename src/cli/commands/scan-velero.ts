/** Prints the DRPolicy that is equivalent to a cluster's Velero settings. */

import { load } from 'js-yaml';
import { at, fieldsAt, textsAt } from '../../api/fields.ts';
import type { VeleroMigration } from '../../domain/views/policy/velero/migration.ts';
import { line } from '../output/terminal-escape.ts';
import { yamlOf } from '../output/yaml-text.ts';

/** @param starting the YAML of the policy for a cluster without Velero */
export function veleroPolicy(starting: string, velero: VeleroMigration): string {
  const { include, tiers, retention, exclude, claims, allowLiveCopy, hooks, differences } = velero;
  const policy = fieldsAt(load(starting));
  const volumes = { claims, mover: { allowLiveCopy } };
  const objects = textsAt(policy, 'spec', 'objects', 'include');
  const ignore = [...new Set([...textsAt(policy, 'spec', 'namespaces', 'ignore'), ...velero.ignore])];
  const spec = {
    ...fieldsAt(policy, 'spec'),
    namespaces: { include, ...fieldsAt(policy, 'spec', 'namespaces'), ignore },
    objects: {
      include: objects.filter((key) => !exclude.includes(key)),
      ignore: objects.filter((key) => exclude.includes(key)),
    },
    tiers: tiers ?? at(policy, 'spec', 'tiers'),
    template: { resources: { exclude }, replication: { retention, volumes, hooks } },
  };
  return `${starting.split('\n')[0]}
# Translated from Velero's settings${differences.length === 0 ? '.' : ', with these differences:'}
${differences.map((text) => `# - ${line(text)}\n`).join('')}${yamlOf({ ...policy, spec })}`;
}
