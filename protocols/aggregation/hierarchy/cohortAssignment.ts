/**
 * Assigns members to cohorts, each with its own aggregation session. The assignment is a public function of
 * the beacon, so no member can choose its cohort.
 */
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import { cohortShapes } from "../cohort/cohortShapes.ts";
import type { AssignedCohort, HierarchyRules } from "../sum/treeProtocol.ts";

const DOMAIN = "althing/hierarchy/1";

/** @throws AlthingError `hierarchy.not_dealt` if the peer is in none of the cohorts */
export function cohortIn(cohorts: readonly AssignedCohort[], peer: PeerId): AssignedCohort {
	const cohort = cohorts.find(({ electorate }) => electorate.members.includes(peer));
	if (cohort !== undefined) return cohort;
	throw new AlthingError("hierarchy.not_dealt", `This node (${peer}) is not assigned to any cohort.`);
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
	return hashes.getOrInsertComputed(cohorts, () =>
		hashFields(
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
		),
	);
}

const hashes = new WeakMap<readonly AssignedCohort[], Uint8Array>();
