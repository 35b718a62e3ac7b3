/**
 * The values and slots that cohort members attest to: their cohort's sum, a root that includes it, or a
 * conviction.
 */
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import { type Certificate, isCertified, quorumOfAll, type Slot } from "../../decision/index.ts";
import { decodeMembers, type PublicComputations } from "../index.ts";
import type { AssignedCohort, RoundName } from "../sum/treeProtocol.ts";

const DOMAIN = "althing/hierarchy/2";

/** The metadata of a cohort's sum. */
export interface CohortStatement {
	readonly cohort: number;
	/** The survivors, one bit per member in cohort order. */
	readonly survivors: Uint8Array;
	/** The session's 32 public random bytes. */
	readonly beacon: Uint8Array;
	/** Hash of the packed vector. */
	readonly sumHash: Uint8Array;
}

export interface CertificateOfCohort {
	readonly cohort: number;
	readonly certificate: Certificate;
}

/** Returns the value that members attest to after verifying their cohort's sum. */
export function cohortValue(
	dealing: Uint8Array,
	{ cohort, survivors, beacon, sumHash }: CohortStatement,
): Uint8Array {
	return hashFields(`${DOMAIN}/cohort`, dealing, cohort, survivors, beacon, sumHash);
}

/**
 * Returns the value that every included cohort attests to and all members decide on. It covers each cohort's
 * sum and all additions. Otherwise a combiner could show each cohort different parts for the other cohorts,
 * and thereby choose the total.
 *
 * Stored decisions contain the value as an opaque hash. Decisions of earlier releases verify without it, and
 * no member signs or accepts their form of the value.
 */
export function rootValue(
	dealing: Uint8Array,
	included: readonly CohortStatement[],
	additionsHash: Uint8Array,
): Uint8Array {
	const sums = included.map((statement) => cohortValue(dealing, statement));
	return hashFields(`${DOMAIN}/root-of-additions`, dealing, additionsHash, ...sums);
}

/**
 * Returns the value that a cohort attests to when a member corrupted its sum. All members then decide on it
 * instead of a root.
 */
export function convictionValue(dealing: Uint8Array, offender: PeerId): Uint8Array {
	return hashFields(`${DOMAIN}/conviction`, dealing, offender);
}

/**
 * Returns the slot of a conviction. It is separate from the cohort's slot, because the offender can still
 * open the sum, in which case both statements are true.
 */
export function convictionSlot(name: RoundName, offender: PeerId): Slot {
	return slotOf(name, "conviction", offender);
}

/** The slot for attestations to a cohort's sum. */
export function cohortSlot(name: RoundName, cohort: number): Slot {
	return slotOf(name, "cohort", `${cohort}`);
}

/**
 * The slot for attestations to a root. It includes the value, so attestations to different roots do not
 * conflict.
 */
export function rootSlot(name: RoundName, cohort: number, value: Uint8Array): Slot {
	return slotOf(name, "root", `${cohort}/${toHex(value)}`);
}

function slotOf({ federationId, jobId, round }: RoundName, subject: string, which: string): Slot {
	return { scope: federationId, subject, instance: `${jobId}/${round}/${which}` };
}

/** Returns a statement's survivors, or undefined if they are malformed or too few. */
export function survivorsOf(
	cohorts: readonly AssignedCohort[],
	{ cohort, survivors }: Pick<CohortStatement, "cohort" | "survivors">,
): PeerId[] | undefined {
	const dealt = cohorts[cohort];
	if (dealt === undefined) return undefined;
	const named = decodeMembers(dealt.electorate.members, survivors);
	return named === undefined || named.length < dealt.minimumSurvivors ? undefined : named;
}

/** Whether a root includes more than half of the cohorts, so that any two decided roots share a cohort. */
export function isMajority(included: number, cohorts: number): boolean {
	return 2 * included > cohorts;
}

/**
 * Returns the cohorts whose certificate for this value is valid.
 * @param computations a cache shared among simulated members
 */
export function certifiedBy(
	cohorts: readonly AssignedCohort[],
	certificates: readonly CertificateOfCohort[],
	slotOfCohort: (cohort: number) => Slot,
	value: Uint8Array,
	computations: PublicComputations,
): Set<number> {
	const certified = new Set<number>();
	for (const { cohort, certificate } of certificates) {
		const dealt = cohorts[cohort];
		const { statement, signers, signatures } = certificate;
		if (dealt === undefined || statement.kind !== "final" || !equalBytes(statement.value, value)) continue;
		const slot = slotOfCohort(cohort);
		const { electorate, graphSeed } = dealt;
		// The seed of the cohort's ring identifies its members.
		const name = Buffer.from(JSON.stringify([slot.scope, slot.subject, slot.instance]));
		const sound = computations.once(
			"certificate",
			() => [graphSeed, name, value, signers, signatures],
			() => isCertified(electorate.members, quorumOfAll(electorate), slot, certificate),
		);
		if (sound) certified.add(cohort);
	}
	return certified;
}
