/** A browser for the files of one PVC in a recovery point. */
import { useEffect, useState } from 'preact/hooks';
import { formatBytes } from '../../../src/domain/base/progress.ts';
import { type FileEntry, parseFileList } from '../../../src/domain/data/mover/file-list.ts';
import type { PvcEntry } from '../../../src/domain/data/points/point-contents.ts';
import { pvcNameFromKey } from '../../../src/domain/data/volumes/unprotected.ts';
import { useAction } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { ErrorMessage } from '../../parts/notice.tsx';
import { saveFile } from '../../parts/save-file.ts';
import { CompactTable } from '../../parts/table.tsx';
import { formatTimestamps } from '../../parts/timestamp.ts';
import type { PointActions } from './actions.ts';

const MAX_ROWS = 500;

const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';

interface Props extends PointActions {
  readonly entry: PvcEntry;
  /** Files can be put back only into a PVC that exists. */
  readonly isDeleted: boolean;
}

export function Files({ entry, isDeleted, inspect, confirm }: Props) {
  const pvc = pvcNameFromKey(entry.claim);
  const [folder, setFolder] = useState('/');
  const [files, setFiles] = useState<readonly FileEntry[]>([]);
  const { run, isBusy, refusal } = useAction();
  const list = (path: string): void =>
    run(async () => {
      const found = parseFileList(await (await inspect({ action: 'List', pvc, path })).text());
      // A link leads to another folder, or to one file in it.
      setFolder(found[0] === undefined ? path : parentOf(found[0].path));
      setFiles(found);
    });
  const download = (path: string, name = nameOf(path)): void =>
    run(async () => saveFile(name, await inspect({ action: 'Download', pvc, path })));
  const putBack = (path: string): void => confirm({ objects: [entry.claim], path });
  useEffect(() => list('/'), []);
  return (
    <>
      <div class="buttons">
        <bdi>{`${pvc}: ${folder}`}</bdi>
        <Button variant="plain" onClick={() => list(parentOf(folder))}>
          {folder === '/' ? 'Reload' : 'Parent folder'}
        </Button>
        <Button variant="plain" onClick={() => download(folder, `${nameOf(folder) || 'volume'}.tar`)}>
          Download folder
        </Button>
        <span class="why" role="status">
          {isBusy && 'Reading…'}
        </span>
      </div>
      <ErrorMessage text={refusal} />
      <CompactTable
        label="Files"
        rows={files.slice(0, MAX_ROWS)}
        rowKey={({ path }) => path}
        last="buttons"
        columns={{
          Name: ({ path, type, target }) => (
            <Button
              variant="plain"
              onClick={() => (type === 'dir' || type === 'symlink' ? list : download)(path)}
            >
              <bdi>{`${nameOf(path)}${type === 'dir' ? '/' : ''}${target === undefined ? '' : ` → ${target}`}`}</bdi>
            </Button>
          ),
          Size: (file) => (file.type === 'file' ? formatBytes(file.size) : '–'),
          Modified: ({ mtime }) => formatTimestamps(mtime),
          Actions: ({ path }) =>
            !isDeleted && (
              <Button variant="plain" aria-label={`Put back ${nameOf(path)}`} onClick={() => putBack(path)}>
                Put back…
              </Button>
            ),
        }}
      />
      {files.length > MAX_ROWS && (
        <p class="quiet">
          Showing {MAX_ROWS} of {files.length}. <code>kubectl dr files</code> lists all.
        </p>
      )}
    </>
  );
}
