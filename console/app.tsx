/** The frame of every page: navigation, connection status and the notice about failed regions. */
import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { UNVERIFIED } from '../src/domain/executions/liveness/liveness.ts';
import { isDown } from '../src/domain/views/overview/outage.ts';
import { logOut } from './live/session.ts';
import { useWorld } from './live/use-live.ts';
import type { World } from './live/world.ts';
import { Execution } from './pages/execution/execution.tsx';
import { Overview } from './pages/overview/overview.tsx';
import { Region } from './pages/region/region.tsx';
import { Scenario } from './pages/scenario/scenario.tsx';
import { Change, Wizard } from './pages/wizard/wizard.tsx';
import { Button } from './parts/button.tsx';
import { Paragraphs, StaleNotice } from './parts/notice.tsx';
import { Title } from './parts/section.tsx';
import { State } from './parts/state.tsx';
import { clock } from './parts/timestamp.ts';
import { type Route, routeOf } from './route.ts';

/** Keeps the listener of the first render. */
const useWindowEvent = (type: keyof WindowEventMap, listener: () => void): void =>
  useEffect(() => {
    addEventListener(type, listener);
    return () => removeEventListener(type, listener);
  }, []);

/**
 * Moves the focus to the heading after navigation, as a full page load would. If the content arrives later with
 * another heading, the focus follows it, unless the user has interacted with the page in the meantime.
 * @param place identifies the page; a change counts as navigation
 */
function useHeading(place: string): void {
  const before = useRef(place);
  const isWanted = useRef(false);
  const leave = () => (isWanted.current = false);
  useWindowEvent('keydown', leave);
  useWindowEvent('pointerdown', leave);
  // Runs after every render, because any render may replace the heading.
  useEffect(() => {
    const isNew = before.current !== place;
    before.current = place;
    if (isNew) {
      isWanted.current = true;
      scrollTo(0, 0);
    }
    const isNowhere = document.activeElement === null || document.activeElement === document.body;
    if (isNew || (isWanted.current && isNowhere)) document.querySelector<HTMLElement>('h1')?.focus();
  });
}

export function App() {
  const world = useWorld();
  const route = useRoute();
  const failedRegions = world.regions.filter((region) => isDown(region, world.now)).map(({ name }) => name);
  const isStale = world.liveness?.state === 'Stale';
  // A layout effect, because a background tab paints late and its title must show an outage at once.
  useLayoutEffect(() => {
    const subject =
      failedRegions.length > 0 ? `${failedRegions.join(', ')} is down` : 'name' in route ? route.name : '';
    document.title = [isStale && 'Stale', subject, 'Antipode'].filter(Boolean).join(' – ');
  });
  return (
    <>
      <a class="skip-link" href="#main" onClick={skipToContent}>
        Skip to content
      </a>
      <header class="top">
        <b class="brand">Antipode</b>
        <nav aria-label="Main">
          <a href="#/" aria-current={'name' in route || route.page === 'new' ? undefined : 'page'}>
            Overview
          </a>
          <a href="#/new" aria-current={route.page === 'new' ? 'page' : undefined}>
            New scenario
          </a>
        </nav>
        {failedRegions.length > 0 && 'name' in route && (
          <a class="lost-note" href="#/">
            {failedRegions.join(', ')} is down
          </a>
        )}
        <ConnectionStatus world={world} />
        <Account world={world} />
      </header>
      <main id="main" class={isStale ? 'stale' : undefined}>
        <StaleNotice />
        {world.liveness?.state === 'Unknown' && world.connectionError === undefined && (
          <p class="quiet">The console {UNVERIFIED}.</p>
        )}
        <Notices world={world} />
        {!world.isListed || world.liveness === undefined ? (
          <Title>Reading the cluster…</Title>
        ) : world.areScenariosKnown ? (
          <Page route={route} />
        ) : (
          <Unreadable isConnected={world.connectionError === undefined} />
        )}
      </main>
    </>
  );
}

/** Takes the place of every page, since each would state that nothing is protected. */
const Unreadable = ({ isConnected }: { isConnected: boolean }) => (
  <header class="page-head">
    <Title>The scenarios cannot be read</Title>
    <p hidden={!isConnected}>
      If you may read only one namespace, name it: run <code>kubectl dr console -n NAMESPACE</code>, or enter
      it when you log in.
    </p>
  </header>
);

function Page({ route }: { route: Route }): ComponentChildren {
  switch (route.page) {
    case 'scenario':
    case 'failover':
      return <Scenario key={`${route.namespace}/${route.name}`} {...route} />;
    case 'execution':
      return <Execution key={`${route.namespace}/${route.name}`} {...route} />;
    case 'new':
      return <Wizard key="new" step={route.step} />;
    case 'change':
      return <Change key={`${route.namespace}/${route.name}`} {...route} />;
    case 'region':
      return <Region key={route.name} name={route.name} />;
    case 'overview':
      return <Overview />;
  }
}

/** The address of the page itself, without any dialog that is open on it. */
const pageAddress = (hash: string): string => (hash || '#/').replace('/failover/', '/scenario/');

/** The URL hash is the only navigation state. */
function useRoute(): Route {
  const [hash, setHash] = useState(location.hash);
  useWindowEvent('hashchange', () => setHash(location.hash));
  useHeading(pageAddress(hash));
  return routeOf(hash);
}

/** The hash is used for routing, so the skip link moves the focus with a script. */
function skipToContent(event: Event): void {
  event.preventDefault();
  document.querySelector<HTMLElement>('h1')?.focus();
}

const Account = ({ world: { session } }: { world: World }) =>
  session?.user === undefined ? null : (
    <span class="account">
      <span class="hidden">Logged in as </span>
      <bdi>{session.user.name}</bdi>
      {session.user.canLogOut && (
        <Button variant="plain" onClick={() => void logOut()}>
          Log out
        </Button>
      )}
    </span>
  );

const ConnectionStatus = ({ world }: { world: World }) => (
  <span class={world.connectionError === undefined ? 'fresh' : 'fresh cut'}>
    {world.session?.context !== undefined && (
      <span class="context">
        <span class="hidden">Context </span>
        <bdi>{world.session.context}</bdi>
      </span>
    )}
    <Freshness world={world} />
  </span>
);

function Freshness({ world: { connectionError, liveness, now } }: { world: World }) {
  if (connectionError !== undefined) return <State mark="warn">Not live since {clock(now)} UTC</State>;
  if (liveness === undefined) return null;
  if (liveness.state === 'Stale') return <State mark="bad">Stale</State>;
  if (liveness.state === 'Unknown') return <State mark="none">Not verified, {clock(now)} UTC</State>;
  return (
    <span>
      <i aria-hidden="true" />
      Live, {clock(now)} UTC
    </span>
  );
}

const Notices = ({ world: { connectionError, now, remarks } }: { world: World }) => (
  <div role="status" class={connectionError !== undefined || remarks.length > 0 ? 'notice' : ''}>
    {connectionError !== undefined && (
      <p>
        No connection to the {connectionError.to} ({connectionError.why}). This page shows the state at{' '}
        {clock(now)} UTC, and keeps trying to reconnect. Running executions are not affected by this
        connection.{' '}
        {connectionError.to === 'cluster' ? (
          <>
            If the cluster itself is lost, use emergency recovery: <code>kubectl dr recover --help</code>
          </>
        ) : (
          <>
            If <code>kubectl dr console</code> has stopped, run it again and open the address that it prints.
          </>
        )}
      </p>
    )}
    {connectionError === undefined && <Paragraphs texts={remarks} />}
  </div>
);
