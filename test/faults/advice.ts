/** Finds the commands that a notification, or the output of `kubectl dr status`, tells an administrator to run. Pure. */

/** The values that an administrator has to choose. */
export interface Choices {
  readonly scenario: string;
  readonly namespace: string;
  readonly region: string;
  readonly point: string;
}

const DR_COMMAND =
  /(?:kubectl dr|antipode) (status|failover|failback|open|approve|retry|restore|switch-dns) (again|(?:\S+ )+?-n [\w-]+(?: --(?:point|from) [\w-]+)*)/g;
const PATCH_COMMAND = /kubectl (-n \S+ patch recoverypoint \S+ --type=merge -p) '([^']*)'/g;

/** @returns the arguments of each kubectl command, with those of the `dr` plugin first */
export function commandsIn(text: string, choices: Choices): readonly (readonly string[])[] {
  const placeholders: Readonly<Record<string, string>> = {
    SCENARIO: choices.scenario,
    NAMESPACE: choices.namespace,
    REGION: choices.region,
    POINT: choices.point,
  };
  const plugin = [...text.matchAll(DR_COMMAND)].map(([, verb = '', rest = '']) => {
    const words = (rest === 'again' ? 'SCENARIO -n NAMESPACE' : rest).split(' ');
    return ['dr', verb, ...words.map((word) => placeholders[word] ?? word)];
  });
  const patches = [...text.matchAll(PATCH_COMMAND)].map(([, words = '', patch = '']) => [
    ...words.split(' '),
    patch,
  ]);
  return [...plugin, ...patches];
}
