import { describe, expect, test } from 'vitest';
import { RELEASED_OBJECT_FILES, releasedObjects } from '../../../test/support/released.ts';
import { kinds } from './kinds.ts';

describe.each(RELEASED_OBJECT_FILES)('%s/%s', async (version, file) => {
  const objects = await releasedObjects(version, file);

  test.each(objects.map((object) => [object.kind, object.metadata.name, object] as const))(
    'has a %s %s whose spec and status this version parses unchanged',
    (kind, _name, object) => {
      const definition = kinds.find((candidate) => candidate.kind === kind);
      expect(definition?.spec.parse(object['spec'])).toMatchObject(object['spec'] ?? {});
      expect(definition?.status.parse(object['status'])).toMatchObject(object['status'] ?? {});
    },
  );
});
