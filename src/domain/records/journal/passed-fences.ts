/** A move's DRExecution records in an annotation that Pods ran behind one of its fences. Pure. */
import type { KubeObject } from '../../../api/object.ts';

const ANNOTATIONS = { from: 'antipode.dev/source-fence-passed', to: 'antipode.dev/target-fence-passed' };
export type MoveSide = keyof typeof ANNOTATIONS;

export const passedFencePatch = (side: MoveSide): object => ({
  metadata: { annotations: { [ANNOTATIONS[side]]: 'true' } },
});

export const passedFencesOf = ({ metadata: { annotations = {} } }: KubeObject): MoveSide[] =>
  (['from', 'to'] as const).filter((side) => ANNOTATIONS[side] in annotations);

export const passedFenceWarning = (region: string): string =>
  `Pods ran in ${region} while its fence was broken. Their writes exist only on the volumes there.`;
