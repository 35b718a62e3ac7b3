/** `althing backup`: finds a way to verify the node's files, and reports what was verified. */
import { resolve } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { quotePath } from "#src/shell.ts";
import type { CheckedFiles } from "../../api/operations/backups.ts";
import { BACKUP_CHECK_MS } from "../../api/untimedMethods.ts";
import { type BackupMade, backUp } from "../../backup/backup.ts";
import { readManifest } from "../../backup/manifest.ts";
import { checkWithPassphrase, verifyBackup } from "../../backup/verification.ts";
import type { Session } from "../common/session.ts";
import { bytesText, printable, shortId, timeText } from "../common/text.ts";
import { findPassphraseFile, isPassphraseGiven, readNodePassphrase } from "./storedPassphrase.ts";

export interface BackupOptions {
	readonly passphraseFile?: string;
	readonly verifyOnly?: true;
}

export async function backUpNode(session: Session, to: string, options: BackupOptions): Promise<void> {
	const { dataDirectory, out } = session;
	if (options.verifyOnly) {
		const backup = resolve(to);
		// A mistyped directory is refused before the prompt.
		await readManifest(backup);
		const { passphrase } = await readNodePassphrase(dataDirectory, options.passphraseFile);
		const verified = await verifyBackup({ backup, passphrase, dataDirectory });
		out.result(
			verified,
			({ takenAt, journalRecords }) =>
				`${backup} holds a backup as of ${timeText(takenAt)}, and this passphrase unlocks it.\n${describeVerified(journalRecords)}`,
		);
		return warnOfLostModels(session, verified.lostModels);
	}

	const made = await backUp(dataDirectory, to, { verify: () => checkNode(session, options.passphraseFile) });
	out.result(made, describeBackup);
	if (made.isVerified) return warnOfLostModels(session, made.lostModels);
	out.alwaysNote(
		`warning: This backup is not verified, because its key was not available from a running node or a passphrase. It may be damaged, and the audit log does not count it. Keep your earlier backups until this command succeeds:\n  althing backup ${printable(quotePath(made.directory))} --verify-only`,
	);
}

function warnOfLostModels({ out }: Session, jobs: readonly string[] = []): void {
	if (jobs.length === 0) return;
	out.alwaysNote(
		`warning: The backup lacks the models of these jobs, because their files are missing: ${jobs.map((job) => shortId(job)).join(", ")}. Keep the earlier backups, which may have them.`,
	);
}

/** Returns undefined if there is no way to verify. It never prompts, because scripts run the command. */
async function checkNode(session: Session, file: string | undefined): Promise<CheckedFiles | undefined> {
	const { dataDirectory } = session;
	const checkHere = async () =>
		checkWithPassphrase(dataDirectory, (await readNodePassphrase(dataDirectory, file)).passphrase);
	if (file !== undefined) return checkHere();

	const askNode = async () =>
		(await session.client()).call("backup.check", {}, { timeoutMs: BACKUP_CHECK_MS });
	// The node may be stopped, and a passphrase that was merely found may be outdated.
	const checked = session.isLocal ? await askNode().catch(ignoreErrorsOf("rpc.")) : undefined;
	if (checked !== undefined) return checked;

	const hasPassphrase = isPassphraseGiven(undefined) || findPassphraseFile(dataDirectory) !== undefined;
	return hasPassphrase ? checkHere().catch(ignoreErrorsOf("keystore.")) : undefined;
}

function ignoreErrorsOf(area: string): (error: unknown) => undefined {
	return (error) => {
		if (error instanceof AlthingError && error.code.startsWith(area)) return undefined;
		throw error;
	};
}

function describeVerified(journalRecords: number): string {
	return `Verified: all ${journalRecords} journal records, the keystore, and every stored model, embedding and encoder.`;
}

function describeBackup(made: BackupMade): string {
	const { directory, takenAt, sizeBytes, isVerified, journalRecords = 0, isLogged, otherFiles } = made;
	const lines = [
		`${directory} holds ${isVerified ? "a" : "an unverified"} backup as of ${timeText(takenAt)} (${bytesText(sizeBytes)}).`,
		isVerified && describeVerified(journalRecords),
		"The backup does not contain the node's passphrase, which althing restore requires.",
		otherFiles.length > 0 &&
			`It omits your own files in the data directory: ${printable(otherFiles.join(", "))}.`,
		isVerified &&
			!isLogged &&
			"The audit log will not record this backup, because the data directory is not writable.",
	];
	return lines.filter(Boolean).join("\n");
}
