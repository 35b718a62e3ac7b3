/** The answers to `althing setup`, as flags or prompts give them. */
import { AlthingError } from "#crypto/error.ts";

export interface NetworkFlags {
	/** False for a node that only dials out. */
	readonly listen?: string | false | undefined;
	readonly publicAddress?: string | undefined;
	readonly certificate?: string | undefined;
	readonly key?: string | undefined;
	readonly relay?: readonly string[];
	readonly loopback?: boolean;
}

export interface SetupFlags extends NetworkFlags {
	readonly organization?: string | undefined;
	readonly ticketFile?: string;
	readonly passphraseFile?: string;
	readonly generatePassphrase?: boolean;
	readonly proxy?: string;
	readonly proxyFile?: string;
	readonly proxyExceptions?: string | undefined;
	readonly declaration?: string;
	readonly yes?: boolean;
	/** In seconds. */
	readonly wait: number;
	/** In seconds. */
	readonly waitForAdmission?: number;
}

/** @param setting what the answer would have changed */
export function createConflictError(setting: string, message: string): AlthingError {
	return new AlthingError("usage.contradicts_node", message, { setting });
}
