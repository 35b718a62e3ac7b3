/** The operator's permission and limits for remote sources. They hold no secret, so tasks may carry them. */
import { AlthingError } from "#crypto/error.ts";
import { REMOTE_DEFAULTS } from "../../config/remoteSources.ts";

const FIRST_PAUSE_MS = 100;
const LONGEST_PAUSE_MS = 20_000;

/** See `data.streaming.remote`. */
export interface RemoteSettings extends Partial<typeof REMOTE_DEFAULTS> {
	readonly extensionDirectory?: string | undefined;
	readonly allowHostRole?: boolean | undefined;
	/** The certificates of `outbound.certificateAuthorities`, as PEM. */
	readonly authorities?: readonly string[];
}

/** What listing a folder and reading its files need. */
export interface FileAccess {
	/** Absent if remote sources are not allowed. */
	readonly remote?: RemoteSettings | undefined;
	/** The directory for temporary copies. Defaults to the system's. */
	readonly copiesFolder?: string | undefined;
	readonly signal?: AbortSignal | undefined;
}

/** Returns the settings with their defaults. @throws AlthingError `data.remote_not_allowed` */
export function allowedRemote(remote: RemoteSettings | undefined, url: string) {
	if (remote !== undefined) return { ...REMOTE_DEFAULTS, authorities: [], ...remote };
	throw new AlthingError(
		"data.remote_not_allowed",
		`${url} is remote, and this node does not allow remote sources. The operator can enable them by setting data.streaming.remote to {} in node.yaml.`,
		{ url },
	);
}

/** Returns how long to wait before a request is repeated. */
export function choosePauseMs(earlierFailures: number): number {
	return Math.min(FIRST_PAUSE_MS * 2 ** earlierFailures * (1 + Math.random()), LONGEST_PAUSE_MS);
}
