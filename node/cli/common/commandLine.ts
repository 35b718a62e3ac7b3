/** Writes commands for the user to paste, so that they reach the same node as the running command. */
import { userInfo } from "node:os";
import { basename, resolve } from "node:path";
import { quoteForShell } from "#src/shell.ts";
import { findDefaultDataDirectory, isRoot } from "./service.ts";
import { hasSudoUser } from "./sudoUser.ts";

/** The global options that select a node, and the data directory that results. */
interface Selection {
	readonly dataDirectory: string;
	readonly socket?: string | undefined;
	readonly url?: string | undefined;
	readonly tokenFile?: string | undefined;
}

const isStartedAsRoot = isRoot();
let selection: Selection | undefined;

export function recordSelection(selected: Selection | undefined): void {
	selection = selected;
}

/** Returns the words that the user has typed before the global options, such as `sudo althing`. */
function formatProgram(): string {
	const { SUDO_COMMAND = "", npm_command } = process.env;
	const program = npm_command === "exec" ? "npx althing" : "althing";
	// A shell that sudo has started passes the variable on, with its own name.
	if (!hasSudoUser() && basename(SUDO_COMMAND.split(" ")[0]!) !== "althing") return program;
	// A command that runs the node itself has given up root's rights, but was still typed with plain sudo.
	return isStartedAsRoot ? `sudo ${program}` : `sudo -u ${quoteForShell(userInfo().username)} ${program}`;
}

/** Returns the global options without which the next command would address another node. */
function listSelectingOptions(): string[] {
	if (selection === undefined) return [];
	const { dataDirectory, socket, url, tokenFile } = selection;
	// sudo does not pass the variable on.
	const named = formatProgram().startsWith("sudo ") ? undefined : process.env.ALTHING_DATA_DIR;
	const isFound = dataDirectory === resolve(named ?? findDefaultDataDirectory());
	return Object.entries({
		"--data-dir": isFound ? undefined : dataDirectory,
		"--socket": socket && resolve(socket),
		"--url": url && removeSecrets(url),
		"--token-file": tokenFile && resolve(tokenFile),
	}).flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
}

/** Removes a URL's login, query and fragment. A dashboard link has its sign-in code there. */
function removeSecrets(url: string): string | undefined {
	const parsed = URL.parse(url);
	return parsed ? `${parsed.origin}${parsed.pathname.replace(/\/$/, "")}` : undefined;
}

/** Returns a command for the node that the running command addresses. */
export function formatCommand(args: readonly string[]): string {
	// A node that is reached by its URL must be started on its own machine.
	const isForOtherMachine = args[0] === "start" && selection?.url !== undefined;
	return formatCorrectedCommand([...(isForOtherMachine ? [] : listSelectingOptions()), ...args]);
}

/**
 * Returns a corrected form of the running command, whose arguments already select the node.
 * @param added options, which go before a `--`
 */
export function formatCorrectedCommand(args: readonly string[], added: readonly string[] = []): string {
	const end = args.includes("--") ? args.indexOf("--") : args.length;
	return [formatProgram(), ...args.toSpliced(end, 0, ...added).map(quoteForShell)].join(" ");
}

/**
 * Returns a note on how to run the commands that a message suggests, or undefined if it needs none. The node writes many
 * messages, and cannot know how it was addressed. They are never rewritten, because they also quote other people's text
 * and commands for other machines. A wrong match therefore only adds a true line.
 * @param names the program's top-level commands
 */
export function explainSuggestedCommands(message: string, names: readonly string[]): string | undefined {
	if (!new RegExp(`(?<![\\w/.-]|sudo |npx )althing (?:${names.join("|")})\\b`).test(message))
		return undefined;
	const start = formatCommand([]);
	return start === "althing"
		? undefined
		: `To run a suggested command on this node, replace \`althing\` with: ${start}`;
}
