/** Electorates and quorum rules. */
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";

/** The largest electorate whose certificates are plain lists of signatures (40 kB at a quorum of 1,024). */
export const MAX_ELECTORATE = 1024;

/** The voters and the number f of them that the charter assumes to be corrupt. */
export interface Electorate {
	/** Sorted, without duplicates. */
	readonly members: readonly PeerId[];
	/** The number f of corrupt members tolerated, with 0 <= f and quorum <= n. */
	readonly corruption: number;
}

/** Whether these members of the electorate form a quorum. Any two quorums must share an honest member. */
export type QuorumRule = (signers: Pick<ReadonlySet<PeerId>, "size" | "has">) => boolean;

/**
 * q = floor((n+f)/2)+1: two quorums share at least f+1 members, so at least one honest one.
 * @throws AlthingError `decision.electorate` when no quorum of that size exists.
 */
export function quorum(electorate: Electorate): number {
	const n = electorate.members.length;
	const q = Math.floor((n + electorate.corruption) / 2) + 1;
	if (electorate.corruption < 0 || q > n) {
		throw new AlthingError(
			"decision.electorate",
			`an electorate of ${n} cannot tolerate ${electorate.corruption} corrupt members: a quorum would need ${q}`,
			{ members: n, corruption: electorate.corruption },
		);
	}
	return q;
}

/**
 * Returns the rule that requires a quorum of the whole electorate.
 * @throws AlthingError `decision.electorate`
 */
export function quorumOfAll(electorate: Electorate): QuorumRule {
	const q = quorum(electorate);
	return (signers) => signers.size >= q;
}
