/**
 * The protocol of `kubectl dr notify test`. The CLI annotates a DRScenario, or a RegionHealth for the default
 * receivers. The operator sends the messages and publishes the answers in a ConfigMap.
 */
import { z } from 'zod';
import { parseJson, textAt } from '../fields.ts';
import type { KubeObject } from '../object.ts';
import { boundedName } from '../ownership.ts';

export const TEST_ANNOTATION = 'antipode.dev/test-notification';
export const TEST_RESULT_KEY = 'result';

const request = z.object({
  id: z.string().regex(/^\w{1,32}$/),
  at: z.iso.datetime(),
  /** Default: all receivers. */
  receiver: z.string().optional(),
});
export type TestRequest = z.infer<typeof request>;

const answer = z.object({
  receiver: z.string(),
  format: z.string(),
  accepted: z.boolean(),
  answer: z.string(),
});
export type TestAnswer = z.infer<typeof answer>;

/** `answers` is absent while the messages are being sent. */
const result = z.object({ id: z.string(), answers: z.array(answer).optional() });
export type TestResult = z.infer<typeof result>;

export function testRequestOf({ metadata }: KubeObject): TestRequest | undefined {
  const text = metadata.annotations?.[TEST_ANNOTATION];
  return text === undefined ? undefined : request.safeParse(parseJson(text)).data;
}

export const testResultOf = (configMap: KubeObject | undefined): TestResult | undefined =>
  result.safeParse(parseJson(textAt(configMap, 'data', TEST_RESULT_KEY) ?? '')).data;

/** Locates the ConfigMap with the result. @param scenario undefined for the default receivers */
export const testResultKey = (
  scenario: { readonly name: string; readonly namespace?: string | undefined } | undefined,
  operatorNamespace: string,
): { readonly namespace: string; readonly name: string } => ({
  namespace: scenario?.namespace ?? operatorNamespace,
  name: boundedName(`antipode-notification-test${scenario === undefined ? '' : `-${scenario.name}`}`, 253),
});
