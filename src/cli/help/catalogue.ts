/** The task, summary and examples of each command, in the order of the help. A test parses every example. */

/** The arguments exclude the program's name. */
export type Example = readonly [purpose: string, args: string];
type Entry = readonly [summary: string, ...examples: Example[]];

const STORE = '--store s3://backups/antipode --key recovery.key';
const REGION_STATUS: Example = ['See what would return if eu-west failed now', 'region status eu-west -A'];
const REGION_FAILOVER: Example = ['Fail over every application in eu-west', 'region failover eu-west -A'];
const STATUS: Example = ['See what needs attention', 'status -A'];
const CREATE_KEY: Example = ['Create the key; keep the file outside the clusters', 'key create recovery.key'];
const TEST_RECEIVERS: Example = ['Test the default receivers', 'notify test'];

/** Entries by task and command. The empty command is the main page. */
export const CATALOGUE: Readonly<Record<string, Readonly<Record<string, Entry>>>> = {
  'Set up': {
    '': ['', STATUS, REGION_FAILOVER],
    scan: [
      "List a cluster's applications and their data",
      ['Print a DRPolicy for a cluster', 'scan --context eu-west -o policy'],
    ],
    install: [
      'Install or upgrade Antipode in all clusters',
      [
        'Protect eu-west, with the operator in the current context',
        'install --source eu-west --recovery eu-north --store s3://points --image example.com/antipode',
      ],
      ['Upgrade', 'install --source eu-west --recovery eu-north'],
    ],
    uninstall: [
      'Remove Antipode, and keep data and fences',
      ['List what would be removed', 'uninstall --source eu-west --recovery eu-north --dry-run'],
    ],
    plan: [
      'Preview a change to a scenario or policy',
      ['Check a file before you apply it', 'plan -f shop.yaml'],
    ],
    key: ['Manage the recovery key', CREATE_KEY],
    'key create': ['Create and install a key', CREATE_KEY],
    'key install': [
      'Install an existing key',
      ['Give a rebuilt cluster the saved key', 'key install recovery.key'],
    ],
    'key rotate': [
      'Use a new key for new recovery points',
      ['Write the new and earlier keys to a new file', 'key rotate recovery-2.key'],
    ],
    'key trust': [
      'Allow an unsigned point to be restored',
      ['Trust a point from before the key existed', 'key trust sha256:DIGEST'],
    ],
    notify: ['Check the notification receivers', TEST_RECEIVERS],
    'notify test': [
      'Send a test message',
      TEST_RECEIVERS,
      ["Test one scenario's receivers", 'notify test shop -n dr'],
    ],
    completion: [
      'Print a shell completion script',
      ['Print the script for your profile to source', 'completion bash'],
    ],
  },
  'Check protection': {
    status: [
      'Show regions and scenarios, most urgent first',
      STATUS,
      ['Follow one scenario', 'status shop --watch'],
    ],
    doctor: [
      'Check the installation and suggest fixes',
      ['Also check your copy of the key', 'doctor --key recovery.key'],
      ['Save a file for a bug report', 'doctor --bundle'],
    ],
    console: ['Open the web console', ['Serve it on a fixed port', 'console --port 8080 --no-open']],
    graph: [
      'Show protected objects in restore order',
      ['List them', 'graph shop'],
      ['Print a diagram', 'graph shop -o mermaid'],
    ],
    test: [
      'Run a DR test in isolated namespaces',
      ['Keep the copy if the test fails', 'test shop -n dr --keep-failed-for 4h'],
    ],
    report: [
      'Show, download or verify a report',
      ['Show the result; kubectl get drx -A lists the names', 'report EXECUTION'],
      ['Save the signed report here', 'report EXECUTION --download .'],
    ],
    'report verify': [
      "Verify a report file's signature",
      ['Check it against a known key', 'report verify report.json --key public.pem'],
    ],
  },
  'Fail over and back': {
    region: ['Connect, preview, test or move a whole region', REGION_STATUS, REGION_FAILOVER],
    'region add': [
      'Connect a cluster, or update its settings',
      ['Connect eu-west to the operator in the current context', 'region add eu-west --context eu-west'],
    ],
    'region connect': [
      'Give a recovery region a new cluster',
      ['Use the context spare as the standby', 'region connect eu-west-2 --recovery spare'],
    ],
    'region disconnect': [
      'Stop using a recovery cluster',
      ['Clean it up before you delete it', 'region disconnect eu-west-2 --recovery spare'],
    ],
    'region status': ['Predict a failover of the region', REGION_STATUS],
    'region audit': [
      'Print a report for auditors',
      ['Cover the last year', 'region audit eu-west -A --since 365d'],
    ],
    'region test': [
      'Test all applications together',
      ['Test the scenarios in namespace dr', 'region test eu-west -n dr'],
    ],
    'region failover': [
      'Recover all applications after an outage',
      REGION_FAILOVER,
      ['Start with some of them', 'region failover eu-west -n dr --only shop,payments'],
    ],
    'region switchover': [
      'Move all applications out, without data loss',
      ['Empty eu-west before maintenance', 'region switchover eu-west -A'],
    ],
    'region failback': [
      'Move all applications back, without data loss',
      ['Return to eu-west', 'region failback eu-west -A'],
    ],
    failover: [
      'Recover an application in the other region',
      ['Review the expected loss, then confirm', 'failover shop -n dr'],
      ['In a script, name the region to leave', 'failover shop -n dr --from eu-west --yes'],
    ],
    switchover: [
      'Move to the recovery region without data loss',
      ['Move before maintenance', 'switchover shop -n dr --reason "cluster upgrade"'],
    ],
    failback: [
      'Move back to the primary region without data loss',
      ['Return after an outage', 'failback shop -n dr'],
    ],
    open: [
      'Choose the active region and fence the other',
      ['Activate eu-west with the data that it has', 'open shop eu-west -n dr'],
    ],
  },
  'Control a running execution': {
    approve: ['Let a waiting execution start', ['Approve an automatic failover', 'approve shop -n dr']],
    'switch-dns': [
      'Approve the DNS cutover',
      ['Send traffic to the recovered application', 'switch-dns shop -n dr'],
    ],
    pause: ['Start no further steps', ["Pause shop's execution", 'pause shop -n dr']],
    resume: ['Continue after a pause', ["Resume shop's execution", 'resume shop -n dr']],
    retry: ['Retry the failed steps', ['Retry after fixing the cause', 'retry shop -n dr']],
    skip: ['Skip a step', ['Continue without a step', 'skip shop STEP -n dr --comment "restored manually"']],
    cancel: ['Stop the execution', ["Cancel shop's execution", 'cancel shop -n dr']],
  },
  'Restore objects and files': {
    points: [
      'List recovery points',
      ["List one scenario's points", 'points shop'],
      ['List all points, without a cluster', `points ${STORE}`],
    ],
    capture: [
      'Capture a recovery point now',
      ['Keep a named point', 'capture shop -n dr --name before-upgrade --keep'],
    ],
    diff: [
      'Show how objects have changed since a point',
      ['Compare with two hours ago', 'diff shop --at "2h ago"'],
    ],
    files: [
      "List a PVC's files in a point",
      ['List a folder as it was', 'files shop shop/uploads invoices --at "2h ago"'],
    ],
    download: [
      'Download a file or folder from a point',
      ['Save a deleted file', 'download shop shop/uploads invoices/42.pdf --at "2h ago"'],
    ],
    restore: [
      'Restore objects, files or PVCs in the active region',
      ['Restore one object', 'restore shop ConfigMap/shop/settings -n dr --at "2h ago"'],
      ['Put a file back', 'restore shop pvc/shop/uploads -n dr --path invoices/42.pdf --at "2h ago"'],
      ["Replace a PVC's data", 'restore shop pvc/shop/uploads -n dr --in-place --at "2h ago"'],
    ],
    'open-database': [
      'Start one database as it was, isolated',
      ['Read a dropped table', 'open-database shop shop-data/data-db-0 -n dr --at "2h ago"'],
    ],
    undo: ['Undo a restore of files or PVCs', ['Use the name that restore printed', 'undo EXECUTION -n dr']],
  },
  'Recover without the operator': {
    recover: [
      'Fail over from the store into a cluster',
      ['Recover one application', `recover dr/shop --context eu-north ${STORE}`],
      ['Recover a whole region', `recover eu-west --all --context eu-north ${STORE}`],
    ],
    export: [
      'Write a point as YAML and as a Velero backup',
      ['Export the newest point', `export dr/shop --to shop ${STORE}`],
    ],
    undelete: [
      'Bring back deleted points in a versioned bucket',
      ["Undelete shop's points", `undelete dr/shop ${STORE}`],
    ],
    restic: [
      'Print the restic command that restores a PVC',
      [
        'Use a saved scenario instead of a cluster',
        'restic shop shop/uploads --key recovery.key -f shop.yaml',
      ],
    ],
  },
};
