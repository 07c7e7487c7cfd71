/** The volumes that stay until a user releases them. */

import type { RetainedVolume } from '../../../src/api/v1alpha1/dr-scenario-volumes.ts';
import { describeRetained } from '../../../src/domain/executions/deletion/may-delete.ts';
import { count } from '../../parts/names.ts';
import { CollapsibleSection } from '../../parts/section.tsx';

export const RetainedVolumes = ({ volumes }: { volumes: readonly RetainedVolume[] | undefined }) =>
  volumes === undefined ? null : (
    <CollapsibleSection id="retained" title="Retained volumes" summary={count(volumes.length, 'volume')}>
      <ul>
        {volumes.map(describeRetained).map((text) => (
          <li key={text}>
            <bdi>{text}</bdi>
          </li>
        ))}
      </ul>
    </CollapsibleSection>
  );
