/** The variables of `make simulate`. README.md explains them. Pure. */
import { z } from 'zod';
import { DETAILS } from '../kernel/timeline.ts';
import { SAFEGUARDS } from '../safeguards.ts';
import { OPERATIONS } from './sweep.ts';

const count = (least: number) => z.coerce.number('Write a whole number').int().min(least).optional();
const list = z.string().transform((text) => text.split(/[\s,]+/).filter((word) => word !== ''));

const schema = z.object({
  SEED: list
    .pipe(
      z.array(
        z
          .string()
          .regex(/^\d{1,15}$/, 'Write whole numbers, separated by commas')
          .transform(Number),
      ),
    )
    .optional(),
  SEQUENCES: count(1),
  WITH: list.optional(),
  STEPS: list.optional(),
  SWEEP: list.pipe(z.array(z.enum(['all', ...Object.keys(OPERATIONS)]))).optional(),
  WITHOUT: z.enum(Object.keys(SAFEGUARDS)).optional(),
  DETAIL: z.enum(DETAILS).optional(),
  SHRINK: count(0),
  WORKERS: count(1),
});
export type Settings = z.infer<typeof schema>;

/** An empty variable counts as not set. @returns the settings, or what is wrong with them */
export function parseSettings(environment: NodeJS.ProcessEnv): Settings | string {
  const parsed = schema.safeParse(
    Object.fromEntries(Object.entries(environment).filter(([, value]) => value?.trim())),
  );
  return (
    parsed.data ?? parsed.error.issues.map(({ path, message }) => `${String(path[0])}: ${message}`).join('\n')
  );
}
