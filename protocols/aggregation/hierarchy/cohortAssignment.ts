/**
 * Assigns members to cohorts, each with its own aggregation session. The assignment is a public function of
 * the beacon, so no member can choose its cohort.
 */
import { encodeCanonical, toHex } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import type { Electorate } from "../../decision/index.ts";
import {
	type CohortParameters,
	cohortParameters,
	corruptionAmong,
	MAX_COMPLETE_COHORT,
	smallestRoster,
} from "../index.ts";

const DOMAIN = "althing/hierarchy/1";

export interface AssignedCohort {
	readonly index: number;
	/** The cohort's sorted members, which are its only voters, and its corruption bound. */
	readonly electorate: Electorate;
	readonly minimumSurvivors: number;
	readonly parameters: CohortParameters;
	/** The seed that orders the cohort's ring. */
	readonly graphSeed: Uint8Array;
}

/** @throws AlthingError `hierarchy.not_dealt` if the peer is in none of the cohorts */
export function cohortIn(cohorts: readonly AssignedCohort[], peer: PeerId): AssignedCohort {
	const cohort = cohorts.find(({ electorate }) => electorate.members.includes(peer));
	if (cohort !== undefined) return cohort;
	throw new AlthingError("hierarchy.not_dealt", `This node (${peer}) is not assigned to any cohort.`);
}

export interface HierarchyRules {
	/** All members, sorted. */
	readonly members: readonly PeerId[];
	/** f over all members. */
	readonly corruption: number;
	/** The maximum cohort size, 3 to 1024. */
	readonly cohortSize: number;
	/** The fraction of a cohort that may drop out. */
	readonly toleratedDropout: number;
	/** 32 bytes derived from a stretched beacon (`graphSeedOf`), fixed after the membership. */
	readonly seed: Uint8Array;
}

/** The parameters of any cohort of a given size. */
export interface CohortShape {
	readonly members: number;
	/** The bound on corrupt members. It fails with probability 2^-41 over all cohorts and 2^32 beacons. */
	readonly corruption: number;
	readonly minimumSurvivors: number;
	readonly parameters: CohortParameters;
}

export interface ShapeRules {
	/** Over all members. */
	readonly members: number;
	readonly corruption: number;
	readonly cohortSize: number;
	readonly toleratedDropout: number;
}

/**
 * Returns the cohorts' shapes, whose sizes differ by at most one. Each cohort must assume more than its
 * proportional share of corrupt members, and smaller cohorts pay more.
 * @throws AlthingError `hierarchy.bad_size`, `aggregation.no_parameters` if the cohorts cannot be secured
 */
export function cohortShapes(rules: ShapeRules): CohortShape[] {
	const { members, corruption, cohortSize, toleratedDropout } = rules;
	if (!Number.isInteger(cohortSize) || cohortSize < 3 || members < 3)
		throw badSize(`cohorts of ${cohortSize} cannot be made of ${members} members`);
	const count = Math.ceil(members / cohortSize);
	const everybody = { members: new Array<undefined>(members).fill(undefined), corruption };
	const shapes = new Map<number, CohortShape>();
	return Array.from({ length: count }, (_, index) => {
		const size = Math.floor((members - index - 1) / count) + 1;
		const shape =
			shapes.get(size) ?? shapeOf(size, corruptionAmong(everybody, size, count), toleratedDropout);
		shapes.set(size, shape);
		return shape;
	});
}

function shapeOf(members: number, corruption: number, toleratedDropout: number): CohortShape {
	const minimumSurvivors = members - Math.floor(toleratedDropout * members + 1e-9);
	const votes = Math.floor((members + corruption) / 2) + 1;
	if (votes > minimumSurvivors)
		throw badSize(
			`a cohort of ${members} with up to ${corruption} corrupt members needs ${votes} votes, but only ${minimumSurvivors} members are sure to be present; make cohorts larger or tolerate less dropout`,
		);
	// The corrupt members must not be a majority of any roster.
	if (members <= MAX_COMPLETE_COHORT && 2 * corruption > minimumSurvivors)
		throw badSize(
			`a cohort of ${members} may have ${corruption} corrupt members, and its minimum of ${minimumSurvivors} survivors must be at least twice as many; make cohorts larger or tolerate less dropout`,
		);
	if (minimumSurvivors < smallestRoster(minimumSurvivors))
		throw badSize(
			`a cohort of ${members} may shrink to ${minimumSurvivors}, which is too few for a session; make cohorts larger or tolerate less dropout`,
		);
	if (minimumSurvivors < corruption + 2)
		throw badSize(
			`if only ${minimumSurvivors} of a cohort of ${members} survive, all but one may be corrupt and learn that member's input; make cohorts larger or tolerate less dropout`,
		);
	const parameters = cohortParameters({ members, corruption, dropped: members - minimumSurvivors });
	return { members, corruption, minimumSurvivors, parameters };
}

/**
 * Assigns the members to cohorts of {@link cohortShapes}.
 * @throws AlthingError as `cohortShapes`
 */
export function assignCohorts(rules: HierarchyRules): AssignedCohort[] {
	const { members, seed } = rules;
	const shapes = cohortShapes({ ...rules, members: members.length });
	const order = inOrderOf(members, "deal", seed);
	return shapes.map(({ corruption, minimumSurvivors, parameters }, index) => {
		const dealt = order.filter((_, place) => place % shapes.length === index);
		const electorate = { members: dealt.toSorted(), corruption };
		const graphSeed = hashFields(`${DOMAIN}/ring`, seed, index);
		return { index, electorate, minimumSurvivors, parameters, graphSeed };
	});
}

function inOrderOf(members: readonly PeerId[], purpose: string, seed: Uint8Array): PeerId[] {
	return members
		.map((member) => [toHex(hashFields(`${DOMAIN}/${purpose}`, seed, member)), member] as const)
		.sort(([a], [b]) => (a < b ? -1 : 1))
		.map(([, member]) => member);
}

/** Returns the 32-byte hash of the whole assignment. Every cohort's configuration includes it. */
export function dealingHash(cohorts: readonly AssignedCohort[]): Uint8Array {
	const known = hashes.get(cohorts);
	if (known !== undefined) return known;
	const hash = hashFields(
		`${DOMAIN}/dealing`,
		...cohorts.map(({ electorate, minimumSurvivors, parameters, graphSeed }) =>
			encodeCanonical([
				[...electorate.members],
				electorate.corruption,
				minimumSurvivors,
				{ ...parameters },
				graphSeed,
			]),
		),
	);
	hashes.set(cohorts, hash);
	return hash;
}

const hashes = new WeakMap<readonly AssignedCohort[], Uint8Array>();

function badSize(why: string): AlthingError {
	return new AlthingError("hierarchy.bad_size", `The members cannot be assigned to cohorts: ${why}.`);
}
