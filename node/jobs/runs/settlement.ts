/** The properties of a job that decide which attempts of its rounds can be refunded, and how their cost is stated. */
import { decodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { participantsAmong, proposalAmong } from "#protocols/agreement/index.ts";
import { checkSignedJob, type ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { isPrivateWithoutMasks } from "#src/jobs/smallSums.ts";
import type { PrivacyGuarantee } from "#src/jobs/traits.ts";
import { hasCohorts } from "../../store/jobRecords/cohortJobs.ts";

export interface Settlement {
	/** Whether this is a stored job that summed over cohorts. */
	readonly hasCohorts: boolean;
	/** Whether every vector that has left stays charged. */
	readonly keepsCharges: boolean;
	readonly promise?: PrivacyGuarantee | undefined;
}

export function settlementOf(spec: ResolvedSpecification): Settlement {
	const traits = traitsOf(spec);
	return {
		hasCohorts: traits.cohortSize !== undefined,
		keepsCharges: isPrivateWithoutMasks(spec, traits),
		promise: traits.promise,
	};
}

/** What recovery knows of a job. */
export interface RecordedJob extends Settlement {
	/** Absent if it cannot be read. */
	readonly spec?: ResolvedSpecification;
	readonly participants: readonly PeerId[];
}

/**
 * Reads a job before it is opened. One that cannot be read gets no refund.
 * @param agreement the journal records of the job's agreement
 */
export function recordedJob(agreement: readonly Uint8Array[]): RecordedJob {
	const proposal = proposalAmong(agreement);
	const participants = participantsAmong(agreement);
	try {
		const spec = proposal && checkSignedJob(decodeCanonical(proposal.spec));
		if (spec !== undefined) return { ...settlementOf(spec), spec, participants };
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
	}
	return { hasCohorts: hasCohorts(agreement), keepsCharges: true, participants };
}
