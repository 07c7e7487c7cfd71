/** Parses and validates the operator's command line. */

import { parseArgs } from 'node:util';
import type { ZodError, ZodType } from 'zod';
import { scopedReceiver, scopedStore } from '../api/allowlists.ts';
import { parseJson } from '../api/fields.ts';
import { type RegionIdentities, regionIdentities } from '../api/region-identities.ts';
import { patterns } from '../api/v1alpha1/access.ts';
import { notify } from '../api/v1alpha1/dr-scenario-notify.ts';
import { store } from '../api/v1alpha1/dr-scenario-store.ts';
import type { NotifyOptions } from '../controllers/notifications/audience.ts';
import { formatDuration, parseDuration } from '../domain/base/time.ts';
import type { FailoverLimits } from '../domain/executions/failover-queue/order.ts';
import { isBucket } from '../domain/objects/point-format/store-url.ts';
import { type AccessPolicy, DEFAULT_ADMINISTRATORS } from '../domain/records/access/grant.ts';
import { defaultStore, type InstalledStores } from '../domain/records/scenario/defaults.ts';
import type { Sharding } from '../domain/records/scenario/shards.ts';
import { DEFAULT_ELECTION_TIMING, type ElectionTiming } from '../system/kube/controller/leader-election.ts';
import { type ListenAddress, parseListen } from '../system/server/listen.ts';

export interface Options {
  /** The operator's namespace, which holds its lease and the kubeconfig Secrets. */
  readonly namespace: string;
  readonly stores: InstalledStores;
  /** A label selector. With it, the program only saves the recovery points of those Pods. */
  readonly migrateFrom: string | undefined;
  /** The address of /healthz, /readyz and /metrics. */
  readonly listen: ListenAddress;
  /** Unique among replicas. */
  readonly identity: string;
  /** The kubeconfig of the objective cluster. Default: the Pod's ServiceAccount. */
  readonly kubeconfig: string | undefined;
  readonly logins: { readonly identities: RegionIdentities; readonly directory: string };
  readonly logLevel: string;
  /** Only monitors regions, as a voter in the quorum of another installation. */
  readonly isObserver: boolean;
  readonly isFenceAgent: boolean;
  readonly access: AccessPolicy;
  /** An image with Node.js, for the Pods that check whether a DR test is isolated. */
  readonly probeImage: string;
  readonly probePullSecret: string | undefined;
  readonly downloadService: string | undefined;
  readonly notify: NotifyOptions;
  readonly failovers: FailoverLimits;
  readonly sharding: Sharding;
  readonly lease: ElectionTiming;
}

export type ParsedOptions =
  | { readonly kind: 'options'; readonly options: Options }
  | { readonly kind: 'help'; readonly text: string }
  | { readonly kind: 'invalid'; readonly message: string };

const LOG_LEVELS = ['trace', 'debug', 'info', 'warn', 'error'];

export const USAGE = `antipode: disaster recovery operator for Kubernetes

  --namespace NAME          namespace of the operator's lease and of the kubeconfig Secrets (required)
  --store JSON              the bucket of scenarios that name no store, in the format of spec.replication.store
  --store-dir DIR           a directory on a lasting volume, which is their store if there is no such bucket
  --temporary-dirs LIST     comma-separated mounts that are lost with the Pod, and so cannot be a store
  --migrate-from SELECTOR   copy the recovery points in the emptyDirs of these Pods of 0.5.0 to the store, and exit
  --listen HOST:PORT        address of /healthz, /readyz, /metrics (default :8080, all IPv4 and IPv6 addresses);
                            put an IPv6 address in brackets: [::1]:8080
  --identity NAME           unique name of this replica (required)
  --kubeconfig FILE         kubeconfig of the objective cluster (default: the Pod's ServiceAccount)
  --region-identities JSON  the chart value regionIdentities: the operator's identity for each region without a Secret
  --region-token-dir DIR    projected tokens, named after their regions (default /var/run/secrets/antipode.dev/regions)
  --observer                only monitor regions, as a voter for an operator in another cluster
  --fence-agent             only fence this cluster when an operator orders it through the bucket
  --allow-recovery-region   accept scenarios whose recovery region is the region in which the operator runs
  --allow-source-region     likewise for the source region, as with a single cluster; implies the previous option
  --administrators LIST     comma-separated namespaces, with * for any characters, whose scenarios may use regions
                            without spec.access, any store and any receiver (default dr); --namespace is always one
  --closed-regions          deny administrators too: scenarios may not use regions without spec.access, or other
                            stores than the installation's and those in --allowed-stores
  --allowed-stores LIST     comma-separated directories and buckets (s3://bucket/folder, gs://…, az://…,
                            https://server/bucket/folder) that scenarios may use as their store, or the chart value
                            access.stores as JSON (default: any for administrators and for rules with *)
  --probe-image IMAGE       image with Node.js, for the Pods that check whether a DR test is isolated (default antipode)
  --probe-pull-secret NAME  Secret in the operator's namespace with which DR tests pull that image (default: none)
  --download-service NAME   Service for port 8081, through which users get diffs and files (default: none; they are
                            served on the loopback address)
  --notify JSON             notification receivers, in the format of a DRScenario's spec.notify, for scenarios that
                            define none (default [])
  --allowed-receivers LIST  comma-separated URLs that spec.notify may use, including all paths below them
                            or the chart value access.receivers as JSON (default: any for administrators)
  --failovers-at-once N     maximum concurrent automatic failovers; 0 is unlimited (default 30)
  --failovers-per-hour N    maximum automatic failovers started per hour; 0 is unlimited (default 0)
  --shards LIST             comma-separated names of the shards that work beside the main operator (default: none)
  --shard NAME              run as this one of them, for the regions with the label antipode.dev/shard=NAME
  --log-level LEVEL         ${LOG_LEVELS.join(', ')} (default info)
  --lease-duration 15s      wait before replacing a lost leader; also --lease-renew-deadline 10s, --lease-retry-period 2s
`;

export function parseOptions(args: readonly string[]): ParsedOptions {
  const read = readFlags(args);
  if (typeof read === 'string') return { kind: 'invalid', message: read };
  if (read.help === true) return { kind: 'help', text: USAGE };
  const options = optionsOf(read);
  return typeof options === 'string' ? { kind: 'invalid', message: options } : { kind: 'options', options };
}

type Flags = Exclude<ReturnType<typeof readFlags>, string>;

/** @returns the options, or an error message */
function optionsOf(read: Flags): Options | string {
  const { namespace, identity } = read;
  if (namespace === undefined) return '--namespace is required';
  if (identity === undefined) return '--identity is required';
  const listen = parseListen(read.listen);
  if (listen === undefined) return `--listen is "${read.listen}": write HOST:PORT, [IPV6]:PORT or :PORT`;
  if (!LOG_LEVELS.includes(read['log-level']))
    return `--log-level is "${read['log-level']}": one of ${LOG_LEVELS.join(', ')}`;
  const lease = parseLease(read);
  if (typeof lease === 'string') return lease;
  const failovers = parseFailovers(read);
  if (typeof failovers === 'string') return failovers;
  const sharding = parseSharding(read.shards, read.shard);
  if (typeof sharding === 'string') return sharding;
  const receivers = notify.safeParse(parseJson(read.notify));
  if (!receivers.success)
    return '--notify must be a JSON list of receivers, as in spec.notify of a DRScenario';
  const { kubeconfig, 'closed-regions': isClosed } = read;
  const stores = allowedOf('allowed-stores', read['allowed-stores'], scopedStore);
  if (typeof stores === 'string') return stores;
  const allowed = allowedOf('allowed-receivers', read['allowed-receivers'], scopedReceiver);
  if (typeof allowed === 'string') return allowed;
  const administrators = patterns().safeParse(read.administrators.match(/[^,\s]+/g) ?? []);
  if (!administrators.success) return describeIssues('administrators', administrators.error);
  const installed = parseStores(read);
  if (typeof installed === 'string') return installed;
  const access = {
    ...accessPolicyOf({
      namespace,
      administrators: administrators.data,
      isClosed,
      stores,
      receivers: allowed,
    }),
    store: defaultStore(installed),
    ...(read['allow-recovery-region'] && { allowsRecoveryRegion: true }),
    ...(read['allow-source-region'] && { allowsSourceRegion: true }),
  };
  const identities = regionIdentities.safeParse(parseJson(read['region-identities']));
  if (!identities.success) return describeIssues('region-identities', identities.error);
  return {
    namespace,
    identity,
    listen,
    kubeconfig,
    lease,
    failovers,
    sharding,
    logins: { identities: identities.data, directory: read['region-token-dir'] },
    stores: installed,
    migrateFrom: read['migrate-from'],
    logLevel: read['log-level'],
    isObserver: read.observer,
    isFenceAgent: read['fence-agent'],
    probeImage: read['probe-image'],
    probePullSecret: read['probe-pull-secret'],
    downloadService: read['download-service'],
    access,
    notify: { receivers: receivers.data, access },
  };
}

/** @returns the flag values, or an error message */
function readFlags(args: readonly string[]) {
  const { leaseDuration, renewDeadline, retryPeriod } = DEFAULT_ELECTION_TIMING;
  try {
    return parseArgs({
      args: [...args],
      options: {
        namespace: { type: 'string' },
        store: { type: 'string' },
        'store-dir': { type: 'string' },
        'temporary-dirs': { type: 'string' },
        'migrate-from': { type: 'string' },
        listen: { type: 'string', default: ':8080' },
        identity: { type: 'string' },
        kubeconfig: { type: 'string' },
        'region-identities': { type: 'string', default: '{}' },
        'region-token-dir': { type: 'string', default: '/var/run/secrets/antipode.dev/regions' },
        observer: { type: 'boolean', default: false },
        'fence-agent': { type: 'boolean', default: false },
        'allow-recovery-region': { type: 'boolean', default: false },
        'allow-source-region': { type: 'boolean', default: false },
        administrators: { type: 'string', default: DEFAULT_ADMINISTRATORS.join(',') },
        'closed-regions': { type: 'boolean', default: false },
        'allowed-stores': { type: 'string' },
        'probe-image': { type: 'string', default: 'antipode' },
        'probe-pull-secret': { type: 'string' },
        'download-service': { type: 'string' },
        notify: { type: 'string', default: '[]' },
        'allowed-receivers': { type: 'string' },
        'failovers-at-once': { type: 'string', default: '30' },
        'failovers-per-hour': { type: 'string', default: '0' },
        shards: { type: 'string' },
        shard: { type: 'string' },
        'log-level': { type: 'string', default: 'info' },
        'lease-duration': { type: 'string', default: formatDuration(leaseDuration) },
        'lease-renew-deadline': { type: 'string', default: formatDuration(renewDeadline) },
        'lease-retry-period': { type: 'string', default: formatDuration(retryPeriod) },
        help: { type: 'boolean' },
      },
    }).values;
  } catch (error) {
    return error instanceof Error ? error.message : 'unreadable flags';
  }
}

/** The policy that results from the settings, for the operator and for `install`. An absent allowlist allows all, unless closed. */
export function accessPolicyOf(settings: AccessPolicy & { readonly namespace: string }): AccessPolicy {
  const { namespace, administrators, isClosed, stores, receivers } = settings;
  const absent = isClosed ? [] : undefined;
  return {
    administrators: [...new Set([...administrators, namespace])],
    isClosed,
    stores: stores ?? absent,
    receivers: receivers ?? absent,
  };
}

/** Parses an allowlist. @returns undefined if there is none, or a string that says what is wrong */
function allowedOf<Scoped>(
  flag: string,
  list: string | undefined,
  scoped: ZodType<Scoped>,
): readonly (string | Scoped)[] | string | undefined {
  if (list === undefined) return undefined;
  const written: unknown = /^\s*[[{]/.test(list) ? parseJson(list) : list.split(',');
  if (!Array.isArray(written)) return `--${flag} must be a JSON list, or locations separated by commas`;
  const entries: (string | Scoped)[] = [];
  for (const [index, entry] of written.entries()) {
    const parsed =
      typeof entry === 'string' ? { success: true as const, data: entry.trim() } : scoped.safeParse(entry);
    if (!parsed.success) return describeIssues(`${flag}[${index}]`, parsed.error);
    if (parsed.data !== '') entries.push(parsed.data);
  }
  return entries;
}

const describeIssues = (flag: string, { issues }: ZodError): string =>
  issues.map(({ path, message }) => `--${[flag, ...path].join('.')}: ${message}`).join('; ');

function parseStores(flags: Flags): InstalledStores | string {
  const volumes = { directory: flags['store-dir'], temporary: flags['temporary-dirs']?.split(',') };
  if (flags.store === undefined) return volumes;
  const parsed = store.safeParse(parseJson(flags.store) ?? null);
  if (!parsed.success) return describeIssues('store', parsed.error);
  return isBucket(parsed.data) && Object.keys(parsed.data).length === 1
    ? { ...volumes, bucket: parsed.data }
    : '--store must have exactly one of s3, azure and gcs';
}

function parseSharding(list: string | undefined, own: string | undefined): Sharding | string {
  const names = [...new Set(list?.split(',').map((name) => name.trim()))];
  const invalid = names.find((name) => !/^[a-z0-9]([-a-z0-9]{0,18}[a-z0-9])?$/.test(name));
  if (invalid !== undefined)
    return `--shards has "${invalid}": write up to 20 lower-case letters, digits and inner hyphens`;
  return own === undefined || names.includes(own)
    ? { names, own }
    : `--shard is "${own}": add it to --shards`;
}

const LIMIT_FLAGS = ['failovers-at-once', 'failovers-per-hour'] as const;

function parseFailovers(flags: Flags): FailoverLimits | string {
  const invalid = LIMIT_FLAGS.find((flag) => !/^\d+$/.test(flags[flag]));
  return invalid === undefined
    ? { atOnce: Number(flags['failovers-at-once']), perHour: Number(flags['failovers-per-hour']) }
    : `--${invalid} is "${flags[invalid]}": write a whole number, or 0 for no limit`;
}

function parseLease(flags: Flags): ElectionTiming | string {
  const leaseDuration = parseDuration(flags['lease-duration']);
  const renewDeadline = parseDuration(flags['lease-renew-deadline']);
  const retryPeriod = parseDuration(flags['lease-retry-period']);
  if (leaseDuration === undefined || renewDeadline === undefined || retryPeriod === undefined)
    return 'the --lease-… flags must be durations such as 15s';
  return leaseDuration > renewDeadline && renewDeadline > retryPeriod && retryPeriod > 0
    ? { leaseDuration, renewDeadline, retryPeriod }
    : '--lease-duration must exceed --lease-renew-deadline, which must exceed --lease-retry-period';
}
