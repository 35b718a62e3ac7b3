/** The context of a command: global options, output and an RPC client. */

import { existsSync, readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import type { Command } from "commander";
import { AlthingError } from "#crypto/error.ts";
import { ADMIN_TOKEN_FILE, CONFIG_FILE, SOCKET_NAME } from "../../api/paths.ts";
import { currentUser } from "../../api/user.ts";
import { asOwnerOfSync } from "../../lifecycle/directoryOwner.ts";
import { createRpcClient, type Endpoint, type RpcClient } from "../../rpc/client.ts";
import { recordSelection } from "./commandLine.ts";
import { withLoadingNotes } from "./loadingNotes.ts";
import type { Output } from "./output.ts";
import {
	controlsService,
	findDefaultDataDirectory,
	HOW_TO_USE_SERVICE,
	locateService,
	suggestService,
} from "./service.ts";
import type { ServiceAccess } from "./serviceClient.ts";
import { recordSudoUser } from "./sudoUser.ts";
import { printable } from "./text.ts";

export interface GlobalOptions {
	readonly dataDir?: string;
	readonly socket?: string;
	readonly url?: string;
	readonly tokenFile?: string;
	readonly json?: boolean;
}

export interface Session {
	readonly out: Output;
	readonly dataDirectory: string;
	/** Whether the node is selected by its data directory rather than by a socket or URL. */
	readonly isLocal: boolean;
	/** The node's URL, if it is reached over HTTP. */
	readonly url: string | undefined;
	/**
	 * Returns a client with the token from `--token-file` or the data directory.
	 * @throws AlthingError `usage.no_token`, `rpc.not_running`
	 */
	client(): Promise<RpcClient>;
}

/** A handler's exit code. Returning nothing means 0. */
// biome-ignore lint/suspicious/noConfusingVoidType: a handler that just ends means success
export type Outcome = number | void;

/** Creates a session, whose `finish` follows the command. Each option defaults to its environment variable. */
export function createSession(options: GlobalOptions, out: Output): Session & { finish(): Promise<void> } {
	const environment = process.env;
	const dataDirectory = resolve(
		options.dataDir ?? environment.ALTHING_DATA_DIR ?? findDefaultDataDirectory(),
	);
	const named = [options.url, options.socket, environment.ALTHING_URL, environment.ALTHING_SOCKET];
	const url = options.url ?? environment.ALTHING_URL;
	const isLocal = named.every((where) => where === undefined);
	recordSelection({ ...options, dataDirectory });
	recordSudoUser(isLocal && controlsService(dataDirectory));
	let hasWarned = false;
	let service: ServiceAccess | undefined;
	return {
		out,
		url,
		dataDirectory,
		isLocal,
		async client() {
			const socketPath = options.socket ?? environment.ALTHING_SOCKET ?? (await findSocket(dataDirectory));
			const tokenPath =
				options.tokenFile ?? environment.ALTHING_TOKEN_FILE ?? join(dataDirectory, ADMIN_TOKEN_FILE);
			const endpoint: Endpoint = url === undefined ? { socketPath } : { url: checkedUrl(url) };
			const client = createRpcClient({
				endpoint,
				token: await readToken(tokenPath, dataDirectory),
				user: currentUser(),
				onWarning(sentence) {
					// Also with --json, because a script's token expires too.
					if (!hasWarned) out.alwaysNote(`warning: ${printable(sentence)}`);
					hasWarned = true;
				},
			});
			if (!isLocal || !controlsService(dataDirectory)) return withLoadingNotes(client, out);
			const serviceClient = await import("./serviceClient.ts");
			service ??= new serviceClient.ServiceAccess(out);
			return withLoadingNotes(await service.wrap(client), out);
		},
		async finish() {
			// The command has printed its result, which this must not replace.
			await service?.deleteUnusedCopies().catch(({ message }: Error) => {
				out.alwaysNote(printable(`warning: The service's unused copies were not deleted: ${message}`));
			});
		},
	};
}

/** Returns a client of the running node, or undefined if the node of this data directory is not running. */
export async function runningNode(session: Session): Promise<RpcClient | undefined> {
	try {
		const client = await session.client();
		await client.call("node.status", {});
		return client;
	} catch (error) {
		const mayStart = session.isLocal && error instanceof AlthingError && error.code === "rpc.not_running";
		if (mayStart) return undefined;
		throw error;
	}
}

/** Returns the socket path: the one in the data directory, or the configured one. */
async function findSocket(dataDirectory: string): Promise<string> {
	const usual = join(dataDirectory, SOCKET_NAME);
	const configFile = join(dataDirectory, CONFIG_FILE);
	if (existsSync(usual) || !existsSync(configFile)) return usual;
	const { loadOwnersConfig } = await import("../../lifecycle/ownersConfig.ts");
	// `start` and `doctor` report configuration errors. No node can be running on an invalid configuration.
	const socket = (await loadOwnersConfig(dataDirectory).catch(() => undefined))?.rpc.socket;
	return socket === undefined ? usual : resolve(dataDirectory, socket);
}

/** Rejects URLs that would send the token over a network unencrypted. */
function checkedUrl(url: string): string {
	const parsed = URL.canParse(url) ? new URL(url) : undefined;
	const loopback = parsed !== undefined && /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])$/.test(parsed.hostname);
	if (parsed?.protocol === "https:" || (parsed?.protocol === "http:" && loopback)) return url;
	throw new AlthingError(
		"usage.url",
		`--url must use https://, or http:// for this machine, but is "${url}".`,
		{ url },
	);
}

async function readToken(path: string, dataDirectory: string): Promise<string> {
	const isOwn = path === join(dataDirectory, ADMIN_TOKEN_FILE);
	try {
		// Otherwise root would send any file that the directory's owner has linked to that user's socket.
		const text = isOwn
			? asOwnerOfSync(dataDirectory, (own) => readFileSync(join(own, ADMIN_TOKEN_FILE), "utf8"))
			: await readFile(path, "utf8");
		return text.trim();
	} catch (cause) {
		if (cause instanceof AlthingError) throw cause;
		const { code } = cause as NodeJS.ErrnoException;
		if (code === "EACCES") {
			const isServices =
				isOwn && dataDirectory === locateService().dataDirectory && !controlsService(dataDirectory);
			throw new AlthingError(
				"rpc.forbidden",
				`You do not have permission to read the access token ${path}.${isServices ? ` ${HOW_TO_USE_SERVICE}` : ""}`,
				{ path },
				{ cause },
			);
		}
		const howToStart = existsSync(join(dataDirectory, CONFIG_FILE))
			? "Run `althing setup` or `althing start`, or select"
			: "To create it, run `althing setup`, or `althing init` and then `althing start`. You can also select";
		const remedy =
			suggestService(dataDirectory) ?? `${howToStart} another node with --data-dir or --token-file.`;
		if (isOwn && remedy === HOW_TO_USE_SERVICE)
			throw new AlthingError("rpc.not_running", remedy, { path }, { cause });
		const message = isOwn
			? `There is no access token at ${path}, so the node in ${dataDirectory} was never started. ${remedy} If its disk was lost, run \`althing restore\` with a backup instead.`
			: `There is no access token at ${path}. Check --token-file or ALTHING_TOKEN_FILE. An administrator issues tokens with \`althing token create\`.`;
		throw new AlthingError("rpc.not_running", message, { path }, { cause });
	}
}

/**
 * Binds a command to its handler, which receives the arguments as strings and the command's own options.
 * `main` collects the outcome and turns errors into exit codes.
 */
export type Bind = <Options extends object>(
	command: Command,
	handler: (session: Session, args: string[], options: Options) => Promise<Outcome>,
) => void;
