/** References of monitoring and autoscaling resources: the Prometheus operator, KEDA and the VerticalPodAutoscaler. */
import { type OperatorReference, referrer } from './reference.ts';

const monitoring = (...kinds: readonly string[]) =>
  referrer(...kinds.map((kind) => `${kind}.monitoring.coreos.com`));
const prometheus = monitoring('Prometheus');
const workload = monitoring('Prometheus', 'PrometheusAgent', 'Alertmanager', 'ThanosRuler');
const alertmanager = monitoring('Alertmanager');
const serviceMonitor = monitoring('ServiceMonitor');
const scaledObject = referrer('ScaledObject.keda.sh');
const scaled = referrer('ScaledObject.keda.sh', 'ScaledJob.keda.sh');
const triggerAuthentication = referrer('TriggerAuthentication.keda.sh');
const verticalPodAutoscaler = referrer('VerticalPodAutoscaler.autoscaling.k8s.io');

export const monitoringReferences: readonly OperatorReference[] = [
  prometheus('prometheus-alertmanager', 'spec.alerting.alertmanagers[*]', {
    to: ['Service'],
    description: 'Prometheus sends its alerts to the Service of an Alertmanager.',
  }),
  workload('prometheus-account', 'spec.serviceAccountName', {
    to: ['ServiceAccount'],
    description: 'Prometheus, Alertmanager and ThanosRuler run as a ServiceAccount.',
  }),
  workload('prometheus-secrets', 'spec.secrets[*]', {
    description: 'Prometheus, Alertmanager and ThanosRuler mount Secrets.',
  }),
  workload('prometheus-config-maps', 'spec.configMaps[*]', {
    to: ['ConfigMap'],
    description: 'Prometheus, Alertmanager and ThanosRuler mount ConfigMaps.',
  }),
  prometheus('prometheus-scrape-config', 'spec.additionalScrapeConfigs', {
    description: 'Prometheus takes additional scrape configuration from a Secret.',
  }),
  workload('prometheus-pull-secret', 'spec.imagePullSecrets[*]', {
    description: 'The images are pulled with the credentials in a Secret.',
  }),
  workload('prometheus-storage-class', 'spec.storage.volumeClaimTemplate.spec.storageClassName', {
    to: ['StorageClass.storage.k8s.io'],
    description: 'The volumes are provisioned by a StorageClass.',
  }),
  alertmanager('alertmanager-config', 'spec.configSecret', {
    description: 'An Alertmanager takes its configuration from a Secret.',
  }),
  serviceMonitor('service-monitor-secret', 'spec.endpoints[*].basicAuth.*', {
    description: 'A target is scraped with the credentials in a Secret.',
  }),
  serviceMonitor('service-monitor-token', 'spec.endpoints[*].authorization.credentials', {
    description: 'A target is scraped with the token in a Secret.',
  }),
  scaledObject('keda-scale-target', 'spec.scaleTargetRef', {
    to: 'named',
    defaultKind: 'Deployment.apps',
    description: 'A ScaledObject comes after the workload whose replicas it sets.',
  }),
  scaled('keda-authentication', 'spec.triggers[*].authenticationRef', {
    to: ['TriggerAuthentication.keda.sh', 'ClusterTriggerAuthentication.keda.sh'],
    description: 'A trigger authenticates to its event source.',
  }),
  triggerAuthentication('keda-authentication-secret', 'spec.secretTargetRef[*]', {
    description: 'A trigger logs in with the credentials in a Secret.',
  }),
  triggerAuthentication('keda-authentication-config-map', 'spec.configMapTargetRef[*]', {
    to: ['ConfigMap'],
    description: 'A trigger takes settings from a ConfigMap.',
  }),
  verticalPodAutoscaler('vertical-scale-target', 'spec.targetRef', {
    to: 'named',
    description: 'A vertical autoscaler comes after the workload whose requests it sets.',
  }),
];
