/** The page for an object that does not exist: it was deleted, or has not been created yet. */
import { Title } from '../parts/section.tsx';

export const Missing = ({ what, namespace, name }: { what: string; namespace: string; name: string }) => (
  <header class="page-head">
    <Title>
      {what} {name} not found
    </Title>
    <p>
      It does not exist in namespace <bdi>{namespace}</bdi>, or has not been created yet.{' '}
      <a href="#/">See all scenarios</a>
    </p>
  </header>
);
