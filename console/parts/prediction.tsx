/** Whether an application is predicted to return, and why. Only a tested one is green. */
import { describePrediction, type Prediction } from '../../src/domain/overview/prediction.ts';
import { formatMessage } from './names.ts';
import { State } from './state.tsx';

const MARKS = {
  Tested: 'ok',
  Expected: 'none',
  Uncertain: 'warn',
  NeedsAction: 'act',
  WillNotReturn: 'fail',
} as const;

export const PredictionState = (prediction: Prediction) => (
  <p>
    <State mark={MARKS[prediction.outcome]}>
      <bdi>{formatMessage(describePrediction(prediction))}</bdi>
    </State>
  </p>
);
