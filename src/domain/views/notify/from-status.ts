/** Derives all notifications from the current status of one object. Pure. */
import type { KubeObject } from '../../../api/object.ts';
import { executionNotifications } from './execution-notifications.ts';
import type { StatusNotification } from './notification.ts';
import { regionNotifications } from './region-notifications.ts';
import { scenarioNotifications } from './scenario-notifications.ts';

export function notificationsOf(object: KubeObject): readonly StatusNotification[] {
  switch (object.kind) {
    case 'RegionHealth':
      return regionNotifications(object);
    case 'DRScenario':
      return scenarioNotifications(object);
    case 'DRExecution':
      return executionNotifications(object);
    default:
      return [];
  }
}
