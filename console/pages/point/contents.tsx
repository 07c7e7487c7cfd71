/** The changes since a recovery point, and a browser for the files of its PVCs. */

import { useState } from 'preact/hooks';
import { type FileEntry, parseFileList } from '../../../src/domain/data/mover/file-list.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { useAction, useLive } from '../../live/use-live.ts';
import { Button } from '../../parts/button.tsx';
import { Problem } from '../../parts/field.tsx';
import { size } from '../../parts/names.ts';
import { saveFile } from '../../parts/save-file.ts';
import { Cell, CompactTable, Row, RowName } from '../../parts/table.tsx';
import { formatTimestamps } from '../../parts/timestamp.ts';

const MAX_ROWS = 500;

interface Folder {
  readonly pvc: string;
  readonly path: string;
  readonly files: readonly FileEntry[];
}

const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';

interface Props {
  readonly scenario: ScenarioObject;
  readonly point: string;
  readonly pvcs: readonly string[];
}

export function Contents({ scenario, point, pvcs }: Props) {
  const { inspect } = useLive();
  const [shown, setShown] = useState<Folder | string>();
  const { run, isBusy: isReading, refusal: problem } = useAction();
  const reading = (work: () => Promise<void>) => (): void => run(work);
  const compare = reading(async () =>
    setShown(await (await inspect(scenario, point, { action: 'Diff' })).text()),
  );
  const list = (pvc: string, path: string) =>
    reading(async () => {
      const files = parseFileList(
        await (await inspect(scenario, point, { action: 'List', pvc, path })).text(),
      );
      // A link leads to another folder, or to one file in it.
      setShown({ pvc, path: files[0] === undefined ? path : parentOf(files[0].path), files });
    });
  const download = (pvc: string, path: string, name = nameOf(path)) =>
    reading(async () => saveFile(name, await inspect(scenario, point, { action: 'Download', pvc, path })));
  return (
    <>
      <div class="buttons">
        <Button onClick={compare}>Show changes since then</Button>
        {pvcs.map((pvc) => (
          <Button key={pvc} onClick={list(pvc, '/')}>{`Browse ${pvc}`}</Button>
        ))}
        <span class="why" role="status">
          {isReading && 'Reading…'}
        </span>
      </div>
      <Problem id="contents" text={problem} />
      {typeof shown === 'string' && <pre class="object-diff">{shown || 'No object has changed.'}</pre>}
      {typeof shown === 'object' && (
        <>
          <div class="buttons">
            <bdi>{`${shown.pvc}: ${shown.path}`}</bdi>
            {shown.path !== '/' && (
              <Button variant="plain" onClick={list(shown.pvc, parentOf(shown.path))}>
                Parent folder
              </Button>
            )}
            <Button
              variant="plain"
              onClick={download(shown.pvc, shown.path, `${nameOf(shown.path) || 'volume'}.tar`)}
            >
              Download folder
            </Button>
          </div>
          <CompactTable label="Files" head={['Name', 'Size', 'Modified']}>
            {shown.files.slice(0, MAX_ROWS).map(({ path, type, size: bytes, mtime, target }) => (
              <Row key={path}>
                <RowName>
                  <Button
                    variant="plain"
                    onClick={(type === 'dir' || type === 'symlink' ? list : download)(shown.pvc, path)}
                  >
                    <bdi>{`${nameOf(path)}${type === 'dir' ? '/' : ''}${target === undefined ? '' : ` → ${target}`}`}</bdi>
                  </Button>
                </RowName>
                <Cell label="Size">{type === 'file' ? size(bytes) : '–'}</Cell>
                <Cell label="Modified">{formatTimestamps(mtime)}</Cell>
              </Row>
            ))}
          </CompactTable>
          {shown.files.length > MAX_ROWS && (
            <p class="quiet">
              Showing {MAX_ROWS} of {shown.files.length}. <code>kubectl dr files</code> lists all.
            </p>
          )}
        </>
      )}
    </>
  );
}
