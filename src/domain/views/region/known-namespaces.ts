/** Decides which namespaces of a joint test a member's execution may name. Its team can read that execution. Pure. */
import { currentNamespaces, type ScenarioObject, specOf } from '../../records/scenario/facts.ts';

/** Those of its own team, and those that the application or its scenario already names. */
export function knownNamespaces(member: ScenarioObject, tested: readonly ScenarioObject[]): string[] {
  const named = new Set([
    ...(member.status.calls ?? []).map(({ namespace }) => namespace),
    ...(specOf(member).verification.allowEgress ?? []).map(({ service }) => service?.split('/')[0]),
  ]);
  const known = tested.flatMap((other) =>
    currentNamespaces(other).filter((name) => other.namespace === member.namespace || named.has(name)),
  );
  return [...new Set(known)];
}
