/**
 * Whom a round of secure aggregation needs (specification, RND-13). The protocol, admission, a job's status and
 * `althing doctor` all take the answer from here, so that they cannot disagree.
 */
import type { PeerId } from "../../contract.ts";
import { type Electorate, quorum } from "../../decision/index.ts";

/** The terms of one sum. */
export interface SumTerms {
	readonly electorate: Electorate;
	/** 0 in a job's last decision, which has no sum. */
	readonly minimumSurvivors: number;
	/** The smallest roster, if the job asks for more than `minimumSurvivors`. */
	readonly minimumRoster?: number | undefined;
	/** The participants that vote, but are no longer invited to contribute. */
	readonly excluded?: readonly PeerId[] | undefined;
	/** The holders of the federation's threshold key, and how many of them draw a beacon. */
	readonly key?: { readonly holders: readonly PeerId[]; readonly threshold: number } | undefined;
}

/** Numbers of participants. Each includes the node that asks. */
export interface RoundNeeds {
	/** Those that decide the round. */
	readonly voters: number;
	/** Those that exchange keys. */
	readonly roster: number;
	/** Those whose inputs are in the sum. */
	readonly contributors: number;
	/** The holders of the key that draw the round's beacon. */
	readonly keyHolders: number;
	/** Those that must be present if all of them can contribute. */
	readonly members: number;
}

export interface Shortfall {
	/** The participants that are absent, idle or excluded, of which the round needs at least one. */
	readonly lacked: readonly PeerId[];
	/** The number of participants that a round needs. */
	readonly needed: number;
}

/** @throws AlthingError `decision.electorate` */
export function countNeeded(sum: SumTerms): RoundNeeds {
	const { electorate, minimumSurvivors, minimumRoster = 0 } = sum;
	const voters = quorum(electorate);
	const roster = minimumSurvivors === 0 ? 0 : Math.max(minimumSurvivors, minimumRoster);
	const keyHolders = countKeyHolders(sum);
	const members = Math.max(voters, roster, keyHolders);
	return { voters, roster, contributors: minimumSurvivors, keyHolders, members };
}

/** A round does without the key if no corruption is assumed, or if its participants hold too few shares (RND-2). */
function countKeyHolders({ electorate, minimumSurvivors, key }: SumTerms): number {
	if (key === undefined || minimumSurvivors === 0 || electorate.corruption === 0) return 0;
	const holders = new Set(key.holders);
	return electorate.members.filter((peer) => holders.has(peer)).length >= key.threshold ? key.threshold : 0;
}

/**
 * Returns whom a round lacks, or undefined if it can finish.
 * @param absent the participants that send nothing
 * @param idle the participants that exchange keys and vote, but have no input
 * @throws AlthingError `decision.electorate`
 */
export function findShortfall(
	sum: SumTerms,
	absent: readonly PeerId[],
	idle: readonly PeerId[] = [],
): Shortfall | undefined {
	const lacked = findLacked(sum, new Set(absent), new Set(idle));
	return lacked && { lacked, needed: countNeeded(sum).members };
}

function findLacked(
	sum: SumTerms,
	absent: ReadonlySet<PeerId>,
	idle: ReadonlySet<PeerId>,
): PeerId[] | undefined {
	const { members } = sum.electorate;
	const needs = countNeeded(sum);
	const excluded = new Set(sum.excluded);

	const voters = members.filter((peer) => !absent.has(peer));
	const roster = voters.filter((peer) => !excluded.has(peer));
	const contributors = roster.filter((peer) => !idle.has(peer));
	const allBut = (present: readonly PeerId[]) => members.filter((peer) => !present.includes(peer));

	if (contributors.length < needs.contributors) return allBut(contributors);
	if (roster.length < needs.roster) return allBut(roster);
	if (voters.length < needs.voters) return allBut(voters);

	const holders = new Set(sum.key?.holders);
	if (voters.filter((peer) => holders.has(peer)).length >= needs.keyHolders) return undefined;
	return allBut(voters).filter((peer) => holders.has(peer));
}
