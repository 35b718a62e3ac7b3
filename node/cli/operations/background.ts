/** Runs a node in the background, for `althing start --detach` and for the commands that take `--start`. */

import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { open } from "node:fs/promises";
import { join, resolve } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import type { NodeStatus } from "../../api/operations/node.ts";
import { CONFIG_FILE, LOG_FILE } from "../../api/paths.ts";
import { prepareDataDirectory } from "../../lifecycle/dataDirectory.ts";
import { asOwnerOf } from "../../lifecycle/directoryOwner.ts";
import { explainDiskFailure } from "../../lifecycle/diskFailure.ts";
import { formatCommand } from "../common/commandLine.ts";
import { controlsService } from "../common/service.ts";
import { runningNode, type Session } from "../common/session.ts";
import { printable } from "../common/text.ts";
import { isPassphraseGiven, type NodePassphrase, readNodePassphrase } from "./storedPassphrase.ts";
import { startService } from "./systemd.ts";

export interface StartFlags {
	readonly start?: true;
	readonly organization?: string | undefined;
	readonly passphraseFile?: string;
	readonly loopback?: boolean;
}

/** What a background node sends to the command that started it. */
export type StartReport =
	{ readonly status: NodeStatus } | { readonly code: string; readonly message: string };

/**
 * With `--start`, makes sure that the node runs, and creates it first if its data directory is new.
 * @throws AlthingError `usage.invalid`, or as {@link startInBackground}
 */
export async function startIfAsked(session: Session, flags: StartFlags): Promise<void> {
	if (!flags.start) {
		if ((flags.organization ?? flags.passphraseFile ?? flags.loopback) === undefined) return;
		throw new AlthingError(
			"usage.invalid",
			"--organization, --passphrase-file and --loopback require --start.",
		);
	}
	const directory = session.dataDirectory;
	const isNew = !existsSync(join(directory, CONFIG_FILE));
	if (!isNew && flags.loopback)
		session.out.note(
			`warning: --loopback applies only to a new node. This one keeps the addresses in its ${CONFIG_FILE}.`,
		);
	if ((await runningNode(session)) !== undefined) return;

	if (isStartedBySystemd(directory, flags.passphraseFile))
		return session.out.note(serviceText(await startService(session)));

	const { passphrase, file } = await readNodePassphrase(directory, flags.passphraseFile, { confirm: isNew });
	const { initializeIfNew } = await import("./initialize.ts");
	await initializeIfNew({ ...flags, directory, passphrase });
	if (isNew)
		session.out.note(
			`Created a node in ${directory}. Keep its passphrase safe: the keys cannot be recovered without it.`,
		);
	session.out.note(backgroundText(await startInBackground(directory, { passphrase, file })));
}

/** Whether the node is the system service, and the command was given no passphrase to run it with itself. */
export function isStartedBySystemd(directory: string, passphraseFile: string | undefined): boolean {
	return (
		controlsService(directory) &&
		!isPassphraseGiven(passphraseFile) &&
		existsSync(join(directory, CONFIG_FILE))
	);
}

export function serviceText({ organization, peer }: NodeStatus): string {
	return `${printable(organization)} is running as a system service, as peer ${peer}.\nRead its log with \`journalctl -u althing\`.`;
}

export function backgroundText({ organization, peer, dataDirectory }: NodeStatus): string {
	return `${printable(organization)} is running in the background as peer ${peer}.\nIt logs to ${join(dataDirectory, LOG_FILE)}. Stop it with \`${formatCommand(["stop"])}\`.`;
}

/**
 * Starts `althing start` in a session of its own, and resolves when the node is ready. The passphrase travels over a
 * channel, because the environment of a process stays readable for as long as it runs.
 * @param flags further flags of `althing start`
 * @throws AlthingError as `startDaemon`, or `node.start_failed`
 */
export async function startInBackground(
	directory: string,
	{ passphrase, file }: NodePassphrase,
	flags: readonly string[] = [],
): Promise<NodeStatus> {
	const logFile = join(resolve(directory), LOG_FILE);
	const log = await asOwnerOf(directory, async (own) =>
		open(join(await prepareDataDirectory(own), LOG_FILE), "a", 0o600),
	).catch((error: unknown) => Promise.reject(explainDiskFailure(error, directory)));
	// A node that believes npx to be its parent ends with that parent.
	const { npm_lifecycle_event: _, ...env } = process.env;
	const words = [
		...process.execArgv,
		process.argv[1]!,
		"--data-dir",
		directory,
		"start",
		"--detached",
		// The node must know the file, to keep it from other members' code.
		...(file === undefined ? [] : ["--passphrase-file", resolve(file)]),
		...flags,
	];
	const child = spawn(process.execPath, words, {
		env,
		detached: true,
		stdio: ["ignore", log.fd, log.fd, "ipc"],
	});

	const report = await new Promise<StartReport>((settle) => {
		const fail = () =>
			settle({ code: "node.start_failed", message: `The node did not start. See ${logFile}.` });
		child.once("message", settle).once("disconnect", fail).on("error", fail);
		child.send(passphrase);
	});
	await log.close();
	if (child.connected) child.disconnect();
	child.unref();
	if ("status" in report) return report.status;
	throw new AlthingError(report.code, report.message);
}
