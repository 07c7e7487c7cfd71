/** Derives all notifications from the current status of one object. Pure. */
import type { KubeObject } from '../../api/object.ts';
import { executionNews } from './execution-news.ts';
import type { News } from './news.ts';
import { regionNews } from './region-news.ts';
import { scenarioNews } from './scenario-news.ts';

export function saidBy(object: KubeObject): readonly News[] {
  switch (object.kind) {
    case 'RegionHealth':
      return regionNews(object);
    case 'DRScenario':
      return scenarioNews(object);
    case 'DRExecution':
      return executionNews(object);
    default:
      return [];
  }
}
