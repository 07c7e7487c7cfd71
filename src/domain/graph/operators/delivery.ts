/** References of delivery tools: Flux, Argo CD, Argo Rollouts and Crossplane. */
import { type OperatorReference, referrer } from './reference.ts';

const sources = (...kinds: readonly string[]) => kinds.map((kind) => `${kind}.source.toolkit.fluxcd.io`);
const OTHER_SOURCES = sources('OCIRepository', 'Bucket', 'HelmChart', 'ExternalArtifact');
const CHART_SOURCES = [...sources('HelmRepository', 'GitRepository'), ...OTHER_SOURCES];

const kustomization = referrer('Kustomization.kustomize.toolkit.fluxcd.io');
const helmRelease = referrer('HelmRelease.helm.toolkit.fluxcd.io');
const helmChart = referrer('HelmChart.source.toolkit.fluxcd.io');
const fluxSource = referrer(...sources('GitRepository', 'OCIRepository', 'Bucket', 'HelmRepository'));
const fluxDeployer = referrer(
  'Kustomization.kustomize.toolkit.fluxcd.io',
  'HelmRelease.helm.toolkit.fluxcd.io',
);
const application = referrer('Application.argoproj.io');
const rollout = referrer('Rollout.argoproj.io');
const composition = referrer('Composition.apiextensions.crossplane.io');
const crossplanePackage = referrer('Provider.pkg.crossplane.io', 'Function.pkg.crossplane.io');

export const deliveryReferences: readonly OperatorReference[] = [
  kustomization('flux-depends-on', 'spec.dependsOn[*]', {
    to: ['Kustomization.kustomize.toolkit.fluxcd.io'],
    description: 'A Flux Kustomization is applied after those that it names.',
  }),
  helmRelease('flux-release-depends-on', 'spec.dependsOn[*]', {
    to: ['HelmRelease.helm.toolkit.fluxcd.io'],
    description: 'A Flux HelmRelease is installed after those that it names.',
  }),
  kustomization('flux-source', 'spec.sourceRef', {
    to: [...sources('GitRepository', 'HelmRepository'), ...OTHER_SOURCES],
    description: 'A Flux Kustomization takes its manifests from a source.',
  }),
  helmRelease('flux-chart-source', 'spec.chart.spec.sourceRef', {
    to: CHART_SOURCES,
    description: 'A Flux HelmRelease takes its chart from a source.',
  }),
  helmChart('flux-helm-chart-source', 'spec.sourceRef', {
    to: CHART_SOURCES,
    description: 'A Flux HelmChart is taken from a source.',
  }),
  helmRelease('flux-chart', 'spec.chartRef', {
    to: ['OCIRepository.source.toolkit.fluxcd.io', 'HelmChart.source.toolkit.fluxcd.io'],
    description: 'A Flux HelmRelease refers to a chart or an artifact that holds one.',
  }),
  helmRelease('flux-values', 'spec.valuesFrom[*]', {
    to: ['ConfigMap', 'Secret'],
    namespace: 'same',
    description: 'A Flux HelmRelease takes values from a ConfigMap or Secret.',
  }),
  kustomization('flux-substitutes', 'spec.postBuild.substituteFrom[*]', {
    to: ['ConfigMap', 'Secret'],
    namespace: 'same',
    description: 'A Flux Kustomization takes variables from a ConfigMap or Secret.',
  }),
  kustomization('flux-decryption', 'spec.decryption.secretRef', {
    namespace: 'same',
    description: 'A Flux Kustomization decrypts with the keys in a Secret.',
  }),
  fluxSource('flux-source-secret', 'spec.secretRef', {
    namespace: 'same',
    description: 'A Flux source logs in with the credentials in a Secret.',
  }),
  fluxDeployer('flux-account', 'spec.serviceAccountName', {
    to: ['ServiceAccount'],
    description: 'Flux applies as a ServiceAccount.',
  }),
  application('argo-project', 'spec.project', {
    to: ['AppProject.argoproj.io'],
    // The project is in Argo CD's namespace, which is unknown and may differ from the Application's.
    optional: true,
    description: 'An Argo CD Application belongs to a project.',
  }),
  rollout('argo-workload', 'spec.workloadRef', {
    to: ['Deployment.apps'],
    description: 'A Rollout takes its pods from a workload.',
  }),
  ...Object.entries({ canary: 'canary', stable: 'canary', active: 'blueGreen', preview: 'blueGreen' }).map(
    ([role, strategy]) =>
      rollout(`argo-${role}-service`, `spec.strategy.${strategy}.${role}Service`, {
        to: ['Service'],
        description: 'A Rollout moves traffic between Services.',
      }),
  ),
  rollout('argo-analysis', 'spec.strategy.canary.steps[*].analysis.templates[*]', {
    nameIn: 'templateName',
    to: ['AnalysisTemplate.argoproj.io', 'ClusterAnalysisTemplate.argoproj.io'],
    secondIf: 'clusterScope',
    description: 'A Rollout analyses its steps with a template.',
  }),
  composition('crossplane-composition-function', 'spec.pipeline[*].functionRef', {
    to: ['Function.pkg.crossplane.io'],
    description: 'A Composition runs a function.',
  }),
  composition('crossplane-composite-type', 'spec.writeConnectionSecretsToNamespace', {
    to: ['Namespace'],
    description: 'A Composition writes connection Secrets into a Namespace.',
  }),
  crossplanePackage('crossplane-package-runtime', 'spec.runtimeConfigRef', {
    to: ['DeploymentRuntimeConfig.pkg.crossplane.io'],
    description: 'A package runs with the settings in its runtime configuration.',
  }),
];
