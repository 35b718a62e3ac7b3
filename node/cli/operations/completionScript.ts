/** Shell completion scripts, generated from the command tree so that they stay current. */
import type { Command } from "commander";
import { publicCommands } from "../help/overview.ts";

interface Node {
	/** Command words after `althing`, joined by a space; empty for the root. */
	readonly words: string;
	readonly children: readonly { name: string; description: string }[];
	readonly options: readonly { name: string; description: string }[];
	/** The command that lists the possible values of the first argument. */
	readonly lists: string | undefined;
}

/** For each argument name, the command whose first column lists the possible values. */
const LISTS: Readonly<Record<string, string>> = {
	job: "job ls",
	request: "federation pending",
	account: "budget tree",
	dataset: "data ls",
};
/** Global options that select the node. */
const NODE_OPTIONS = "--data-dir --socket --url --token-file";

export function completionScript(program: Command, shell: "bash" | "zsh" | "fish"): string {
	const nodes = [...walk(program, "")];
	return { bash, zsh, fish }[shell](nodes, valueOptions(program));
}

/** Returns the options that consume the next word as their value. */
function valueOptions(program: Command): string {
	const names = new Set<string>();
	const collect = (command: Command): void => {
		for (const { long, required, optional } of command.options)
			if (typeof long === "string" && (required || optional)) names.add(long);
		command.commands.forEach(collect);
	};
	collect(program);
	return [...names].join(" ");
}

function* walk(command: Command, words: string): Generator<Node> {
	const own = command.options
		.filter(({ hidden }) => !hidden)
		.map((option) => ({
			name: option.long ?? option.flags,
			description: option.description,
		}));
	const children = publicCommands(command).map((child) => ({
		name: child.name(),
		description: child.description(),
	}));
	const lists = LISTS[command.registeredArguments[0]?.name() ?? ""];
	yield { words, children, options: [...own, { name: "--help", description: "show help" }], lists };
	for (const child of command.commands)
		for (const name of [child.name(), ...child.aliases()])
			yield* walk(child, words === "" ? name : `${words} ${name}`);
}

/** Returns a command's completions. The root's options are valid for every command. */
function words(nodes: readonly Node[], node: Node): string[] {
	const root = nodes[0]?.options ?? [];
	const options = new Set([...node.options, ...root].map((option) => option.name));
	return [...node.children.map((child) => child.name), ...options];
}

const groups = (nodes: readonly Node[]) =>
	nodes.filter((node) => node.words !== "" && node.children.length > 0).map((node) => node.words);

function bash(nodes: readonly Node[], valued: string): string {
	const cases = nodes.map(
		(node) =>
			`\t\t"${node.words}") candidates="${words(nodes, node).join(" ")}"${node.lists === undefined ? "" : ` lists="${node.lists}"`} ;;`,
	);
	return `# bash completion of althing
_althing() {
	local current="\${COMP_WORDS[COMP_CWORD]}" path="" word candidates lists="" index
	local -a node=()
	for ((index = 1; index < COMP_CWORD; index++)); do
		word="\${COMP_WORDS[index]}"
		if [[ " ${valued} " == *" $word "* ]]; then
			index=$((index + 1))
			# xargs removes the quotes and backslashes of a path with spaces, and evaluates nothing.
			[[ " ${NODE_OPTIONS} " == *" $word "* ]] &&
				node+=("$word" "$(xargs printf %s <<<"\${COMP_WORDS[index]}" 2>/dev/null)")
			continue
		fi
		[[ "$word" == -* ]] && continue
		case "$path" in
			""${groups(nodes)
				.map((group) => ` | "${group}"`)
				.join("")}) path="\${path:+$path }$word" ;;
		esac
	done
	# The word before is an option that wants a value: a file, as far as anybody knows.
	((index > COMP_CWORD)) && { COMPREPLY=(); return; }
	case "$path" in
${cases.join("\n")}
		*) candidates="" ;;
	esac
	if [[ -n "$lists" && "$current" != -* ]]; then
		candidates="$(althing "\${node[@]}" $lists 2>/dev/null | awk 'NR > 1 { print $1 }')"
	fi
	COMPREPLY=($(compgen -W "$candidates" -- "$current"))
}
complete -o default -F _althing althing
`;
}

function zsh(nodes: readonly Node[], valued: string): string {
	const cases = nodes.map(
		(node) =>
			`\t\t"${node.words}") candidates=(${words(nodes, node).join(" ")})${node.lists === undefined ? "" : ` lists=(${node.lists})`} ;;`,
	);
	return `#compdef althing
# zsh completion of althing
_althing() {
	local path_words="" word index
	local -a candidates lists node
	for ((index = 2; index < CURRENT; index++)); do
		word="\${words[index]}"
		if [[ " ${valued} " == *" $word "* ]]; then
			((index++))
			[[ " ${NODE_OPTIONS} " == *" $word "* ]] && node+=("$word" "\${(Q)words[index]}")
			continue
		fi
		[[ "$word" == -* ]] && continue
		case "$path_words" in
			""${groups(nodes)
				.map((group) => `|"${group}"`)
				.join("")}) path_words="\${path_words:+$path_words }$word" ;;
		esac
	done
	((index > CURRENT)) && { _files; return; }
	case "$path_words" in
${cases.join("\n")}
		*) candidates=() ;;
	esac
	if (($#lists)); then
		candidates+=(\${(f)"$(althing $node $lists 2>/dev/null | awk 'NR > 1 { print $1 }')"})
	fi
	compadd -a candidates
	_files
}
# From a folder in fpath, zsh runs this file as the function itself.
if [[ "$funcstack[1]" == _althing ]]; then _althing "$@"; else compdef _althing althing; fi
`;
}

function fish(nodes: readonly Node[]): string {
	const quote = (text: string) => `'${text.replaceAll("\\", "\\\\").replaceAll("'", "\\'")}'`;
	const topNames = nodes[0]?.children.map((child) => child.name).join(" ") ?? "";
	const lines = nodes.flatMap((node) => {
		const condition =
			node.words === ""
				? `not __fish_seen_subcommand_from ${topNames}`
				: node.words
						.split(" ")
						.map((word) => `__fish_seen_subcommand_from ${word}`)
						.join("; and ");
		const when = quote(condition);
		return [
			...node.children.map(
				(child) => `complete -c althing -f -n ${when} -a ${quote(child.name)} -d ${quote(child.description)}`,
			),
			...(node.lists === undefined
				? []
				: [`complete -c althing -f -n ${when} -a ${quote(`(__althing_list ${node.lists})`)}`]),
			...node.options.map((option) => {
				const everywhere = node.words === "" ? "" : ` -n ${when}`;
				return `complete -c althing${everywhere} -l ${quote(option.name.replace(/^--/, ""))} -d ${quote(option.description)}`;
			}),
		];
	});
	return `# fish completion of althing
function __althing_list
	set -l line (commandline -opc)
	set -l node
	for index in (seq 2 (count $line))
		contains -- $line[$index] ${NODE_OPTIONS}; and set -a node $line[$index] $line[(math $index + 1)]
	end
	althing $node $argv 2>/dev/null | awk 'NR > 1 { print $1 }'
end
${lines.join("\n")}
`;
}
