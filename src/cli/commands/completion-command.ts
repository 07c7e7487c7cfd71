/** `antipode completion`: prints a shell completion script. */
import { Argument } from 'commander';
import type { AddCommand } from '../connection/with-objective.ts';
import { done } from '../output/outcome.ts';
import { COMPLETE } from './completion.ts';

const SHELLS = ['bash', 'zsh', 'fish'] as const;
type Shell = (typeof SHELLS)[number];

// Each script calls the program. The last output line tells the shell whether to complete file names too.
const SCRIPTS: Readonly<Record<Shell, string>> = {
  bash: `_antipode() {
  local line last=
  COMPREPLY=()
  while IFS= read -r line; do
    case $line in
      :*) last=$line ;;
      *) COMPREPLY+=("\${line%%$'\\t'*}") ;;
    esac
  done < <(antipode ${COMPLETE} "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
  if [ "$last" = :0 ]; then compopt -o default 2>/dev/null; fi
}
complete -F _antipode antipode
`,
  zsh: `#compdef antipode
_antipode() {
  local line last
  local -a found
  while IFS= read -r line; do
    case $line in
      :*) last=$line ;;
      *) found+=("\${\${line//:/\\\\:}/$'\\t'/:}") ;;
    esac
  done < <(antipode ${COMPLETE} "\${(@)words[2,CURRENT]}" 2>/dev/null)
  if [[ $last == :0 ]]; then _files; else _describe antipode found; fi
}
compdef _antipode antipode
`,
  fish: `function __antipode_complete
  set -l words (commandline -opc)
  set -l last (commandline -ct)
  for line in (antipode ${COMPLETE} $words[2..-1] "$last" 2>/dev/null)
    switch $line
      case ':0'
        __fish_complete_path "$last"
      case ':*'
      case '*'
        echo $line
    end
  end
end
complete -c antipode -f -a '(__antipode_complete)'
`,
};

export const addCompletionCommand: AddCommand = (program, _, ended) => {
  program
    .command('completion')
    .description('Print a shell completion script')
    .addArgument(new Argument('<shell>', 'the shell').choices(SHELLS))
    .action((shell: Shell) => ended(done(SCRIPTS[shell])));
};
