/** `althing start`: opens the keys and hands over to the daemon. */

import type { NodeStatus } from "../../api/operations/node.ts";
import { readPassphrase } from "../../keystore/passphrase.ts";
import { exitCodeOf } from "../../lifecycle/exitCodes.ts";
import type { Session } from "../common/session.ts";
import { fields, printable } from "../common/text.ts";

/** What somebody who has just started a node wants to know, and may want to do next. */
function greeting({ organization, version, peer, federation, addresses }: NodeStatus): string {
	const next =
		federation === null
			? "none yet: found one (althing federation create) or join one"
			: `${printable(federation.name)}, charter version ${federation.charterVersion}`;
	return [
		"",
		`${printable(organization)} is running (Althing ${version}).`,
		fields([
			["  peer id", peer],
			["  federation", next],
			...(addresses.length === 0 ? [] : [["  addresses", addresses.join(" ")] as const]),
		]),
		"  Ctrl-C or `althing stop` ends it; `althing doctor` checks it.",
		"",
	].join("\n");
}

/** Resolves when the daemon has stopped, with its exit code (`node/lifecycle/exitCodes.ts`). */
export async function start(
	{ dataDirectory, out }: Session,
	options: { config?: string; passphraseFile?: string; init?: boolean; organization?: string },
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
			...(options.config === undefined ? {} : { configFile: options.config }),
		});
		// Service managers and scripts read the log.
		if (process.stderr.isTTY) out.note(greeting(status));
		const code = await stopped;
		// A part given up at the deadline may still hold a handle; the process ends all the same.
		process.exit(code);
	} catch (error) {
		out.error(error);
		return exitCodeOf(error);
	}
}
