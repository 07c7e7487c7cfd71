import { expect, it } from 'vitest';
import { slackMessageOf, teamsMessageOf } from './formats.ts';
import type { Notice } from './notification.ts';

const summary = '<!channel> *a* & [b](https://example.com)';
const notice: Notice = {
  id: 'a',
  event: 'RPOMissed',
  source: '/',
  since: '',
  scenario: `dr/${'s'.repeat(253)}`,
  summary,
  action: 'x'.repeat(5000),
};

it('a Slack message interprets no markup, and fits the limits of its blocks', () => {
  const { text, blocks } = slackMessageOf(notice);
  expect(text).toBe('&lt;!channel&gt; *a* &amp; [b](https://example.com)');
  expect(blocks[1]?.text).toMatchObject({ type: 'plain_text', text: summary });
  expect(blocks.map((block) => block.text.text.length)).toEqual([150, summary.length, 3000]);
});

it('a Teams card interprets no Markdown', () => {
  expect(teamsMessageOf(notice).attachments[0]?.content.body[1]?.inlines).toEqual([
    { type: 'TextRun', text: summary },
  ]);
});
