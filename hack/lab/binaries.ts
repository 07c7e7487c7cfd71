/**
 * Lists the lab's programs in the order they are needed. Each comes from the user's own installation if
 * the version is compatible, and otherwise from a pinned Go module in `hack/lab/binaries/` that is built
 * once and cached. The code that builds and finds them is in `build/`.
 */
import { fileURLToPath } from 'node:url';
import type { VersionRule } from './build/versions.ts';

export const BINARY_NAMES = [
  'tether',
  'etcd',
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
  'kubectl',
  'toxiproxy-server',
  'kwok',
  'coredns',
  'external-dns',
  'helm',
  'versitygw',
  'age',
  'fake-gcs-server',
  'restic',
  'rclone',
  'velero',
  'velero-plugin-for-aws',
  'csi-provisioner',
  'csi-snapshotter',
  'snapshot-controller',
  'promtool',
  'prometheus',
  'source-controller',
  'kustomize-controller',
  'helm-controller',
] as const;
export type BinaryName = (typeof BINARY_NAMES)[number];

/** Add-on programs, which are built only on request. */
const ADD_ON_NAMES: readonly BinaryName[] = [
  'versitygw',
  'age',
  'fake-gcs-server',
  'restic',
  'rclone',
  'velero',
  'velero-plugin-for-aws',
  'csi-provisioner',
  'csi-snapshotter',
  'snapshot-controller',
  'promtool',
  'prometheus',
  'source-controller',
  'kustomize-controller',
  'helm-controller',
];
/** The programs that every lab needs. */
export const CORE_NAMES: readonly BinaryName[] = BINARY_NAMES.filter((name) => !ADD_ON_NAMES.includes(name));

/** Describes how to build a program from a Go module, and when an installed copy can be used instead. */
export interface BinaryModule {
  /** Folder in hack/lab/binaries. Most programs come from `tools`, so that their libraries are compiled once. */
  readonly module: string;
  /** The upstream version, for messages and `-X` flags. */
  readonly version: string;
  readonly purpose: string;
  /** The package to build: `.` for the module's own main.go, `./x` for the one in its folder x. */
  readonly package: string;
  readonly executable: string;
  /** The names that callers request. Names other than `executable` become symlinks to it. */
  readonly names: readonly BinaryName[];
  readonly linkerFlags?: readonly string[];
  /** Build tags that exclude features the lab does not need. */
  readonly tags?: readonly string[];
  /** The Go module whose packages are replaced by those in the folder `instead`. See `build/partial-module.ts`. */
  readonly replaces?: string;
  /**
   * Set if `prebuilt/EXECUTABLE.sha256` lists packages to download instead, with ANTIPODE_LAB_PREBUILT=1. `except`
   * describes a program that they lack, which is then built alone.
   */
  readonly prebuilt?: {
    readonly except?: Pick<BinaryModule, 'package' | 'executable' | 'names' | 'purpose' | 'version'>;
  };
  /** The program does much work, but cannot be prebuilt. */
  readonly isAlwaysOptimised?: true;
  /** Version checks for installed programs. All of `names` must pass. If absent, the module is always built. */
  readonly installed?: { readonly [name in BinaryName]?: InstalledCheck };
}

export interface InstalledCheck {
  readonly arguments: readonly string[];
  readonly rule: VersionRule;
}

export const KUBERNETES = '1.38.0';
const ETCD = '3.7.3';
const VELERO = '1.19.0';
const sameKubernetesMinor: VersionRule = { version: KUBERNETES, precision: 'minor' };

export const BINARY_MODULES: readonly BinaryModule[] = [
  {
    module: 'tether',
    version: '0.1.0',
    purpose: 'kills the lab servers when their owner exits',
    package: '.',
    executable: 'tether',
    names: ['tether'],
  },
  {
    module: 'kubernetes',
    version: KUBERNETES,
    purpose: 'etcd and the Kubernetes control plane',
    package: '.',
    executable: 'kubernetes',
    prebuilt: {
      // conda-forge's etcd 3.4.16 is too old: the API server's reads from its cache time out.
      except: {
        package: 'go.etcd.io/etcd/server/v3',
        executable: 'etcd',
        names: ['etcd'],
        version: ETCD,
        purpose: "the API servers' database",
      },
    },
    names: ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'],
    linkerFlags: [`-X k8s.io/component-base/version.gitVersion=v${KUBERNETES}`],
    installed: {
      etcd: { arguments: ['--version'], rule: { version: ETCD, precision: 'minor' } },
      'kube-apiserver': { arguments: ['--version'], rule: sameKubernetesMinor },
      'kube-controller-manager': { arguments: ['--version'], rule: sameKubernetesMinor },
      'kube-scheduler': { arguments: ['--version'], rule: sameKubernetesMinor },
    },
  },
  {
    module: 'kubernetes',
    version: KUBERNETES,
    purpose: 'the Kubernetes client',
    package: './kubectl',
    executable: 'kubectl',
    prebuilt: {},
    names: ['kubectl'],
    linkerFlags: [`-X k8s.io/component-base/version.gitVersion=v${KUBERNETES}`],
    installed: { kubectl: { arguments: ['version', '--client'], rule: sameKubernetesMinor } },
  },
  {
    module: 'tools',
    version: '2.12.0',
    purpose: 'network links that can be cut, delayed and throttled',
    package: 'github.com/Shopify/toxiproxy/v2/cmd/server',
    executable: 'toxiproxy-server',
    names: ['toxiproxy-server'],
    linkerFlags: ['-X github.com/Shopify/toxiproxy/v2.Version=2.12.0'],
    installed: {
      'toxiproxy-server': { arguments: ['--version'], rule: { version: '2.12.0', precision: 'exact' } },
    },
  },
  {
    module: 'tools',
    version: '0.8.0',
    purpose: 'simulates nodes and Pods',
    package: 'sigs.k8s.io/kwok/cmd/kwok',
    executable: 'kwok',
    names: ['kwok'],
    installed: { kwok: { arguments: ['--version'], rule: { version: '0.8.0', precision: 'exact' } } },
  },
  {
    module: 'tools',
    version: '1.15.0',
    purpose: 'authoritative DNS server',
    package: './coredns',
    executable: 'coredns',
    names: ['coredns'],
    installed: { coredns: { arguments: ['-version'], rule: { version: '1.15.0', precision: 'exact' } } },
  },
  {
    module: 'tools',
    version: '0.24.0',
    purpose: 'writes DNS records from annotations',
    package: 'sigs.k8s.io/external-dns',
    executable: 'external-dns',
    replaces: 'sigs.k8s.io/external-dns',
    names: ['external-dns'],
    installed: {
      'external-dns': { arguments: ['--version'], rule: { version: '0.24.0', precision: 'exact' } },
    },
  },
  {
    module: 'tools',
    version: '4.3.3',
    purpose: 'installs the chart',
    package: 'helm.sh/helm/v4/cmd/helm',
    executable: 'helm',
    prebuilt: {},
    names: ['helm'],
    linkerFlags: ['-X helm.sh/helm/v4/internal/version.version=v4.3.3'],
    installed: {
      helm: { arguments: ['version', '--short'], rule: { version: '4.3.3', precision: 'major' } },
    },
  },
  {
    module: 'versitygw',
    version: '1.8.0',
    purpose: 'S3 server on a directory',
    package: 'github.com/versity/versitygw/cmd/versitygw',
    executable: 'versitygw',
    names: ['versitygw'],
    linkerFlags: ['-X main.Version=1.8.0'],
    installed: { versitygw: { arguments: ['--version'], rule: { version: '1.8.0', precision: 'exact' } } },
  },
  {
    module: 'age',
    version: '1.3.2',
    purpose: 'decrypts recovery points without Antipode',
    package: 'filippo.io/age/cmd/age',
    executable: 'age',
    names: ['age'],
  },
  {
    module: 'fake-gcs-server',
    version: '1.56.1',
    purpose: 'emulates Google Cloud Storage',
    package: 'github.com/fsouza/fake-gcs-server',
    executable: 'fake-gcs-server',
    names: ['fake-gcs-server'],
  },
  {
    module: 'restic',
    version: '0.20.0',
    purpose: 'copies volume data for the mover',
    package: 'github.com/restic/restic/cmd/restic',
    executable: 'restic',
    isAlwaysOptimised: true,
    names: ['restic'],
    installed: { restic: { arguments: ['version'], rule: { version: '0.20.0', precision: 'exact' } } },
  },
  {
    module: 'rclone',
    version: '1.76.1',
    purpose: 'copies buckets for the mover',
    package: '.',
    executable: 'rclone',
    names: ['rclone'],
  },
  {
    module: 'velero',
    version: VELERO,
    purpose: 'Velero server and CLI',
    package: '.',
    executable: 'velero',
    names: ['velero'],
    linkerFlags: [`-X github.com/velero-io/velero/pkg/buildinfo.Version=v${VELERO}`],
  },
  {
    module: 'velero',
    version: '1.15.0',
    purpose: 'S3 plugin for Velero',
    package: 'github.com/velero-io/velero-plugin-for-aws/velero-plugin-for-aws',
    executable: 'velero-plugin-for-aws',
    names: ['velero-plugin-for-aws'],
  },
  csiSidecar('external-provisioner/v6', 'csi-provisioner', '6.4.1', 'provisions volumes for PVCs'),
  csiSidecar('external-snapshotter/v8', 'csi-snapshotter', '8.7.1', 'requests snapshots from the driver'),
  csiSidecar('external-snapshotter/v8', 'snapshot-controller', '8.7.1', 'binds snapshots to their contents'),
  prometheusProgram('promtool', 'tests alerts'),
  prometheusProgram('prometheus', 'evaluates the dashboard queries'),
  fluxController('source-controller', '1.9.6', 'fetches Git repositories for Flux'),
  fluxController('kustomize-controller', '1.9.6', 'applies manifests for Flux'),
  fluxController('helm-controller', '1.6.4', 'installs charts for Flux'),
];

/** The oldest supported control plane, for ANTIPODE_LAB_KUBERNETES=oldest. It is always downloaded. */
export const OLDEST_KUBERNETES: Pick<BinaryModule, 'executable' | 'version' | 'names'> = {
  executable: 'kubernetes-oldest',
  version: '1.31.4',
  names: ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'],
};

function fluxController(name: BinaryName, version: string, purpose: string): BinaryModule {
  return {
    module: 'flux',
    version,
    purpose,
    package: `github.com/fluxcd/${name}`,
    executable: name,
    names: [name],
  };
}

/** Prometheus 3.16 is version 0.316 as a Go module. Cloud service discovery is excluded. */
function prometheusProgram(name: 'promtool' | 'prometheus', purpose: string): BinaryModule {
  return {
    module: 'prometheus',
    version: '0.316.0',
    purpose,
    package: `github.com/prometheus/prometheus/cmd/${name}`,
    executable: name,
    names: [name],
    tags: ['remove_all_sd'],
  };
}

function csiSidecar(
  repository: string,
  name: Extract<BinaryName, `${'csi' | 'snapshot'}-${string}`>,
  version: string,
  purpose: string,
): BinaryModule {
  return {
    module: 'tools',
    version,
    purpose,
    package: `github.com/kubernetes-csi/${repository}/cmd/${name}`,
    executable: name,
    names: [name],
  };
}

/** Folder of the Go modules. */
export const MODULES_DIRECTORY = fileURLToPath(new URL('./binaries/', import.meta.url));
