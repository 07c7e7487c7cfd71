/**
 * Formats a notification for Slack and Teams. Its text includes output from clusters, so it goes only into fields that
 * are not interpreted as markup and cannot mention anyone. Pure.
 */
import { truncate } from '../../../api/truncate.ts';
import { factsOf } from './catalogue.ts';
import type { Notice } from './notification.ts';

/** Slack rejects a message with a longer header or section. Teams allows more. */
const MAX_HEADING_LENGTH = 150;
const MAX_PARAGRAPH_LENGTH = 3000;

function partsOf(notice: Notice) {
  const { title, severity } = factsOf(notice);
  const subject = notice.scenario ?? notice.region ?? 'Antipode';
  return {
    severity,
    heading: truncate(`[${severity}] ${title}: ${subject}`, MAX_HEADING_LENGTH),
    paragraphs: [notice.summary, notice.action].map((text) => truncate(text, MAX_PARAGRAPH_LENGTH)),
  };
}

/** The body for an incoming webhook. `text` is shown in push notifications. */
export function slackMessageOf(notice: Notice) {
  const { heading, paragraphs } = partsOf(notice);
  const block = (type: string, text: string) => ({ type, text: { type: 'plain_text', text, emoji: false } });
  return {
    text: notice.summary.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;'),
    mrkdwn: false,
    blocks: [block('header', heading), ...paragraphs.map((text) => block('section', text))],
  };
}

const COLOURS = { critical: 'Attention', warning: 'Warning', info: 'Default' } as const;

/** The body for the Workflows trigger "When a Teams webhook request is received". */
export function teamsMessageOf(notice: Notice) {
  const { severity, heading, paragraphs } = partsOf(notice);
  // Unlike a TextBlock, a TextRun does not render Markdown.
  const block = (run: object) => ({ type: 'RichTextBlock', inlines: [{ type: 'TextRun', ...run }] });
  const content = {
    $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
    type: 'AdaptiveCard',
    version: '1.2',
    body: [
      block({ text: heading, weight: 'Bolder', size: 'Medium', color: COLOURS[severity] }),
      ...paragraphs.map((text) => block({ text })),
    ],
  };
  return {
    type: 'message',
    attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', contentUrl: null, content }],
  };
}
