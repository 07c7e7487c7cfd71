import { expect, test } from 'vitest';
import { createStages } from './stages.ts';

function recorded(isVerbose: boolean) {
  const lines: string[] = [];
  return { lines, ...createStages((line) => lines.push(line.trim()), isVerbose) };
}

test.each([
  [false, ['result']],
  [true, ['one', 'two', 'result']],
])('with VERBOSE %s, a stage prints %j', async (isVerbose, printed) => {
  const { lines, stage, say, detail } = recorded(isVerbose);

  await stage('Title', () => {
    detail('one\ntwo\n');
    return Promise.resolve(say('result'));
  });

  expect(lines.slice(1)).toEqual(printed);
});

test('a stage that fails prints its own details, and not those of earlier stages', async () => {
  const { lines, stage, detail } = recorded(false);
  await stage('First', () => Promise.resolve(detail('earlier')));

  const failing = stage('Second', () => {
    detail('cause');
    return Promise.reject(new Error('broken'));
  });

  await expect(failing).rejects.toMatchObject({ stage: 'Second', message: 'broken' });
  expect(lines.slice(2)).toEqual(['cause']);
});
