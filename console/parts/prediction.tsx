/** Whether an application is predicted to return, and why. Only a tested one is green. */

import { describePrediction, type Prediction } from '../../src/domain/views/overview/prediction.ts';
import { Message } from './notice.tsx';
import { State } from './state.tsx';
import { OUTCOME_MARKS } from './urgency.ts';

export const PredictionState = (prediction: Prediction) => (
  <p>
    <State mark={OUTCOME_MARKS[prediction.outcome]}>
      <Message text={describePrediction(prediction)} />
    </State>
  </p>
);
