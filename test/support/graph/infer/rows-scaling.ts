/** Test cases for autoscalers and PodDisruptionBudgets. */
import { anObject, aWorkload } from '../../objects.ts';
import { type Row, web } from './row.ts';

export const scalingRows: readonly Row[] = [
  {
    rule: 'scale-target',
    from: anObject('HorizontalPodAutoscaler', 'shop/web', {
      spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' } },
    }),
    to: 'Deployment.apps/shop/web',
    field: 'spec.scaleTargetRef',
  },
  {
    rule: 'disruption-budget',
    from: anObject('PodDisruptionBudget', 'shop/web', {
      spec: { selector: { matchExpressions: [{ key: 'app', operator: 'In', values: ['web', 'x'] }] } },
    }),
    otherObjects: [web({}), aWorkload('Deployment', 'shop/other')],
    to: 'Deployment.apps/shop/web',
    field: 'spec.selector',
    optional: true,
  },
];
