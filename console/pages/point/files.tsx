/** A browser for the files of one PVC in a recovery point. */
import { useEffect, useState } from 'preact/hooks';
import { type FileEntry, parseFileList } from '../../../src/domain/data/mover/file-list.ts';
import type { PvcEntry } from '../../../src/domain/data/points/point-contents.ts';
import { pvcNameFromKey } from '../../../src/domain/data/volumes/unprotected.ts';
import { useAction } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { size } from '../../parts/names.ts';
import { ErrorMessage } from '../../parts/notice.tsx';
import { saveFile } from '../../parts/save-file.ts';
import { Cell, CompactTable, Row, RowName } from '../../parts/table.tsx';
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
      <CompactTable label="Files" head={['Name', 'Size', 'Modified', 'Actions']}>
        {files.slice(0, MAX_ROWS).map(({ path, type, size: bytes, mtime, target }) => (
          <Row key={path}>
            <RowName>
              <Button
                variant="plain"
                onClick={() => (type === 'dir' || type === 'symlink' ? list(path) : download(path))}
              >
                <bdi>{`${nameOf(path)}${type === 'dir' ? '/' : ''}${target === undefined ? '' : ` → ${target}`}`}</bdi>
              </Button>
            </RowName>
            <Cell label="Size">{type === 'file' ? size(bytes) : '–'}</Cell>
            <Cell label="Modified">{formatTimestamps(mtime)}</Cell>
            <Cell>
              {!isDeleted && (
                <Button
                  variant="plain"
                  aria-label={`Put back ${nameOf(path)}`}
                  onClick={() => confirm({ objects: [entry.claim], path })}
                >
                  Put back…
                </Button>
              )}
            </Cell>
          </Row>
        ))}
      </CompactTable>
      {files.length > MAX_ROWS && (
        <p class="quiet">
          Showing {MAX_ROWS} of {files.length}. <code>kubectl dr files</code> lists all.
        </p>
      )}
    </>
  );
}
