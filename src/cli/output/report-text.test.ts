import { expect, test } from 'vitest';
import { anEnded } from '../../../test/support/report/execution.ts';
import { recordOf } from '../../reporting/report/build-report.ts';
import { reportText } from './report-text.ts';

test.each(['Pods are ready in eu-north', 'shop.example.com is served'])(
  'a check is named once before "%s"',
  (message) => {
    const checks = [{ name: 'Pods are ready', result: 'Passed' as const, message }];

    const text = reportText({ ...recordOf(anEnded(), '1'), checks });

    expect(text).toContain(message);
    expect(text.match(/Pods are ready/g)).toHaveLength(1);
  },
);
