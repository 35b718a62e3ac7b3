/** The commands that work on a data directory's files: `backup`, `restore` and `passphrase change`. */
import type { Command } from "commander";
import type { Bind } from "../common/session.ts";
import { waitOption } from "../common/waiting.ts";
import type { BackupOptions } from "../operations/backingUp.ts";
import type { RestoreOptions } from "../operations/restoring.ts";

export function registerRecovery(program: Command, bind: Bind): void {
	bind<BackupOptions>(
		program
			.command("backup <directory>")
			.description(
				"write an encrypted backup to a new directory and verify it; the node may be running or stopped",
			)
			.option(
				"--passphrase-file <file>",
				"passphrase file for verifying the backup (default: use the running node, ALTHING_PASSPHRASE or the stored passphrase)",
			)
			.option("--verify-only", "only verify an existing backup; requires its passphrase"),
		async (session, [directory = ""], options) => {
			const { backUpNode } = await import("../operations/backingUp.ts");
			await backUpNode(session, directory, options);
		},
	);

	bind<RestoreOptions>(
		program
			.command("restore <backup>")
			.description("restore a node from a backup; it gets a new identity, and its privacy budgets are frozen")
			.option(
				"--passphrase-file <file>",
				"file with the backup's passphrase (default: ALTHING_PASSPHRASE or a prompt)",
			)
			.option(
				"--start",
				"also start the node in the background, and wait until it has rejoined its federation",
			)
			.addOption(waitOption("the other members after --start; unlimited by default")),
		async (session, [backup = ""], options) => {
			const { restoreNode } = await import("../operations/restoring.ts");
			await restoreNode(session, backup, options);
		},
	);

	bind<{ passphraseFile?: string; newPassphraseFile?: string }>(
		program
			.command("passphrase")
			.description("manage the passphrase that encrypts the node's keys")
			.command("change")
			.description("encrypt the keys with a new passphrase; works while the node is running or stopped")
			.option(
				"--passphrase-file <file>",
				"file with the current passphrase (default: ALTHING_PASSPHRASE, the stored one, or a prompt)",
			)
			.option(
				"--new-passphrase-file <file>",
				"file with the new passphrase (default: ALTHING_NEW_PASSPHRASE or a prompt)",
			),
		async ({ dataDirectory: directory, out }, _, options) => {
			const { readPassphrase } = await import("../../keystore/passphrase.ts");
			const { changePassphrase } = await import("../../keystore/keystore.ts");
			const { findPassphraseFile, readNodePassphrase, storePassphrase } = await import(
				"../operations/storedPassphrase.ts"
			);
			const { passphrase, file } = await readNodePassphrase(directory, options.passphraseFile);
			const newPassphrase = await readPassphrase({
				file: options.newPassphraseFile,
				which: "new",
				confirm: true,
			});

			await changePassphrase({ directory, passphrase, newPassphrase });
			// A file that the operator named is the operator's to update.
			const isStored = options.passphraseFile === undefined && findPassphraseFile(directory) !== undefined;
			const stored = isStored && (await storePassphrase(directory, newPassphrase).catch(() => undefined));
			const advice = stored
				? [`The passphrase has been changed, and ${stored} has been updated. Back up the new passphrase.`]
				: [
						"The passphrase has been changed. A running node continues, but its next start needs the new passphrase:",
						`put it in ${file ?? "the file or variable that the node starts with"} now.`,
					];
			out.result({ changed: true, ...(stored && { passphraseFile: stored }) }, () =>
				[
					...advice,
					"Earlier backups still open with the old passphrase, and hold the same keys. Make a new backup.",
				].join("\n"),
			);
		},
	);
}
