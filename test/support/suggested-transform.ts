/** Reads the transform at the end of a remedy, as a user would paste it. */
import { type TransformSpec, transforms } from '../../src/api/v1alpha1/dr-scenario-transforms.ts';

/** @param value replaces a placeholder */
export function transformIn(remedy: string, value = 'filled.example'): readonly TransformSpec[] {
  const text = remedy.slice(remedy.indexOf('{"name"')).replaceAll(/REPLACE-WITH-[A-Z]+/g, value);
  return transforms.parse([JSON.parse(text)]);
}
