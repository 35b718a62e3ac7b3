/**
 * The values and slots that cohort members attest to: their cohort's sum, a root that includes it, or a
 * conviction.
 */
import { equalBytes, toHex } from "../../../crypto/encoding/cbor.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import { type Certificate, isCertified, quorumOfAll, type Slot } from "../../decision/index.ts";
import { decodeMembers, type PublicComputations } from "../index.ts";
import type { AssignedCohort } from "./cohortAssignment.ts";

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

/** Identifies a round of a job. */
export interface RoundName {
	readonly federationId: string;
	readonly jobId: string;
	readonly round: number;
}

/** Returns the value that members attest to after verifying their cohort's sum. */
export function cohortValue(
	dealing: Uint8Array,
	{ cohort, survivors, beacon, sumHash }: CohortStatement,
): Uint8Array {
	return hashFields(`${DOMAIN}/cohort`, dealing, cohort, survivors, beacon, sumHash);
}

/**
 * The value that every included cohort attests to and all members decide on. It covers each cohort's sum and all
 * additions: otherwise a combiner could show each cohort other parts for the rest, and so choose the total.
 *
 * Stored decisions hold it as an opaque hash. Those of earlier releases verify without it, and no member signs or
 * accepts their form of it.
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

/** The slot of a conviction. It is apart from the cohort's: the offender can still open the sum, and both are true. */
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

/** A root may leave out fewer than half of the cohorts: any two that are decided on share one. */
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
