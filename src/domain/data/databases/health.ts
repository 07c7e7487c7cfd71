/** Reads what a profile's script `health` prints about one member of a database. Pure. */
import type { PointDatabase } from '../../objects/point-format/point.ts';

export interface MemberHealth extends NonNullable<PointDatabase['health']> {
  /** Bigger is newer. */
  readonly position?: bigint;
  /** Members of a cluster that report the same key must report the same value. */
  readonly agree: ReadonlyMap<string, string>;
}

const MAX_ID = 200;

/** The last line of each kind counts. Other lines are ignored, because clients also print notices. */
export function parseHealth(output: readonly string[], isHealthy: boolean): MemberHealth {
  const matches = (format: RegExp) =>
    output.map((line) => format.exec(line.trim())).filter((match) => match !== null);
  const last = (format: RegExp) => matches(format).at(-1)?.[1];
  const cluster = last(/^cluster +(.+)/)?.slice(0, MAX_ID);
  const role = last(/^role +(\w+)$/);
  const position = last(/^position +(\d{1,40})$/);
  const members = last(/^members +(\d{1,6})$/);
  return {
    isHealthy,
    ...(cluster !== undefined && { cluster }),
    ...((role === 'primary' || role === 'replica') && { role }),
    ...(position !== undefined && { position: BigInt(position) }),
    ...(members !== undefined && { members: Number(members) }),
    agree: new Map(matches(/^agree +(\S+) +(.+)/).map(([, key = '', value = '']) => [key, value])),
  };
}
