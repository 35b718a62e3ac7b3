/** The passphrase that is kept in a file, so that the node can start without a prompt. */
import { randomBytes } from "node:crypto";
import { lstatSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { readPassphrase } from "../../keystore/passphrase.ts";
import { syncDirectory } from "../../store/directorySync.ts";
import { writePrivate } from "../common/outputFiles.ts";
import { controlsService, locateService } from "../common/service.ts";

const GENERATED_BYTES = 24;

export interface NodePassphrase {
	readonly passphrase: string;
	/** The file that holds it, if any. */
	readonly file: string | undefined;
}

/** The file is outside the data directory, so that a copy of the directory does not unlock its own keys. */
export function locatePassphraseFile(dataDirectory: string): string {
	return controlsService(dataDirectory) ? locateService().passphrase : `${dataDirectory}.passphrase`;
}

/** Returns the stored passphrase's file, if it exists. A neighbor that another user could have planted does not count. */
export function findPassphraseFile(dataDirectory: string): string | undefined {
	const path = locatePassphraseFile(dataDirectory);
	try {
		const found = lstatSync(path);
		const isOwn = found.isFile() && found.uid === process.geteuid?.();
		return isOwn || controlsService(dataDirectory) ? path : undefined;
	} catch {
		return undefined;
	}
}

/** Whether the command line or the environment gives a passphrase. */
export function isPassphraseGiven(file: string | undefined): boolean {
	return (file ?? process.env.ALTHING_PASSPHRASE) !== undefined;
}

/**
 * Reads the passphrase from `file`, the environment, the stored file or a prompt, in that order.
 * @throws AlthingError as {@link readPassphrase}
 */
export async function readNodePassphrase(
	dataDirectory: string,
	file: string | undefined,
	prompt: { readonly confirm?: boolean; readonly generate?: () => string } = {},
): Promise<NodePassphrase> {
	const source = isPassphraseGiven(file) ? file : findPassphraseFile(dataDirectory);
	return { passphrase: await readPassphrase({ file: source, ...prompt }), file: source };
}

/** Like {@link readNodePassphrase}, for a new node. The prompt offers to generate one, which the caller must store. */
export async function chooseNewPassphrase(
	dataDirectory: string,
	file: string | undefined,
): Promise<NodePassphrase & { readonly isGenerated: boolean }> {
	const generated = generatePassphrase();
	const chosen = await readNodePassphrase(dataDirectory, file, { confirm: true, generate: () => generated });
	return { ...chosen, isGenerated: chosen.passphrase === generated };
}

export function generatePassphrase(): string {
	return randomBytes(GENERATED_BYTES).toString("base64url");
}

/**
 * Writes the passphrase durably, for this user only, and returns the file.
 * @throws AlthingError `keystore.passphrase_file`
 */
export async function storePassphrase(dataDirectory: string, passphrase: string): Promise<string> {
	const file = locatePassphraseFile(dataDirectory);
	try {
		await mkdir(dirname(file), { recursive: true });
		// Reading strips one line ending, which must not take a final carriage return of the passphrase with it.
		await writePrivate(file, `${passphrase}${passphrase.endsWith("\r") ? "\r" : ""}\n`);
		await syncDirectory(dirname(file));
		return file;
	} catch (cause) {
		const { code } = cause as NodeJS.ErrnoException;
		const message = `Cannot write the passphrase to ${file} (${code}).`;
		throw new AlthingError("keystore.passphrase_file", message, { file }, { cause });
	}
}

export function describeStoredPassphrase(file: string): string {
	return `The passphrase is in ${file}. Back it up now, away from this machine: the keys cannot be recovered without it.`;
}
