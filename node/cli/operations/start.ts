/** `althing start`: unlocks the keys and runs the daemon. */

import { once } from "node:events";
import { join, resolve } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { personName, unverifiedActor } from "#src/audit/actor.ts";
import type { NodeStatus } from "../../api/operations/node.ts";
import { LOG_FILE } from "../../api/paths.ts";
import { currentUser } from "../../api/user.ts";
import { becomeOwnerOf } from "../../lifecycle/directoryOwner.ts";
import { exitCodeOf } from "../../lifecycle/exitCodes.ts";
import { formatCommand } from "../common/commandLine.ts";
import type { Session } from "../common/session.ts";
import { fields, printable } from "../common/text.ts";
import {
	backgroundText,
	isStartedBySystemd,
	type StartReport,
	serviceText,
	startInBackground,
} from "./background.ts";
import { readNodePassphrase } from "./storedPassphrase.ts";
import { startService } from "./systemd.ts";

export interface StartOptions {
	readonly config?: string;
	readonly passphraseFile?: string;
	readonly init?: boolean;
	readonly organization?: string;
	readonly loopback?: boolean;
	readonly haltJobs?: boolean;
	readonly allowTechnique?: readonly string[];
	readonly detach?: boolean;
	/** Set in the process that `detach` starts. */
	readonly detached?: boolean;
}

/** Returns the startup banner, with suggested next steps. */
function greeting({ organization, version, peer, federation, addresses }: NodeStatus): string {
	const next =
		federation === null
			? `none yet: create one (${formatCommand(["federation", "create"])}) or join one`
			: `${printable(federation.name)}, charter version ${federation.charterVersion}`;
	return [
		"",
		`${printable(organization)} is running (Althing ${version}).`,
		fields([
			["  peer id", peer],
			["  federation", next],
			...(addresses.length === 0 ? [] : [["  addresses", addresses.join(" ")] as const]),
		]),
		`  Stop it with Ctrl-C or \`${formatCommand(["stop"])}\`. Check it with \`${formatCommand(["doctor"])}\`.`,
		"",
	].join("\n");
}

/** Resolves when the daemon has stopped, with its exit code (`node/lifecycle/exitCodes.ts`). */
export async function start(session: Session, options: StartOptions): Promise<number> {
	const { dataDirectory, out } = session;
	if (options.loopback && !options.init)
		throw new AlthingError("usage.invalid", "--loopback requires --init.");
	const report = (outcome: StartReport) =>
		new Promise((sent) => (options.detached && process.send ? process.send(outcome, sent) : sent(undefined)));
	try {
		// The unit cannot pass these flags on.
		const runsHere = options.detached ?? options.config ?? options.haltJobs ?? options.allowTechnique;
		if (!runsHere && isStartedBySystemd(dataDirectory, options.passphraseFile)) {
			out.result(await startService(session), serviceText);
			return 0;
		}

		const { passphrase, file } = options.detached
			? { passphrase: String((await once(process, "message"))[0]), file: options.passphraseFile }
			: await readNodePassphrase(dataDirectory, options.passphraseFile);
		if (options.init) {
			const { initializeIfNew } = await import("./initialize.ts");
			await initializeIfNew({ ...options, directory: dataDirectory, passphrase });
		}
		if (options.detach) {
			const flags = [
				...(options.config === undefined ? [] : ["--config", resolve(options.config)]),
				...(options.haltJobs ? ["--halt-jobs"] : []),
				...(options.allowTechnique ?? []).flatMap((technique) => ["--allow-technique", technique]),
			];
			out.result(await startInBackground(dataDirectory, { passphrase, file }, flags), backgroundText);
			return 0;
		}

		const { startDaemon } = await import("../../daemon/daemon.ts");
		const user = personName(currentUser() ?? "");
		becomeOwnerOf(dataDirectory);
		const { stopped, status } = await startDaemon({
			dataDirectory,
			passphrase,
			passphraseFile: file && resolve(file),
			logFile: options.detached ? join(dataDirectory, LOG_FILE) : undefined,
			haltsJobs: options.haltJobs,
			consent: options.allowTechnique && {
				techniques: options.allowTechnique,
				actor: user && unverifiedActor(user),
			},
			...(options.config === undefined ? {} : { configFile: options.config }),
		});
		await report({ status });
		// Service managers and scripts read the log.
		if (process.stderr.isTTY) out.note(greeting(status));
		const code = await stopped;
		// A component abandoned at the shutdown deadline may still hold a handle, so exit explicitly.
		process.exit(code);
	} catch (error) {
		out.error(error);
		if (error instanceof AlthingError) await report({ code: error.code, message: error.message });
		return exitCodeOf(error);
	}
}
