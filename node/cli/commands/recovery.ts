/** The commands that work on a data directory's files: `backup`, `restore` and `passphrase change`. */
import type { Command } from "commander";
import type { BackupMade } from "../../backup/backup.ts";
import type { Restored } from "../../backup/restore.ts";
import type { Bind } from "../common/session.ts";
import { bytesText, fields, printable, timeText } from "../common/text.ts";

export function registerRecovery(program: Command, bind: Bind): void {
	bind(
		program
			.command("backup <directory>")
			.description(
				"write an encrypted backup to a new directory; works while the node is running or stopped",
			),
		async ({ dataDirectory, out }, [directory = ""]) => {
			const { backUp } = await import("../../backup/backup.ts");
			out.result(await backUp(dataDirectory, directory), backupText);
		},
	);

	bind<{ passphraseFile?: string }>(
		program
			.command("restore <backup>")
			.description("create a node from a backup, with a new identity and frozen budgets")
			.option(
				"--passphrase-file <file>",
				"passphrase that unlocks the backup (default: ALTHING_PASSPHRASE or a prompt)",
			),
		async ({ dataDirectory, out }, [backup = ""], options) => {
			const { readPassphrase } = await import("../../keystore/passphrase.ts");
			const { restore } = await import("../../backup/restore.ts");
			const passphrase = await readPassphrase({ file: options.passphraseFile });
			out.result(await restore({ backup, dataDirectory, passphrase }), restoredText);
		},
	);

	bind<{ passphraseFile?: string; newPassphraseFile?: string }>(
		program
			.command("passphrase")
			.description("manage the passphrase that encrypts the node's keys")
			.command("change")
			.description("encrypt the keys with a new passphrase; works while the node is running or stopped")
			.option("--passphrase-file <file>", "the current passphrase (default: ALTHING_PASSPHRASE or a prompt)")
			.option(
				"--new-passphrase-file <file>",
				"the new passphrase (default: ALTHING_NEW_PASSPHRASE or a prompt)",
			),
		async ({ dataDirectory: directory, out }, _, options) => {
			const { readPassphrase } = await import("../../keystore/passphrase.ts");
			const { changePassphrase } = await import("../../keystore/keystore.ts");
			const passphrase = await readPassphrase({ file: options.passphraseFile });
			const newPassphrase = await readPassphrase({
				file: options.newPassphraseFile,
				which: "new",
				confirm: true,
			});

			await changePassphrase({ directory, passphrase, newPassphrase });
			out.result({ changed: true }, () =>
				[
					"The passphrase is changed. A running node continues, but its next start needs the new passphrase:",
					`put it in ${options.passphraseFile ?? "the file or variable that the node starts with"} now.`,
					"Earlier backups still open with the old passphrase, and hold the same keys. Make a new backup.",
				].join("\n"),
			);
		},
	);
}

function backupText({ directory, takenAt, sizeBytes, isLogged, otherFiles }: BackupMade): string {
	return [
		`${directory} holds a backup as of ${timeText(takenAt)} (${bytesText(sizeBytes)}).`,
		"The backup does not contain the node's passphrase, which you need to restore it with althing restore.",
		...(otherFiles.length === 0
			? []
			: [`It omits your own files in the data directory: ${printable(otherFiles.join(", "))}.`]),
		...(isLogged
			? []
			: ["The audit log will not record this backup, because the data directory is not writable."]),
	].join("\n");
}

function restoredText({ dataDirectory, takenAt, peer, formerPeer, frozen, losses }: Restored): string {
	return [
		fields([
			["data directory", dataDirectory],
			["backup time", timeText(takenAt)],
			["peer id", peer],
			["formerly", formerPeer],
			[
				"frozen budgets",
				frozen.length === 0 ? "there are no budgets" : `${frozen.join(", ")}, and all below`,
			],
		]),
		"",
		"Datasets, models, budgets, the audit log and the results of finished jobs are back. These differ:",
		fields(losses.map(({ subject, advice }) => [`  ${subject}`, advice])),
		"",
		"This node starts with the backup's passphrase. If you changed it since, run althing passphrase change again.",
		"This node does not know what happened after the backup. Next:",
		"  1. Run althing start. Have another member expel the former peer and invite you, and join again.",
		"  2. Repeat every later erasure, removal of a dataset, freeze, lowered limit and change to node.yaml.",
		"  3. Lower each budget by the epsilon and delta spent since (althing budget set). Lower",
		"     policy.exactResultsPerYear and policy.keysQueriedPerYear by what was answered since.",
		...(frozen.length === 0
			? []
			: [
					`  4. Run althing budget unfreeze ${printable(frozen[0] ?? "")}. Until then, no job reads your records.`,
				]),
	].join("\n");
}
