/** `althing start`: unlocks the keys and runs the daemon. */

import { resolve } from "node:path";
import type { NodeStatus } from "../../api/operations/node.ts";
import { readPassphrase } from "../../keystore/passphrase.ts";
import { exitCodeOf } from "../../lifecycle/exitCodes.ts";
import type { Session } from "../common/session.ts";
import { fields, printable } from "../common/text.ts";

/** Returns the startup banner, with suggested next steps. */
function greeting({ organization, version, peer, federation, addresses }: NodeStatus): string {
	const next =
		federation === null
			? "none yet: create one (althing federation create) or join one"
			: `${printable(federation.name)}, charter version ${federation.charterVersion}`;
	return [
		"",
		`${printable(organization)} is running (Althing ${version}).`,
		fields([
			["  peer id", peer],
			["  federation", next],
			...(addresses.length === 0 ? [] : [["  addresses", addresses.join(" ")] as const]),
		]),
		"  Stop it with Ctrl-C or `althing stop`. Check it with `althing doctor`.",
		"",
	].join("\n");
}

/** Resolves when the daemon has stopped, with its exit code (`node/lifecycle/exitCodes.ts`). */
export async function start(
	{ dataDirectory, out }: Session,
	options: {
		config?: string;
		passphraseFile?: string;
		init?: boolean;
		organization?: string;
		haltJobs?: boolean;
	},
): Promise<number> {
	try {
		const passphrase = await readPassphrase({ file: options.passphraseFile });
		const { startDaemon } = await import("../../daemon/daemon.ts");
		if (options.init) {
			const { initializeIfNew } = await import("./initialize.ts");
			await initializeIfNew({ ...options, directory: dataDirectory, passphrase });
		}
		const { stopped, status } = await startDaemon({
			dataDirectory,
			passphrase,
			passphraseFile: options.passphraseFile && resolve(options.passphraseFile),
			haltsJobs: options.haltJobs,
			...(options.config === undefined ? {} : { configFile: options.config }),
		});
		// Service managers and scripts read the log.
		if (process.stderr.isTTY) out.note(greeting(status));
		const code = await stopped;
		// A component abandoned at the shutdown deadline may still hold a handle, so exit explicitly.
		process.exit(code);
	} catch (error) {
		out.error(error);
		return exitCodeOf(error);
	}
}
