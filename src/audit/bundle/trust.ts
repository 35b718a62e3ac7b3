/**
 * The auditor's trust anchors, and the validation of checkpoints against them. Nothing in a bundle is
 * trusted.
 */
import { AlthingError } from "#crypto/error.ts";
import { type Checkpoint, parseCheckpoint } from "../notes/checkpoint.ts";
import { isQuorum, type Policy } from "../notes/policy.ts";
import { cosignedSeconds, isSignedBy, parseNote, type VerifierKey } from "../notes/signedNote.ts";

export interface Trust {
	readonly policy: Policy;
	/**
	 * Checkpoint notes that the log signed before the export, obtained from a witness or the previous audit.
	 */
	readonly known?: readonly string[] | undefined;
	/** Cosignatures older than this time, in seconds since 1970, are ignored. */
	readonly cosignedSinceSeconds?: number | undefined;
	/** Whether a bundle may omit some entries of its checkpoint. */
	readonly partial?: boolean | undefined;
}

export interface OpenedCheckpoint extends Checkpoint {
	/** When each witness cosigned, by its name in the policy. */
	readonly cosignedSeconds: ReadonlyMap<string, number>;
}

/**
 * Verifies the signatures made with the policy's keys and ignores the others. Does not check the quorum.
 * @throws AlthingError `audit.malformed`, `audit.bad_signature`, `audit.unknown_log`
 */
export function openCheckpoint(
	note: string,
	{ logs, witnesses }: Pick<Policy, "logs" | "witnesses">,
): OpenedCheckpoint {
	const { text, signatures } = parseNote(note);
	const checkpoint = parseCheckpoint(text);
	const byKey = Map.groupBy(signatures, ({ name, id }) => id + name);
	const signatureBy = (key: VerifierKey) => {
		const claimed = byKey.get(key.id + key.name) ?? [];
		if (claimed.every(({ signature }) => isSignedBy(key, text, signature))) return claimed[0]?.signature;
		throw new AlthingError(
			"audit.bad_signature",
			`A ${key.role}'s signature on the checkpoint does not verify.`,
		);
	};
	if (logs.filter((key) => key.name === checkpoint.origin && signatureBy(key)).length === 0)
		throw new AlthingError(
			"audit.unknown_log",
			"The checkpoint is not signed by a log that the policy lists.",
		);
	const seconds = new Map<string, number>();
	for (const [name, key] of witnesses) {
		const cosignature = signatureBy(key);
		if (cosignature !== undefined) seconds.set(name, cosignedSeconds(cosignature));
	}
	return { ...checkpoint, cosignedSeconds: seconds };
}

/** The known checkpoints. @throws AlthingError `audit.rolled_back`, and as {@link openCheckpoint} */
export function openKnown({ origin, size }: Checkpoint, { policy, known = [] }: Trust): Checkpoint[] {
	return known.map((note) => {
		const earlier = openCheckpoint(note, policy);
		if (earlier.origin !== origin)
			throw new AlthingError("audit.unknown_log", "A known checkpoint is of another log.");
		if (earlier.size <= size) return earlier;
		throw new AlthingError(
			"audit.rolled_back",
			`The log has ${size} entries here, but is known to have had ${earlier.size}: it was rolled back, or this export is the older of the two.`,
		);
	});
}

/** @throws AlthingError `audit.not_witnessed`, `audit.stale` */
export function requireQuorum(
	{ cosignedSeconds }: OpenedCheckpoint,
	{ policy, cosignedSinceSeconds }: Trust,
): void {
	if (!isQuorum(policy, cosignedSeconds.keys())) {
		throw new AlthingError(
			"audit.not_witnessed",
			`${cosignedSeconds.size} of the policy's ${policy.witnesses.size} witnesses cosigned, which is no quorum: others may have been shown another log.`,
		);
	}
	if (cosignedSinceSeconds === undefined) return;
	const recent = [...cosignedSeconds]
		.filter(([, seconds]) => seconds >= cosignedSinceSeconds)
		.map(([name]) => name);
	if (recent.length === 0 || !isQuorum(policy, recent))
		throw new AlthingError(
			"audit.stale",
			"No quorum cosigned since the time asked for: this may be an old copy of the log.",
		);
}
