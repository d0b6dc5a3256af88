import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { argument } from '../cli/flags/input.ts';
import { tools } from '../cli/process/program.ts';
import { UsageError } from '../errors.ts';
import { type Result, value } from '../format/result.ts';

export const shells = ['bash', 'zsh', 'fish', 'powershell'] as const;

const shell = argument(
  shells.join(', '),
  (word) => {
    const found = shells.find((name) => name === word);
    if (found !== undefined) return found;
    throw new UsageError(`there is no completion for "${word}"`, { hint: `Supported shells: ${shells.join(', ')}.` });
  },
  shells,
);

export default class Completion extends BaseCommand<typeof Completion> {
  static override readonly section = 'help';
  static override summary = 'Prints the shell completion script for rabbitctl';
  static override needs: Needs = { via: 'local' };
  // A link with the name of a node tool may be the only rabbitctl on the PATH.
  static override inEveryTool = true;
  static override guide = 'docs/install.md';
  static override args = { shell };
  static override examples = [
    'eval "$(rabbitctl completion bash)"',
    'rabbitctl completion zsh > ~/.zfunc/_rabbitctl',
    'rabbitctl completion fish > ~/.config/fish/conf.d/rabbitctl.fish',
  ];

  override withoutSettings(): boolean {
    return true;
  }

  async run(): Promise<Result> {
    return value(scripts[this.args.shell].trimEnd());
  }
}

const linkNames = tools.join(' ');

/**
 * The scripts that `rabbitctl completion SHELL` prints. Each calls `rabbitctl __complete` and leaves the rest to its
 * shell. They also complete the links of `install-links`, recognised by the same target names as in install-links.ts.
 * Completion of actual node tools is unaffected.
 */
const scripts: Readonly<Record<(typeof shells)[number], string>> = {
  bash: `# bash completion for rabbitctl:  eval "$(rabbitctl completion bash)"
_rabbitctl() {
  local candidate files='' program=\${1/#\\~\\//$HOME/}
  COMPREPLY=()
  if [[ \${program##*/} == rabbitmq* ]] && ! _rabbitctl_links_to "$program"; then
    # The node tool, called by path: bash used the completion of the link of that name. Keep it, and offer files.
    [[ $program == */* ]] && return 0
    # The link was removed: let bash find another completion for this name.
    complete -r "$1"
    return 124
  fi
  # After a redirection, readline completes the file name.
  case \${COMP_WORDS[COMP_CWORD - 1]} in '<' | '>' | '>>' | '>|' | '&>' | '&>>') return ;; esac
  while IFS= read -r candidate; do
    case $candidate in
      :files | :directories) files=$candidate ;;
      *) COMPREPLY[\${#COMPREPLY[@]}]=$candidate ;;
    esac
  done < <("$program" __complete bash "\${COMP_LINE:0:COMP_POINT}" "$COMP_WORDBREAKS" 2>/dev/null </dev/null)
  # A value follows a key without a space.
  [[ \${COMPREPLY[0]-} == *[=:] ]] && compopt -o nospace 2>/dev/null
  # bash 3.2 has no compopt and always falls back to files. Returning its status 127 would discard the candidates.
  case $files in
    :directories) compopt +o default -o dirnames 2>/dev/null ;;
    :files)
      [[ \${#COMPREPLY[@]} == 0 ]] && return 0
      while IFS= read -r candidate; do COMPREPLY[\${#COMPREPLY[@]}]=$candidate; done < <(compgen -f -- "$2")
      compopt -o filenames 2>/dev/null
      ;;
    *) compopt +o default 2>/dev/null ;;
  esac
  return 0
}
_rabbitctl_links_to() {
  local file
  file=$(type -P -- "$1") && [[ -L $file ]] || return 1
  case $(readlink -- "$file") in */rabbitctl | */rabbitctl-linux-* | */rabbitctl/bin/run.js) return 0 ;; esac
  return 1
}
_rabbitctl_register() {
  local name
  complete -o bashdefault -o default -F _rabbitctl rabbitctl
  for name in ${linkNames}; do
    _rabbitctl_links_to "$name" && complete -o bashdefault -o default -F _rabbitctl "$name"
  done
  return 0
}
_rabbitctl_register
`,

  zsh: `#compdef rabbitctl -p rabbitmq*
# zsh completion for rabbitctl:  source <(rabbitctl completion zsh), or as _rabbitctl in a directory of $fpath
_rabbitctl() {
  local line files program="\${(Q)words[1]/#\\~\\//$HOME/}"
  local -a candidates before suffix
  if [[ \${program:t} == rabbitmq* ]]; then
    [[ \${\${commands[$program]:-$program}:A} == */(rabbitctl|rabbitctl-linux-*|rabbitctl/bin/run.js) ]] || return 1
    _compskip=all
  fi
  before=("\${(@Q)words[2,CURRENT-1]}")
  while IFS= read -r line; do
    case $line in
      (:files|:directories) files=$line ;;
      (*) candidates+=("$line") ;;
    esac
  done < <("$program" __complete zsh "=\${(Q)PREFIX}" "\${before[@]}" 2>/dev/null </dev/null)
  # A value follows a key without a space.
  [[ $candidates[1] == *(=|\\\\:) ]] && suffix=(-S '')
  (( $#candidates )) && _describe -t names rabbitctl candidates "\${suffix[@]}"
  # In --config=FILE, complete only FILE.
  [[ -n $files && $PREFIX == --*=* ]] && compset -P 1 '*='
  case $files in
    (:files) _files ;;
    (:directories) _files -/ ;;
  esac
}
if [[ $funcstack[1] == _rabbitctl ]]; then
  _rabbitctl "$@"
else
  compdef _rabbitctl rabbitctl -p 'rabbitmq*'
fi
`,

  fish: `# fish completion for rabbitctl:  rabbitctl completion fish | source
function __rabbitctl_complete
    set -l before (commandline -opc)
    set -l program (string replace -r '^~/' "$HOME/" -- $before[1])
    set -e before[1]
    set -l current (commandline -ct)
    for line in ($program __complete fish "=$current" $before 2>/dev/null </dev/null)
        switch $line
            case :files
                __rabbitctl_paths __fish_complete_path $current
            case :directories
                __rabbitctl_paths __fish_complete_directories $current
            case '*'
                printf '%s\\n' $line
        end
    end
end
# In --config=FILE, complete only FILE.
function __rabbitctl_paths
    set -l option (string match -r '^--[^=]+=' -- $argv[2]; or echo '')
    for path in ($argv[1] (string replace -r '^--[^=]+=' '' -- $argv[2]))
        printf '%s\\n' "$option$path"
    end
end
function __rabbitctl_is_linked
    set -l words (commandline -opc)
    set -l file (command -s -- $words[1])
    and string match -qr '/(rabbitctl|rabbitctl-linux-[^/]+|rabbitctl/bin/run\\.js)$' -- (realpath $file)
end
complete -c rabbitctl -f -a '(__rabbitctl_complete)'
complete${tools.map((tool) => ` -c ${tool}`).join('')} -n __rabbitctl_is_linked -f -a '(__rabbitctl_complete)'
`,

  powershell: `# PowerShell completion for rabbitctl:  rabbitctl completion powershell | Out-String | Invoke-Expression
$rabbitctlNames = @('rabbitctl') + @(Get-Command -Name @('${tools.join("', '")}') -CommandType Application -ErrorAction Ignore |
    Where-Object { (Get-Item -LiteralPath $_.Source).Target -match '[\\\\/](rabbitctl|rabbitctl-linux-[^\\\\/]+|rabbitctl[\\\\/]bin[\\\\/]run\\.js)$' } |
    ForEach-Object { $_.Name })
Register-ArgumentCompleter -Native -CommandName $rabbitctlNames -ScriptBlock {
    param($wordToComplete, $commandAst, $cursorPosition)
    $program = $commandAst.GetCommandName()
    # PowerShell before 7.3 drops empty arguments to a program and splits those with double quotes.
    $before = @($commandAst.CommandElements | Select-Object -Skip 1 | Where-Object { $_.Extent.EndOffset -lt $cursorPosition } | ForEach-Object {
        $word = if ($_ -is [System.Management.Automation.Language.StringConstantExpressionAst]) { $_.Value } else { $_.ToString() }
        if ($word) { $word -replace '"' } else { ' ' }
    })
    # The word includes its quotes; the closing one may be missing.
    $current = $wordToComplete -replace '^[''"]|[''"]$' -replace "''", "'" -replace '\`(.)', '$1'
    $exitCode = $global:LASTEXITCODE
    $lines = @(& $program __complete powershell "=$current" @before 2>$null)
    $global:LASTEXITCODE = $exitCode
    # If the completer returns nothing, PowerShell offers files.
    if ($lines.Count -eq 0) { return '' }
    # In --config=FILE, complete only FILE.
    $option = if ($wordToComplete -match '^--[^=]+=') { $Matches[0] } else { '' }
    $path = $wordToComplete.Substring($option.Length)
    foreach ($line in $lines) {
        if ($line -in ':files', ':directories') {
            [System.Management.Automation.CompletionCompleters]::CompleteFilename($path) |
                Where-Object { $line -eq ':files' -or $_.ResultType -eq 'ProviderContainer' } |
                ForEach-Object {
                    [System.Management.Automation.CompletionResult]::new($option + $_.CompletionText, $_.ListItemText, $_.ResultType, $_.ToolTip)
                }
            continue
        }
        $word, $description = $line -split "\`t", 2
        # A CompletionResult cannot be empty.
        if (-not $word) { continue }
        if (-not $description) { $description = $word }
        $text = if ($word -cmatch '^[A-Za-z0-9_.:/=+-][A-Za-z0-9_@.:/=+-]*$') { $word } else {
            # PowerShell also treats typographic quotes as quotes.
            "'" + [System.Management.Automation.Language.CodeGeneration]::EscapeSingleQuotedStringContent($word) + "'"
        }
        [System.Management.Automation.CompletionResult]::new($text, $word, 'ParameterValue', $description)
    }
}
`,
};
