/** Writes commands for the user to paste, so that they reach the same node as the running command. */
import { userInfo } from "node:os";
import { basename, resolve } from "node:path";
import { quoteForShell } from "../../../src/shell.ts";
import { controlsService, findDefaultDataDirectory, isRoot } from "./service.ts";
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
const keptTexts = new Set<string>();

export function recordSelection(selected: Selection): void {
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
		"--url": url,
		"--token-file": tokenFile && resolve(tokenFile),
	}).flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
}

/** Returns a command for the node that the running command addresses. */
export function formatCommand(args: readonly string[]): string {
	return formatCorrectedCommand([...listSelectingOptions(), ...args]);
}

/**
 * Returns a corrected form of the running command, whose arguments already select the node.
 * @param added options, which go before a `--`
 */
export function formatCorrectedCommand(args: readonly string[], added: readonly string[] = []): string {
	const end = args.includes("--") ? args.indexOf("--") : args.length;
	return keepAsWritten([formatProgram(), ...args.toSpliced(end, 0, ...added).map(quoteForShell)].join(" "));
}

/** Exempts a text from {@link completeCommands}: a command for another machine, or code under review. Returns it. */
export function keepAsWritten(text: string): string {
	if (text.includes("althing ")) keptTexts.add(text);
	return text;
}

/**
 * Adds `sudo` and the options that select the node to each command in a text. The node writes many of these texts, and
 * cannot know how it was addressed. Only the names of commands are looked for, so the wording around them is free.
 * @param names the program's top-level commands
 */
export function completeCommands(text: string, names: readonly string[]): string {
	const pattern = new RegExp(
		`(?<![\\w/.-])(sudo |npx )?althing(?= (?:${names.join("|")})\\b([^\`\\n]*))`,
		"g",
	);
	return text.replace(pattern, (typed, prefix: string | undefined, rest: string, start: number) => {
		// A message with sudo is about the service, whichever node this command addresses.
		const isForOtherNode = prefix === "sudo " && !controlsService(selection?.dataDirectory ?? "");
		if (isForOtherNode || isKept(text, start)) return typed;
		const options = rest.includes(" --data-dir ") ? [] : listSelectingOptions();
		return [formatProgram(), ...options.map(quoteForShell)].join(" ");
	});
}

function isKept(text: string, position: number): boolean {
	return [...keptTexts].some((kept) => {
		const start = text.lastIndexOf(kept, position);
		return start >= 0 && position < start + kept.length;
	});
}
