import { expect, test } from 'vitest';
import { isUserManager } from './field-managers.ts';

test.each([
  'kubectl-client-side-apply',
  'kubectl',
  'Helm',
  'helm',
  'argocd-controller',
  'argocd-application-controller',
  'kustomize-controller',
  'flux-client-side-apply',
  'Terraform',
  'HashiCorp',
  'pulumi-kubernetes',
  'node-fetch',
  'Mozilla',
  'curl',
  'OpenAPI-Generator',
  'oc',
  'before-first-apply',
  'antipode',
  'velero-server',
])('%s is a user', (manager) => expect(isUserManager(manager)).toBe(true));

test.each([
  'kube-controller-manager',
  'manager',
  'cert-manager-certificates-issuing',
  'pilot-discovery',
  'postgres-operator',
  'node-feature-discovery',
  'octopus',
  'helmsman',
  'openshift-controller-manager',
  'lensflare',
])('%s is a controller', (manager) => expect(isUserManager(manager)).toBe(false));
