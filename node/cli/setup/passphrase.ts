/** Decides which passphrase `althing setup` uses, and whether it stores it. It never replaces a stored one. */
import { existsSync } from "node:fs";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { misuse } from "../../api/misuse.ts";
import { openKeystore } from "../../keystore/keystore.ts";
import { readPassphrase } from "../../keystore/passphrase.ts";
import { asOwnerOf } from "../../lifecycle/directoryOwner.ts";
import { isInteractive } from "../common/prompt.ts";
import type { Session } from "../common/session.ts";
import {
	chooseNewPassphrase,
	findPassphraseFile,
	generatePassphrase,
	isPassphraseGiven,
	locatePassphraseFile,
	type NodePassphrase,
	readNodePassphrase,
} from "../operations/storedPassphrase.ts";
import { createConflictError, type SetupFlags } from "./flags.ts";

export interface PassphrasePlan extends NodePassphrase {
	readonly mustStore: boolean;
}

/**
 * The service starts without a person, so its passphrase is always stored. A user's is stored only if it is generated.
 * @returns undefined if the user's own node is running, and no passphrase was given
 * @throws AlthingError `usage.invalid`, `usage.contradicts_node`, `keystore.*`
 */
export async function planPassphrase(
	{ dataDirectory, out }: Session,
	{ passphraseFile, generatePassphrase: generates }: SetupFlags,
	{ isService, isRunning, hasKeys }: { isService: boolean; isRunning: boolean; hasKeys: boolean },
): Promise<PassphrasePlan | undefined> {
	const isGiven = isPassphraseGiven(passphraseFile);
	if (isGiven && generates)
		throw misuse("--generate-passphrase cannot be used while ALTHING_PASSPHRASE is set.");
	if (isRunning && !isService && !isGiven) return undefined;

	const stored = findPassphraseFile(dataDirectory);
	const place = locatePassphraseFile(dataDirectory);
	if (stored === undefined && existsSync(place))
		throw createConflictError("passphrase", `${place} is a link or belongs to another user. Move it away.`);
	if (!isGiven && stored === undefined) {
		if (generates && !hasKeys) return { passphrase: generatePassphrase(), file: undefined, mustStore: true };
		if (generates || !isInteractive(out)) throw createMissingError(dataDirectory, hasKeys);
		if (!hasKeys)
			out.note(
				`A passphrase encrypts the node's keys. ${isService ? "The service reads it from" : "A generated one is stored in"} ${place}.`,
			);
	}

	const { passphrase, file, isGenerated } = hasKeys
		? { ...(await readNodePassphrase(dataDirectory, passphraseFile)), isGenerated: false }
		: await chooseNewPassphrase(dataDirectory, passphraseFile);
	if (isGiven && stored !== undefined && passphrase !== (await readPassphrase({ file: stored })))
		throw createConflictError(
			"passphrase",
			`The passphrase differs from the one in ${stored}. Nothing was changed. Omit the passphrase, or change it with \`althing passphrase change\`. If the stored passphrase is out of date, correct that file.`,
		);
	if (hasKeys) await requireUnlocks(dataDirectory, passphrase, file);
	return { passphrase, file, mustStore: stored === undefined && (isService || isGenerated) };
}

function createMissingError(dataDirectory: string, hasKeys: boolean): AlthingError {
	const message = hasKeys
		? `The node in ${dataDirectory} already has keys, and their passphrase is not stored. Pass it with --passphrase-file FILE or ALTHING_PASSPHRASE.`
		: "Pass --generate-passphrase or --passphrase-file FILE, set ALTHING_PASSPHRASE, or run the command in a terminal.";
	return new AlthingError("usage.missing_passphrase", message);
}

async function requireUnlocks(dataDirectory: string, passphrase: string, file: string | undefined) {
	try {
		const keys = await asOwnerOf(dataDirectory, (directory) => openKeystore({ directory, passphrase }));
		for (const secret of [keys.identitySeed, keys.storeKey]) secret.fill(0);
	} catch (error) {
		if (!hasCode(error, "keystore.wrong_passphrase")) throw error;
		throw createConflictError(
			"passphrase",
			`The passphrase${file === undefined ? "" : ` in ${file}`} does not unlock the existing keys in ${dataDirectory}. Nothing was changed.`,
		);
	}
}
